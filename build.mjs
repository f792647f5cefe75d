// Bundles the program, the plugin and the commands into bin/. There are no source maps, because the SDK would look up the source position
// of every resource in them, which takes most of the time of a large program.
//
//   bin/index.js                        the program with OpenStack's classes, without the SDK, which sdk.js contains
//   bin/api.js                          what other programs import; its types are in bin/types (npm run prepare)
//   bin/start.js, bin/sdk.js            loaded before the program: the SDK as one file with V8's code cache
//   bin/preload.js                      loaded before a program of the user's: compiles its TypeScript, and shortens its start
//   bin/pulumi-mesos.js                 the command tree: all verbs with their options, without their code
//   bin/verbs/*.js                      the code of the verbs; the tree loads only that of the verb that runs
//   bin/engineRunner.js                 runs Pulumi on a stack, for toolchain/pulumi.mjs and the lab
//   bin/programRunner.js                runs a program of the user's without the engine, for check, plan, restore and adopt
//   bin/generate.js                     writes the stack file's schema and the reference pages (npm run generated)
//   bin/schema.js                       writes the plugin's package schema (npm run generated)
//   bin/setup.js                        runs a script of `setup` on a host; the plugin `command` starts it
//   bin/pruneBucket.js                  removes old copies of the state from an S3 backend
//   bin/policy.js                       the policy pack
//   bin/programs/*.js                   the workloads' programs, which `up` copies to hosts; they run on Debian 12's Node.js
//   bin/host/autoscaler.js              the autoscaler's service, which `up` copies too
//   bin/host/exporter.js                the exporter of Mesos and ZooKeeper for Prometheus; also for Debian 12's Node.js
//   bin/host/frontPage.js               the site's front page; also for Debian 12's Node.js
//   bin/host/login.js                   keeps oauth2-proxy running; also for Debian 12's Node.js
//   bin/host/relay.js                   logs in to the masters for other people's frameworks; also for Debian 12's Node.js
//   bin/host/discovery.js               the programs beside HAProxy and for DNS names; also for Debian 12's Node.js
//   bin/labSite.js                      writes the lab's stack file, and runs the examples
//   bin/lab/*-stand-in.js               the lab's substitutes for Marathon and Metronome
//   bin/plugin/pulumi-resource-mesos    the resource plugin, an executable (plugin.js starts the bundle provider.js)
//   bin/plugin/demo.js                  the same over simulated servers, for the demo
import { build } from "esbuild";
import { chmodSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { listPrograms } from "./toolchain/workloads.mjs";

const root = dirname(fileURLToPath(import.meta.url));
const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
const common = {
    absWorkingDir: root,
    bundle: true,
    platform: "node",
    target: "node20",
    format: "cjs",
    sourcemap: false,
    logLevel: "warning",
    define: { PULUMI_MESOS_VERSION: JSON.stringify(version) },
    loader: { ".j2": "text", ".py": "text", ".sh": "text" },
};

const lean = { minifySyntax: true, minifyWhitespace: true };
const debian12 = { target: "node18" };

/** Code that is loaded with V8's cache cannot use `import()`, so the one module that needs it stays outside. */
const verb = {
    ...lean,
    supported: { "dynamic-import": false },
    plugins: [
        {
            name: "import-module",
            setup: ({ onResolve }) =>
                onResolve({ filter: /\/importModule$/ }, () => ({ path: "./importModule.js", external: true })),
        },
    ],
};

const ENGINE_VERBS = "toolchain/start/engineVerbs.ts";
/** The entry points of the modules that share a bundle. */
const sharedEntries = { "cli/lock/command.ts": ENGINE_VERBS, "cli/passThrough.ts": ENGINE_VERBS };

/**
 * Turns each `import()` of the command tree into a `require` of that module's own bundle, with V8's code cache. In one file, Node.js
 * would parse the code of all verbs at every start.
 * @type {import("esbuild").Plugin}
 */
const lazyVerbs = {
    name: "lazy-verbs",
    setup({ onResolve, onLoad }) {
        onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
            if (kind !== "dynamic-import") return undefined;
            const source = relative(root, join(resolveDir, `${path}.ts`));
            const entry = sharedEntries[source] ?? source;
            const bundle = Object.keys(bundles).find((file) => bundles[file].entry === entry);
            if (bundle === undefined) return { errors: [{ text: `${source} needs a bundle of its own in build.mjs` }] };
            return { path: `./${relative("bin", bundle)}`, namespace: "verb" };
        });
        onLoad({ filter: /./, namespace: "verb" }, ({ path }) => ({
            contents: `module.exports = require("./codeCache").requireCached(require("node:path").join(__dirname, ${JSON.stringify(path)}));`,
            resolveDir: join(root, "toolchain", "start"),
        }));
    },
};

