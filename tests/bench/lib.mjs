// Measuring, and a place to measure in: a copy of what the engine runs, so that neither an edit nor a rebuild of the
// checkout disturbs a run, with a state of its own.
import { buildSync } from "esbuild";
import { execFileSync, spawn } from "node:child_process";
import {
    cpSync,
    existsSync,
    mkdirSync,
    mkdtempSync,
    readFileSync,
    rmSync,
    statSync,
    symlinkSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { projectDir } from "../../toolchain/places.mjs";
import { loadEngineRunner } from "../../toolchain/pulumi.mjs";
import { say } from "../../toolchain/steps.mjs";

export { projectDir };

const { preparePulumi, previewEnv } = await loadEngineRunner();

const here = dirname(fileURLToPath(import.meta.url));
const temporary = [];
const children = new Set();

/** A directory that goes away with this process. */
export function scratch(name, parent = tmpdir()) {
    const dir = mkdtempSync(join(parent, `pulumi-mesos-bench-${name}-`));
    temporary.push(dir);
    return dir;
}

export const RELEASE = process.env.BENCH_AGAINST ?? "c46d03b7";
const releases = [];

function buildRelease() {
    const dir = scratch("release");
    execFileSync("git", ["archive", "--output", join(dir, "tree.tar"), RELEASE], { cwd: projectDir });
    execFileSync("tar", ["xf", "tree.tar"], { cwd: dir });
    symlinkSync(join(projectDir, "node_modules"), join(dir, "node_modules"));
    // Otherwise it would install its own packages into the shared folder.
    cpSync(join(projectDir, "package-lock.json"), join(dir, "package-lock.json"), { preserveTimestamps: true });
    execFileSync(process.execPath, ["build.mjs"], { cwd: dir });
    return dir;
}

/** Builds the commit to compare with, unless `BENCH_CHECKOUT` names a built checkout of it. @returns its own version of this module */
export async function openRelease() {
    const dir = process.env.BENCH_CHECKOUT ?? buildRelease();
    releases.push(await import(pathToFileURL(join(dir, "tests", "bench", "lib.mjs")).href));
    return releases.at(-1);
}

export function cleanUp() {
    for (const release of releases.splice(0)) release.cleanUp();
    for (const child of children) {
        try {
            process.kill(-child.pid, "SIGKILL");
        } catch {
            // ended meanwhile
        }
    }
    for (const dir of temporary.splice(0)) rmSync(dir, { recursive: true, force: true });
}

/**
 * Runs a command under measure.py, bounded by `timeoutSec`.
 * @returns {Promise<{code: number, wall: number, cpu: number, peakMiB: number, kinds: object, output: string}>}
 */
export function measure(file, args, { cwd, env = process.env, timeoutSec = 1800, mayFail = false } = {}) {
    const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-bench-m-"));
    const report = join(dir, "report.json");
    return new Promise((resolve, reject) => {
        const child = spawn("/usr/bin/python3", [join(here, "measure.py"), report, file, ...args], {
            cwd,
            env,
            detached: true,
            stdio: ["ignore", "pipe", "pipe"],
        });
        children.add(child);
        let output = "";
        let overdue = false;
        const keep = (text) => (output = (output + text).slice(-200_000));
        child.stdout.setEncoding("utf8").on("data", keep);
        child.stderr.setEncoding("utf8").on("data", keep);
        const timer = setTimeout(() => {
            overdue = true;
            try {
                process.kill(-child.pid, "SIGKILL");
            } catch {
                // ended meanwhile
            }
        }, timeoutSec * 1000);
        child.on("error", reject);
        child.on("exit", () => {
            clearTimeout(timer);
            children.delete(child);
            const result = existsSync(report) ? JSON.parse(readFileSync(report, "utf8")) : undefined;
            rmSync(dir, { recursive: true, force: true });
            if (result === undefined || overdue || (result.code !== 0 && !mayFail)) {
                const why = overdue ? `no end after ${timeoutSec} s` : `exit status ${result?.code}`;
                reject(new Error(`${file} ${args.slice(0, 6).join(" ")}: ${why}\n${output.slice(-4000)}`));
            } else resolve({ ...result, output });
        });
    });
}

/** Best of n by CPU seconds: everything that disturbs makes a run dearer, nothing makes it cheaper. */
export async function best(n, run) {
    const all = [];
    for (let i = 0; i < n; i++) all.push(await run());
    const sorted = [...all].sort((a, b) => a.cpu - b.cpu);
    return { ...sorted[0], cpuMedian: sorted[sorted.length >> 1].cpu, cpuWorst: sorted.at(-1).cpu, n };
}

/** The run with the least of `by`. Its `noise` is the ratio of the second best to it, or 1 if there is no other run. */
export function pickBest(runs, by) {
    const [first, second = first] = runs.toSorted((a, b) => a[by] - b[by]);
    return { ...first, noise: second[by] / first[by] };
}

/**
 * Runs the sides of a comparison in turns, so that other load on the machine affects all alike.
 * @param sides {name: a function that measures one run}
 * @returns {name: its best run}
 */
export async function takeTurns(rounds, sides, by = "cpu") {
    const runs = {};
    for (let i = 1; i <= rounds; i++) {
        for (const [name, run] of Object.entries(sides)) {
            const measured = { ...(await run()), output: undefined };
            note(
                `round ${i} of ${rounds}, ${name}: ${measured.cpu} CPU s, ${measured.wall} s, ${measured.peakMiB} MiB`,
            );
            (runs[name] ??= []).push(measured);
        }
    }
    return Object.fromEntries(Object.entries(runs).map(([name, all]) => [name, pickBest(all, by)]));
}

/** @returns `outfile` */
export function bundle(entry, outfile) {
    buildSync({
        absWorkingDir: projectDir,
        entryPoints: [entry],
        outfile,
        bundle: true,
        platform: "node",
        loader: { ".j2": "text", ".py": "text", ".sh": "text" },
        logLevel: "error",
    });
    return outfile;
}

/** As in index.ts. */
const NO_STACK_TRACES = "Error.stackTraceLimit = 0;\ndelete Error.prepareStackTrace;\n";

let prepared;
export const engine = async () => (prepared ??= await preparePulumi());

/**
 * A project beside the checkout: `stackFiles` is {name: text}. Its program is ours, or `main`: that starts with our loader and
 * our settings too, and has no plugins. With `isOffline`, its commands have no network but the loopback.
 */
export async function project(name, stackFiles, { main: program, isOffline = false } = {}) {
    const { pulumi, env } = await engine();
    const dir = scratch(name);
    const state = join(dir, "state");
    mkdirSync(state);
    symlinkSync(join(projectDir, "node_modules"), join(dir, "node_modules"));
    if (program === undefined) {
        for (const path of ["bin", "ansible-templates", "programs", "workloads", "prod", "package.json"])
            cpSync(join(projectDir, path), join(dir, path), { recursive: true });
    } else {
        mkdirSync(join(dir, "bin"));
        for (const file of ["start.js", "sdk.js"]) cpSync(join(projectDir, "bin", file), join(dir, "bin", file));
        writeFileSync(join(dir, "bin", "index.js"), NO_STACK_TRACES + program);
        writeFileSync(join(dir, "package.json"), '{"name": "empty", "main": "bin/index.js"}\n');
    }
    const real = readFileSync(join(projectDir, "Pulumi.yaml"), "utf8");
    const withoutPlugins = real.replace(/^plugins:[\s\S]*/m, "");
    const withFakes = (names) =>
        `${withoutPlugins}plugins:\n  providers:\n${names.map((p) => `    - {name: ${p}, path: ./fake-${p}}\n`).join("")}`;
    const fakes = ["mesos", "openstack", "command"];
    const place = (isPretended) => {
        const text = isPretended ? withFakes(fakes) : real;
        writeFileSync(join(dir, "Pulumi.yaml"), program === undefined ? text : withoutPlugins);
    };
    for (const plugin of fakes) {
        const at = join(dir, `fake-${plugin}`);
        mkdirSync(at);
        writeFileSync(
            join(at, `pulumi-resource-${plugin}`),
            `#!/bin/sh\nexec node ${join(here, "fake-plugin.cjs")} ${plugin} "$@"\n`,
            { mode: 0o755 },
        );
    }
    place(false);
    const own = {
        ...env,
        PULUMI_BACKEND_URL: pathToFileURL(state).href,
        PULUMI_CONFIG_PASSPHRASE: "bench",
        PULUMI_CONFIG_PASSPHRASE_FILE: undefined,
        // A real plugin that has nowhere to go: it is configured, and asked nothing that needs an answer from OpenStack.
        OS_AUTH_URL: "http://127.0.0.1:9/v3",
        OS_USERNAME: "bench",
        OS_PASSWORD: "bench",
        OS_USER_DOMAIN_NAME: "Default",
        OS_PROJECT_DOMAIN_NAME: "Default",
        OS_REGION_NAME: "bench",
    };
    for (const [stack, text] of Object.entries(stackFiles)) {
        writeFileSync(join(dir, `Pulumi.${stack}.yaml`), text.replace(/^encryptionsalt:.*\n?/m, ""));
        await measure(pulumi, ["stack", "init", stack, "--non-interactive"], { cwd: dir, env: own });
    }
    const offline = ["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "-"];
    const [command, ...before] = [...(isOffline ? offline : []), pulumi];
    const run = (args, { more = {}, ...options } = {}) =>
        measure(command, [...before, ...args], { cwd: dir, env: { ...own, ...more }, ...options });
    const stateBytes = (stack) => statSync(join(state, ".pulumi", "stacks", "pulumi-mesos", `${stack}.json`)).size;
    return {
        dir,
        env: own,
        /** Measured `pulumi preview`, with the settings that toolchain/pulumi.mjs gives every preview. */
        preview: (stack, args = [], options = {}) =>
            run(["preview", "-s", stack, "--non-interactive", "--suppress-progress", ...args], {
                ...options,
                more: {
                    ...previewEnv(["preview"], process.env, stateBytes(stack)),
                    ...options.more,
                },
            }),
        run,
        /** The state after an `up`, without hosts or clouds: the same program and engine, with plugins that only say "done". */
        async pretendUp(stack, { timeoutSec = 900 } = {}) {
            place(true);
            try {
                return await run(
                    [
                        "up",
                        "-s",
                        stack,
                        "--yes",
                        "--skip-preview",
                        "--non-interactive",
                        "--suppress-progress",
                        "--suppress-outputs",
                    ],
                    {
                        timeoutSec,
                        more: { PULUMI_EXPERIMENTAL: "true", PULUMI_SKIP_CHECKPOINTS: "true" },
                    },
                );
            } finally {
                place(false);
            }
        },
    };
}

/** @throws if the preview finds something to do */
export async function previewUnchanged(site, stack) {
    const result = await site.preview(stack);
    if (/ to (create|update|replace|delete)/.test(result.output))
        throw new Error(`not a no-op preview:\n${result.output.slice(-2000)}`);
    return result;
}

export const round = (x, digits = 2) => Number(x.toFixed(digits));
/** Never in our favour: a ratio is rounded up. */
export const ratio = (a, b) => Math.ceil((a / b) * 100) / 100;

/** A row of a part's goals. */
export function judge(what, measured, baseline, goal) {
    const value = ratio(measured, baseline);
    return { what, value: `${value} ×`, goal: `≤ ${goal} ×`, met: value <= goal };
}

const FIGURES = { cpu: "CPU time", wall: "wall time" };

/** The goal to be no slower than the release, beyond the noise of the less steady side. Both runs come from `pickBest`. */
export function judgeAgainstRelease(subject, now, before, by) {
    const noise = Math.floor(Math.max(now.noise, before.noise) * 100) / 100;
    return judge(`${subject}: ${FIGURES[by]} against ${RELEASE}`, now[by], before[by], noise);
}

export const note = (text) => say(`bench: ${text}`);
