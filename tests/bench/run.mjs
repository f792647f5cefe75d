// npm run bench [-- PART...]    measures, prints and keeps tests/bench/results.md and results.json
// Nothing here is a test of absolute time: machines differ. Ratios taken in one run are judged, never rounded in our favour.
import { build } from "esbuild";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { cpus, loadavg, release, totalmem } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { projectDir } from "../../toolchain/places.mjs";
import { pulumiVersion } from "../../toolchain/engine.mjs";
import { ensurePackages } from "../../toolchain/debian.mjs";
import { ensureBundle } from "../../toolchain/project.mjs";
import { Failure, main } from "../../toolchain/steps.mjs";
import { cctoolsPackages, ensureCctools7, ensureSshd } from "../runner/conda.mjs";
import { ensureHtcondorSystem } from "../runner/otherDebians.mjs";
import { cleanUp, note, scratch } from "./lib.mjs";

const here = dirname(fileURLToPath(import.meta.url));

/** Runs a part in TypeScript. It shares this process's modules in JavaScript, which know what to clean up. */
async function runTyped(file, ...args) {
    const outfile = join(scratch("part"), "part.mjs");
    const keepOutside = ({ path, resolveDir }) => ({ path: join(resolveDir, path), external: true });
    const plugins = [{ name: "shared", setup: ({ onResolve }) => onResolve({ filter: /\.mjs$/ }, keepOutside) }];
    // For packages in CommonJS.
    const banner = { js: 'const require = (await import("node:module")).createRequire(import.meta.url);' };
    await build({
        entryPoints: [join(here, file)],
        outfile,
        banner,
        define: { __dirname: JSON.stringify(join(projectDir, "bin")) },
        bundle: true,
        platform: "node",
        format: "esm",
        loader: { ".sh": "text", ".py": "text" },
        plugins,
    });
    return (await import(outfile)).measurePart(...args);
}

const parts = {
    daily: () => runTyped("daily.ts"),
    speed: async () => {
        await ensureBundle();
        return runTyped("speed.ts");
    },
    tls: () => runTyped("tls.ts"),
    preview: async () => (await import("./preview.mjs")).preview(),
    program: async () => {
        await ensureBundle();
        return runTyped("program.ts");
    },
    scale: async () => (await import("./scale.mjs")).scale(),
    queries: async () => {
        process.env.PULUMI_MESOS_SSHD ??= await ensureSshd();
        return runTyped("fleet/queries.ts");
    },
    changes: () => runTyped("fleet/changes.ts"),
    offers: () => runTyped("offers.ts"),
    frontPage: () => runTyped("frontPage.ts"),
    week: async () => {
        await ensureBundle();
        return runTyped("week/part.ts");
    },
    check: async () => (await import("./check.mjs")).check(),
    lab: async () => (await import("./lab.mjs")).lab(),
    rebuild: () => runTyped("rebuild.ts"),
    pool: async () => (await import("./pool.mjs")).pool(),
    workqueue: async () => (await import("./workqueue.mjs")).workqueue(),
    campaigns: async () => {
        await ensurePackages(cctoolsPackages);
        await ensureBundle();
        return runTyped("campaigns.ts");
    },
    dispatch: async () => {
        await ensurePackages([...cctoolsPackages, { command: "mmdebstrap", package: "mmdebstrap" }]);
        await ensureBundle();
        return runTyped("dispatch/part.ts", {
            cctools7: await ensureCctools7(),
            htcondor: await ensureHtcondorSystem(),
        });
    },
    apps: async () => (await import("./apps.mjs")).apps(),
    teamStack: () => runTyped("teamStack.ts"),
};

function facts() {
    const git = (...args) => execFileSync("git", args, { cwd: projectDir, encoding: "utf8" }).trim();
    return {
        date: new Date().toISOString().slice(0, 16),
        commit:
            git("rev-parse", "--short", "HEAD") +
            (git("status", "--porcelain", "--", ":!tests/bench/results.*") ? "+" : ""),
        cpu: `${cpus().length} × ${cpus()[0].model}`,
        memoryGiB: Math.round(totalmem() / 2 ** 30),
        kernel: release(),
        node: process.versions.node,
        pulumi: pulumiVersion,
        sdk: JSON.parse(readFileSync(join(projectDir, "node_modules", "@pulumi", "pulumi", "package.json"), "utf8"))
            .version,
        load: loadavg()[0].toFixed(1),
    };
}

const table = ({ title, head, rows }) =>
    `### ${title}\n\n| ${head.join(" | ")} |\n|${head.map((_, i) => (i === 0 ? " --- " : " ---: ")).join("|")}|\n${rows.map((row) => `| ${row.join(" | ")} |`).join("\n")}\n`;

export function report(results) {
    const text = [
        "# Results of `npm run bench`",
        "",
        "Written by tests/bench/run.mjs. CPU seconds are user + system of the whole process tree. A part that was not asked for keeps its last result.",
        "Against a release, the goal is to be no slower beyond the noise: the ratio of one side's two best runs, on the side where it is larger.",
        "",
    ];
    for (const [name, { facts: f, tables, goals, notes = [] }] of Object.entries(results)) {
        text.push(
            `## ${name}`,
            "",
            `${f.date}, commit ${f.commit}, ${f.cpu}, ${f.memoryGiB} GiB, Linux ${f.kernel}, Node.js ${f.node}, Pulumi ${f.pulumi}, SDK ${f.sdk}, load ${f.load} at the start`,
            "",
        );
        text.push("| what | measured | goal | |", "| --- | --- | --- | --- |");
        for (const { what, value, goal, met } of goals)
            text.push(`| ${what} | ${value} | ${goal} | ${met === undefined ? "" : met ? "met" : "**not met**"} |`);
        text.push("", ...tables.map(table), ...notes.map((line) => `- ${line}`), "");
    }
    return `${text
        .join("\n")
        .replace(/\n{3,}/g, "\n\n")
        .trimEnd()}\n`;
}

await main(async () => {
    const asked = process.argv.slice(2);
    const unknown = asked.find((name) => !parts[name]);
    if (unknown) throw new Failure(`"${unknown}" is none of ${Object.keys(parts).join(", ")}`);
    const file = join(here, "results.json");
    const results = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
    for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => (cleanUp(), process.exit(130)));
    let failed = 0;
    for (const name of asked.length > 0 ? asked : Object.keys(parts)) {
        const about = facts();
        try {
            results[name] = { facts: about, ...(await parts[name]()) };
            const ordered = Object.fromEntries(
                Object.keys(parts)
                    .filter((part) => results[part])
                    .map((part) => [part, results[part]]),
            );
            writeFileSync(file, `${JSON.stringify(ordered, null, 1)}\n`);
            writeFileSync(join(here, "results.md"), report(ordered));
            console.log(
                report({ [name]: results[name] })
                    .split("\n")
                    .slice(4)
                    .join("\n"),
            );
        } catch (error) {
            failed++;
            note(`${name} failed: ${error instanceof Failure ? error.message : error.stack}`);
        } finally {
            cleanUp();
        }
    }
    return failed > 0 ? 1 : 0;
});