/**
 * Every bundle by its file: the entry point, and esbuild's options besides the common ones.
 * @type {Record<string, {entry: string} & import("esbuild").BuildOptions>}
 */
export const bundles = {
    "bin/index.js": { entry: "index.ts", ...lean, external: ["@pulumi/pulumi", "@pulumi/pulumi/*"] },
    "bin/start.js": { entry: "toolchain/start/program.ts" },
    "bin/preload.js": { entry: "toolchain/start/preload.ts" },
    "bin/sdk.js": { entry: "toolchain/start/sdk.ts", ...lean, external: ["typescript", "@npmcli/arborist"] },
    "bin/api.js": {
        entry: "api.ts",
        ...lean,
        external: ["@pulumi/pulumi", "@pulumi/pulumi/*", "@pulumi/command", "@pulumi/openstack"],
    },
    "bin/pulumi-mesos.js": { entry: "cli/main.ts", ...lean, plugins: [lazyVerbs] },
    "bin/generate.js": { entry: "cli/generate.ts", ...lean, plugins: [lazyVerbs] },
    "bin/verbs/autoscale.js": { entry: "cli/autoscale/command.ts", ...verb },
    "bin/verbs/build.js": { entry: "cli/build/command.ts", ...verb },
    "bin/verbs/capture.js": { entry: "cli/capture/command.ts", ...verb },
    "bin/verbs/ci.js": { entry: "cli/ci/command.ts", ...verb },
    "bin/verbs/demo.js": { entry: "cli/demo/command.ts", ...verb },
    "bin/verbs/discard.js": { entry: "cli/rescue/discard.ts", ...verb },
    "bin/verbs/engine.js": { entry: ENGINE_VERBS, ...verb },
    "bin/verbs/exec.js": { entry: "cli/exec/command.ts", ...verb },
    "bin/verbs/export.js": { entry: "cli/export/command.ts", ...verb },
    "bin/verbs/headStart.js": { entry: "stack/headStart.ts", ...verb },
    "bin/verbs/importModule.js": { entry: "common/importModule.ts", ...lean },
    "bin/verbs/init.js": { entry: "cli/init/command.ts", ...verb },
    "bin/verbs/logs.js": { entry: "cli/logs/command.ts", ...verb },
    "bin/verbs/pin.js": { entry: "cli/pin/command.ts", ...verb },
    "bin/verbs/pulumiProject.js": { entry: "clients/pulumiProject.ts", ...verb },
    "bin/verbs/reboot.js": { entry: "cli/reboot/command.ts", ...verb },
    "bin/verbs/report.js": { entry: "cli/report/command.ts", ...verb },
    "bin/verbs/rescue.js": { entry: "cli/rescue/command.ts", ...verb },
    "bin/verbs/restart.js": { entry: "cli/restart/command.ts", ...verb },
    "bin/verbs/run.js": { entry: "cli/run/command.ts", ...verb },
    "bin/verbs/site.js": { entry: "cli/site/command.ts", ...verb },
    "bin/verbs/ssh.js": { entry: "cli/ssh/command.ts", ...verb },
    "bin/verbs/status.js": { entry: "cli/status/command.ts", ...verb },
    "bin/verbs/tasks.js": { entry: "cli/tasks/command.ts", ...verb },
    "bin/verbs/try.js": { entry: "cli/run/tryWork.ts", ...verb },
    "bin/verbs/why.js": { entry: "cli/why/command.ts", ...verb },
    "bin/engineRunner.js": { entry: "stack/engine/run.ts", ...lean },
    "bin/programRunner.js": { entry: "stack/program/runner.ts", ...lean },
    "bin/schema.js": { entry: "provider/schema/generate.ts", ...lean, external: ["typescript"] },
    "bin/setup.js": { entry: "clients/setup/main.ts", ...lean },
    "bin/pruneBucket.js": { entry: "stack/engine/pruneBucket.ts", ...lean },
    "bin/policy.js": {
        entry: "policy/index.ts",
        external: ["@pulumi/pulumi", "@pulumi/pulumi/*", "@pulumi/policy", "@pulumi/policy/*"],
    },
    "bin/labSite.js": { entry: "lab/site.ts", ...lean },
    "bin/lab/marathon-stand-in.js": { entry: "lab/marathon/main.ts", ...debian12 },
    "bin/lab/metronome-stand-in.js": { entry: "lab/metronome/main.ts", ...debian12 },
    ...Object.fromEntries(
        listPrograms().map(({ name, folder }) => [
            `bin/programs/${name}.js`,
            { entry: `${folder}/program/main.ts`, ...debian12 },
        ]),
    ),
    "bin/host/autoscaler.js": { entry: "cli/autoscale/service.ts", ...lean },
    "bin/host/discovery.js": { entry: "programs/discovery/main.ts", ...debian12 },
    "bin/host/exporter.js": { entry: "programs/exporter/main.ts", ...debian12 },
    "bin/host/frontPage.js": { entry: "operations/frontPage/main.ts", ...debian12 },
    "bin/host/login.js": { entry: "programs/login/main.ts", ...debian12 },
    "bin/host/relay.js": { entry: "programs/relay/main.ts", ...debian12 },
    "bin/plugin/demo.js": { entry: "cli/demo/plugin.ts", ...lean },
    "bin/plugin/plugin.js": { entry: "toolchain/start/plugin.ts" },
    "bin/plugin/provider.js": { entry: "plugin.ts", ...lean },
};

