/** The daily commands without a lab: `up` on fake hosts, a preview of the model site against plain Pulumi, and `check` of many campaigns. */
import assert from "node:assert/strict";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { writeLockSsh } from "../fakes/lockHosts";
import { FakeMarathon } from "../fakes/marathon";
import { Laptop } from "./fleet/network";
import {
    bundle,
    type Commit,
    judge,
    measure,
    type Measured,
    openRelease,
    type PartResult,
    previewUnchanged,
    project,
    projectDir,
    RELEASE,
    round,
    scratch,
    takeTurns,
} from "./lib.mjs";

const ROUNDS = Number(process.env["BENCH_ROUNDS"] ?? 3);
const [FEW = 50, MANY = 400] = process.env["BENCH_CAMPAIGNS"]?.split(",").map(Number) ?? [];
const SITE = ["config", "pulumi-mesos:site"];
const RELEASE_DEFAULTS = { "zookeeper.tls": false, "masters.tls": false, "firewall.bareMetal": "open" };
const NOW: Commit = { projectDir, project, bundle };

const readStack = (root: string, file: string) => parseDocument(readFileSync(join(root, file), "utf8"));
const runVerb = (root: string, args: readonly string[], cwd: string, env?: NodeJS.ProcessEnv): Promise<Measured> =>
    measure(process.execPath, [join(root, "bin", "pulumi-mesos.js"), ...args], { cwd, env });

function tabulate(title: string, runs: Readonly<Record<string, Measured>>): PartResult["tables"] {
    const kinds = [...new Set(Object.values(runs).flatMap((run) => Object.keys(run.kinds)))].filter((kind) =>
        Object.values(runs).some((run) => (run.kinds[kind]?.cpu ?? 0) >= 0.05),
    );
    const rows = Object.entries(runs).map(([name, run]) => [
        name,
        run.cpu,
        run.wall,
        ...kinds.map((kind) => run.kinds[kind]?.cpu ?? 0),
    ]);
    return [{ title: `${title} (in turns, best of ${ROUNDS})`, head: ["what", "CPU s", "wall s", ...kinds], rows }];
}

/** The lab's site of the release with one app, on fake hosts with the real lock. */
async function deployLab(commit: Commit, release: Commit, marathonUrl: string) {
    const stack = readStack(release.projectDir, "lab/Pulumi.lab.yaml");
    stack.setIn([...SITE, "marathon"], { existing: { urls: [marathonUrl] } });
    stack.setIn([...SITE, "apps"], ["apps"]);
    // These were the release's defaults, so both sides get the same resources.
    if (commit !== release)
        for (const [path, value] of Object.entries(RELEASE_DEFAULTS)) stack.setIn([...SITE, ...path.split(".")], value);
    const { dir, env: engineEnv } = await commit.project("up", { lab: stack.toString() });
    commit.bundle("tests/fakes/plugin.ts", join(dir, "bin", "plugin", "provider.js"));
    for (const folder of ["hosts", "apps"]) mkdirSync(join(dir, folder));
    writeLockSsh(join(dir, "tools"));
    const env = { ...engineEnv, FAKE_HOSTS: join(dir, "hosts"), PATH: `${dir}/tools:${engineEnv["PATH"] ?? ""}` };
    let version = 0;
    async function up(expected: RegExp): Promise<Measured> {
        const run = await runVerb(commit.projectDir, ["up", "--yes", "-s", "lab"], dir, env);
        assert.match(run.output, expected);
        return run;
    }
    function changeApp(expected = /\b1 updated/): Promise<Measured> {
        const healthChecks = [{ protocol: "MESOS_TCP", portIndex: 0 }];
        const app = { id: "/web", cmd: `serve ${++version}`, cpus: 0.1, mem: 32, healthChecks };
        writeFileSync(join(dir, "apps", "web.json"), JSON.stringify(app));
        return up(expected);
    }
    await changeApp(/ created/);
    // The second run records that the quorums have served.
    await changeApp();
    return { changeApp, keep: () => up(/^(?![^]* updated)[^]* unchanged/) };
}

async function measureUp(release: Commit): Promise<Omit<PartResult, "notes">> {
    const marathons = [new FakeMarathon(), new FakeMarathon()] as const;
    try {
        const now = await deployLab(NOW, release, await marathons[0].start());
        const before = await deployLab(release, release, await marathons[1].start());
        const idle = await takeTurns(ROUNDS, { now: now.keep, before: before.keep });
        const app = await takeTurns(ROUNDS, { now: () => now.changeApp(), before: () => before.changeApp() }, "wall");
        return {
            goals: [
                judge(`\`up\` with nothing to do: CPU time against ${RELEASE}`, idle.now.cpu, idle.before.cpu, 0.6),
                judge(`one changed app: wall time against ${RELEASE}`, app.now.wall, app.before.wall, 0.6),
            ],
            tables: tabulate("`up --yes` of the lab's site on fake hosts", {
                "nothing to do": idle.now,
                [`the same, ${RELEASE}`]: idle.before,
                "one changed app": app.now,
                [`that change, ${RELEASE}`]: app.before,
            }),
        };
    } finally {
        await Promise.all(marathons.map((marathon) => marathon.stop()));
    }
}

