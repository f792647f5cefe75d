// A no-op preview of Pulumi.prod.yaml against that of the last release, and where its time goes.
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectDir } from "../../toolchain/places.mjs";
import {
    judgeAgainstRelease,
    openRelease,
    previewUnchanged,
    project,
    RELEASE,
    round,
    scratch,
    takeTurns,
} from "./lib.mjs";

const RUNS = Number(process.env.BENCH_ROUNDS ?? 3);

/** Where a program's own time goes, from V8's profile: seconds by the package whose code ran. */
function byPackage(file) {
    const { nodes, samples, timeDeltas } = JSON.parse(readFileSync(file, "utf8"));
    const self = new Map();
    samples.forEach((id, index) => self.set(id, (self.get(id) ?? 0) + timeDeltas[index]));
    const sums = {};
    const heir = new Map();
    const index = new Map(nodes.map((node) => [node.id, node]));
    // A frame without a file (native code, JSON.parse) and Node's own belong to whoever called it.
    const visit = (id, owner) => {
        const {
            callFrame: { url, functionName },
            children = [],
        } = index.get(id);
        const packages = [...url.matchAll(/node_modules\/((?:@[^/]+\/)?[^/]+)/g)];
        let mine = owner;
        if (functionName === "(garbage collector)") mine = "garbage collection";
        else if (functionName === "(program)") mine = "V8 itself: compiling, start";
        else if (functionName === "(idle)") mine = "(idle)";
        else if (
            /wrapSafe|internalModuleStat|compileForInternalLoader|readPackage|Module\._(findPath|resolveFilename)|^toRealPath|tryStatSync/.test(
                functionName,
            ) &&
            /internal|^node:/.test(url)
        )
            mine = "finding and compiling modules";
        else if (packages.length > 0) mine = packages.at(-1)[1];
        else if (/bin\/(index|plugin)/.test(url) || /plugin\.js$/.test(url)) mine = "our bundle";
        heir.set(id, mine);
        sums[mine] = (sums[mine] ?? 0) + (self.get(id) ?? 0) / 1e6;
        for (const child of children) visit(child, mine);
    };
    visit(nodes[0].id, "Node.js");
    delete sums["(idle)"];
    return Object.entries(sums).sort((a, b) => b[1] - a[1]);
}

const total = (rows) => rows.reduce((sum, [, s]) => sum + s, 0);

async function profileProgram(prod) {
    const profiles = scratch("profile");
    // Not by NODE_OPTIONS, where Node.js 20 refuses it.
    const file = join(prod.dir, "Pulumi.yaml");
    const settings = readFileSync(file, "utf8");
    const preload = "--require ./start.js";
    if (!settings.includes(preload)) throw new Error(`no "${preload}" in Pulumi.yaml`);
    writeFileSync(file, settings.replace(preload, `${preload} --cpu-prof --cpu-prof-dir=${profiles}`));
    await prod.preview("prod");
    writeFileSync(file, settings);
    return readdirSync(profiles)
        .map((name) => byPackage(join(profiles, name)))
        .sort((a, b) => total(b) - total(a))[0];
}

async function deployModel(commit) {
    const text = readFileSync(join(commit.projectDir, "Pulumi.prod.yaml"), "utf8");
    const site = await commit.project("prod", { prod: text }, { isOffline: true });
    await site.pretendUp("prod");
    // This run also fills the plugin's code cache. Deploying has filled the others.
    const { output } = await previewUnchanged(site, "prod");
    return { ...site, resources: /(\d+) unchanged/.exec(output)[1] };
}

export async function preview() {
    const prod = await deployModel({ project, projectDir });
    const release = await deployModel(await openRelease());
    const profile = await profileProgram(prod);
    const result = await takeTurns(
        RUNS,
        { prod: () => previewUnchanged(prod, "prod"), release: () => previewUnchanged(release, "prod") },
        "wall",
    );
    const titles = {
        prod: `this commit, ${prod.resources} resources`,
        release: `${RELEASE}, ${release.resources} resources`,
    };
    const names = Object.keys(titles);
    const kinds = [...new Set(Object.values(result).flatMap((run) => Object.keys(run.kinds)))];
    return {
        data: { ...result, profile },
        tables: [
            {
                title: `No-op previews in turns, best of ${RUNS}`,
                head: ["preview of", "CPU s", "wall s", "peak MiB"],
                rows: names.map((name) => [titles[name], result[name].cpu, result[name].wall, result[name].peakMiB]),
            },
            {
                title: "CPU seconds by process (sampled, so a little less than the sums above)",
                head: ["process", ...names.map((name) => titles[name])],
                rows: kinds.map((kind) => [kind, ...names.map((name) => result[name].kinds[kind]?.cpu ?? 0)]),
            },
            {
                title: "The program's process in a profiled preview, shares by whose code ran",
                head: ["package", "%"],
                rows: profile.slice(0, 14).map(([name, s]) => [name, round((100 * s) / total(profile), 0)]),
            },
        ],
        goals: [judgeAgainstRelease("no-op preview of Pulumi.prod.yaml", result.prod, result.release, "wall")],
        notes: ["Each commit previews its own file, with the real engine and plugins, and without a network."],
    };
}