/** @param {string} folder builds only the bundles below it */
async function buildBundles(folder = "bin/") {
    // Bundles with the same options are built together, so that esbuild parses their sources once.
    const groups = new Map();
    for (const [file, { entry, ...options }] of Object.entries(bundles)) {
        if (!file.startsWith(folder)) continue;
        const key = JSON.stringify(options);
        if (!groups.has(key)) groups.set(key, { ...common, ...options, outdir: ".", entryPoints: [] });
        groups.get(key).entryPoints.push({ in: entry, out: file.replace(/\.js$/, "") });
    }
    // In turn: esbuild uses all cores for one group, and needs gigabytes for all at once.
    for (const options of groups.values()) await build(options);
}

async function buildAll() {
    for (const dir of ["bin", join("bin", "plugin"), join("bin", "verbs")]) {
        mkdirSync(join(root, dir), { recursive: true });
        for (const name of readdirSync(join(root, dir))) {
            const isObsolete = name.endsWith(".js") && !Object.hasOwn(bundles, join(dir, name));
            if (isObsolete || name.includes(".cache")) rmSync(join(root, dir, name), { force: true });
        }
    }
    rmSync(join(root, "bin", ".stamp"), { force: true });
    await buildBundles();
    const launcher = join(root, "bin", "plugin", "pulumi-resource-mesos");
    // The young generation: as in Pulumi.yaml.
    writeFileSync(launcher, '#!/bin/sh\nexec node --min-semi-space-size=16 "$(dirname "$0")/plugin.js" "$@"\n');
    chmodSync(launcher, 0o755);
    writeFileSync(join(root, "bin", ".stamp"), `${version}\n`);
}

/** Bundles for Debian packages, by the name of the target. A build of these does not touch the others, which may be in use. */
const packed = { "stand-ins": "bin/lab/", programs: "bin/programs/" };

if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
    // With Go's defaults, esbuild spends half of its time collecting garbage.
    process.env.GOGC ??= "400";
    process.env.GOMEMLIMIT ??= "1500MiB";
    const folder = packed[process.argv[2]];
    await (folder === undefined ? buildAll() : buildBundles(folder));
}