async function deployModel(commit: Commit, laptop: Laptop) {
    const prod = readFileSync(join(commit.projectDir, "Pulumi.prod.yaml"), "utf8");
    const site = await commit.project("model", { prod }, { isOffline: true });
    await site.pretendUp("prod");
    async function preview(): Promise<Measured> {
        const command = [process.execPath, join(commit.projectDir, "bin", "pulumi-mesos.js"), "preview", "-s", "prod"];
        const run = await laptop.run(command, { cwd: site.dir, env: site.env });
        assert.doesNotMatch(run.output, / to (create|update|replace|delete)/);
        return run;
    }
    // This run also fills the code caches.
    return { resources: Number(/(\d+) unchanged/.exec((await preview()).output)?.[1]), preview };
}

/** With Pulumi's own loader and SDK. The stack is a resource too. */
async function deployEmptyResources(count: number) {
    const main = `const { ComponentResource } = require("@pulumi/pulumi");
for (let i = 1; i < ${count}; i++) new ComponentResource("bench:index:Empty", "r" + i);\n`;
    const site = await project("plain", { plain: "config: {}\n" }, { main: "", isOffline: true });
    writeFileSync(join(site.dir, "plain.js"), main);
    const runtime = { name: "nodejs", options: { typescript: false } };
    writeFileSync(join(site.dir, "Pulumi.yaml"), JSON.stringify({ name: "pulumi-mesos", runtime, main: "plain.js" }));
    const more = { PULUMI_SKIP_CHECKPOINTS: "true" };
    await site.run(["up", "-s", "plain", "--yes", "--skip-preview", "--non-interactive"], { more });
    return () => previewUnchanged(site, "plain");
}

async function measurePreview(release: Commit, laptop: Laptop): Promise<Omit<PartResult, "notes">> {
    const [model, old] = [await deployModel(NOW, laptop), await deployModel(release, laptop)];
    const sides = { now: model.preview, before: old.preview, plain: await deployEmptyResources(model.resources) };
    const { now, before, plain } = await takeTurns(ROUNDS, sides);
    return {
        goals: [judge("a preview of the model site: CPU time against plain Pulumi", now.cpu, plain.cpu, 1.3)],
        tables: tabulate("Previews without a change", {
            [`the model site, ${model.resources} resources`]: now,
            [`the same, ${RELEASE}, ${old.resources} resources`]: before,
            [`plain Pulumi, ${model.resources} empty resources`]: plain,
        }),
    };
}

/** The model site with copies of its production, each in a file: the stack file could not hold so many. */
function checkProductions({ projectDir: root }: Commit, count: number): () => Promise<Measured> {
    const [stack, cwd] = [readStack(root, "Pulumi.prod.yaml"), scratch("campaigns")];
    const production = stack.getIn([...SITE, "workloads", "productions", "minimum-bias"]);
    const model = (production as { toJSON(): { upload: string } }).toJSON();
    mkdirSync(join(cwd, "campaigns"));
    if (count > 0) stack.setIn([...SITE, "workloads", "campaigns"], ["campaigns"]);
    for (let index = 1; index <= count; index++) {
        const own = {
            dir: `/build/productions/p${index}`,
            seed: 1 + index * 10_000,
            upload: `${model.upload}${index}`,
        };
        writeFileSync(
            join(cwd, "campaigns", `p${index}.json`),
            JSON.stringify({ kind: "production", ...model, ...own }),
        );
    }
    for (const name of ["prod", "Pulumi.yaml"]) cpSync(join(root, name), join(cwd, name), { recursive: true });
    writeFileSync(join(cwd, "Pulumi.prod.yaml"), stack.toString());
    return () => runVerb(root, ["check", "-s", "Pulumi.prod.yaml"], cwd);
}

async function measureCheck(release: Commit): Promise<Omit<PartResult, "notes">> {
    const measureSide = async (commit: Commit) => {
        const [none, few, many] = [0, FEW, MANY].map((count) => checkProductions(commit, count));
        assert(none && few && many);
        const runs = await takeTurns(ROUNDS, { none, few, many });
        const costMs = (run: Measured, count: number): number => round((1000 * (run.cpu - runs.none.cpu)) / count, 1);
        return {
            cpu: [runs.none.cpu, runs.few.cpu, runs.many.cpu],
            few: costMs(runs.few, FEW),
            many: costMs(runs.many, MANY),
        };
    };
    const sides = { "this commit": await measureSide(NOW), [RELEASE]: await measureSide(release) };
    const { few, many } = sides["this commit"];
    return {
        goals: [judge(`\`check\`: a campaign among ${MANY} against one among ${FEW}`, many, few, 1.2)],
        tables: [
            {
                title: `\`check\` of the model site with more productions (best of ${ROUNDS})`,
                head: [
                    "commit",
                    ...[0, FEW, MANY].map((count) => `${count}: CPU s`),
                    ...[FEW, MANY].map((count) => `ms for each of ${count}`),
                ],
                rows: Object.entries(sides).map(([name, side]) => [name, ...side.cpu, side.few, side.many]),
            },
        ],
    };
}

const FIGURES = {
    up: measureUp,
    preview: (release: Commit) => Laptop.use((laptop) => measurePreview(release, laptop)),
    check: measureCheck,
};

export async function measurePart(): Promise<PartResult> {
    const release = await openRelease();
    const asked = process.env["BENCH_FIGURES"]?.split(",") ?? Object.keys(FIGURES);
    const results = [];
    for (const [name, measureFigure] of Object.entries(FIGURES))
        if (asked.includes(name)) results.push(await measureFigure(release));
    return {
        goals: results.flatMap(({ goals }) => goals),
        tables: results.flatMap(({ tables }) => tables),
        notes: [
            "Fake hosts cost no SSH, and their Marathon starts a task at once. The part `daily` has the same runs of `up` on the lab.",
            "The columns of single processes are sampled CPU seconds.",
        ],
    };
}
