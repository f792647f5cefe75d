/** The program itself as store and as builder, with the real aliBuild, git and rsync. Only Mesos and the validation are played. */
import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openStore } from "../../../../cli/build/launchers";
import { runBuild } from "../../../../cli/build/runBuild";
import { quoteForShell } from "../../../../common/formats/shell";
import { startHttpServer } from "../../../../programs/service/httpServer";
import { createRoutes } from "../../../../programs/service/routes";
import type { LauncherText } from "../../../../workloads/builds/program/launcher/settings";
import type { BuildText, StoreText } from "../../../../workloads/builds/program/settings";
import type { StoreStatus } from "../../../../workloads/builds/program/store";
import { findAliBuild } from "../../../support/aliBuild";
import { bundlePath } from "../../../support/bundles";
import { reservePort } from "../../../support/ports";
import { until } from "../../../support/until";
import { Cluster } from "../../../unit/workloads/builds/cluster";
import { ARCHITECTURE, Upstream } from "../../../unit/workloads/builds/farm";

const [JOB, BUILD] = ["builds.tagged.here", "tagged.here"];
const DAILY = "builds.daily.here";
const PATIENCE_MS = 120_000;

const dir = mkdtempSync(join(tmpdir(), "killed-store-"));
const program = bundlePath("programs/mesos-builds");
const upstream = new Upstream();
const processes = new Set<ChildProcess>();
let output = "";
let cluster: Cluster;
let page: string;
let storeSettings: StoreText;
let validation: Awaited<ReturnType<typeof startHttpServer>>;

function write(name: string, text: string): string {
    writeFileSync(join(dir, name), text, { mode: 0o600 });
    return join(dir, name);
}

/** As in a container, its children end with it. */
function startProcess(command: string, env: object): ChildProcess {
    const child = spawn("sh", ["-c", command], {
        cwd: mkdtempSync(join(dir, "sandbox-")),
        env: { PATH: process.env["PATH"], ...env },
        detached: true,
    });
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += String(data)));
    processes.add(child);
    return child.once("exit", () => {
        processes.delete(child);
        try {
            process.kill(-Number(child.pid), "SIGKILL");
        } catch {
            // It has left nothing behind.
        }
    });
}

async function kill(child: ChildProcess): Promise<void> {
    child.kill("SIGKILL");
    await once(child, "exit");
}

const commandFor = (verb: string): string => `exec ${[process.execPath, program, verb].map(quoteForShell).join(" ")}`;
const startStore = () => startProcess(commandFor("store"), { MESOS_BUILDS_STORE: JSON.stringify(storeSettings) });
const readStatus = (): Promise<Partial<StoreStatus>> =>
    fetch(`${page}status.json`).then(
        (answer) => answer.json() as Promise<StoreStatus>,
        () => ({}),
    );
const waitFor = (isSo: (status: Partial<StoreStatus>) => boolean): Promise<void> =>
    until(
        async () => isSo(await new Promise((resolve) => setTimeout(() => resolve(readStatus()), 200))),
        PATIENCE_MS,
    ).catch(() => Promise.reject(new Error(`not so: ${isSo.toString()}\n${output}`)));
/** As the recipe has counted them. */
const listStarts = (): string[] =>
    existsSync(join(dir, "starts")) ? readFileSync(join(dir, "starts"), "utf8").trim().split("\n") : [];

beforeAll(async () => {
    await upstream.start();
    const sources = { recipes: `${upstream.url}/recipes`, reco: `${upstream.url}/reco` };
    const script = `cat $SOURCEDIR/text >>${dir}/starts\nfor i in $(seq 1200); do [ -e ${dir}/go ] && break; sleep 0.1; done`;
    const header = JSON.stringify({ package: "Reco", version: "v0", source: sources.reco });
    upstream.commit("recipes", { "reco.sh": `${header}\n---\n${script}\ncp $SOURCEDIR/text $INSTALLROOT\n` });
    upstream.commit("reco", { text: "v1\n" }, "v1");
    cluster = await Cluster.start();
    cluster.onLaunch = ({ task_id: { value: id }, command }) => {
        const variables = command?.environment?.variables.map(({ name, value }) => [name, value] as const) ?? [];
        const task = startProcess(command?.value ?? "", Object.fromEntries(variables));
        cluster.update(id, "TASK_RUNNING");
        cluster.onKill = () => task.kill("SIGTERM");
        task.once("exit", (code) => cluster.update(id, code === 0 ? "TASK_FINISHED" : "TASK_FAILED"));
    };
    const ports = { rsync: await reservePort(), git: await reservePort(), page: await reservePort() };
    const verdictPort = await reservePort();
    page = `http://127.0.0.1:${ports.page}/`;
    const routes = createRoutes().get("*", async (c) => {
        const { releases = [] } = await readStatus();
        const verdicts = releases.map(({ run }) => [run, { state: "passed" }]);
        return c.json(Object.fromEntries(verdicts) as object);
    });
    validation = await startHttpServer({ port: verdictPort }, routes);
    const build = {
        ...{ name: BUILD, architecture: ARCHITECTURE, recipes: { source: "recipes" }, packages: ["Reco"], jobs: 1 },
        ...{ program: findAliBuild(), heartbeatSec: 1, follow: { source: "reco", hasSchedule: false } },
        store: {
            ...{ rsync: `127.0.0.1:${ports.rsync}`, url: page.slice(0, -1) },
            ...{ user: "builder", passwordFile: write("password", "word") },
        },
        mirror: { url: `git://127.0.0.1:${ports.git}`, sources, dir: join(dir, "copies") },
    } satisfies BuildText;
    const job = { command: commandFor("build"), user: "b", cpus: 1, memMiB: 1, diskMiB: 1, startWithinSec: 600, build };
    const daily = { ...job, build: { ...build, name: "daily.here", follow: undefined, tags: { reco: "v1" } } };
    const launcher: LauncherText = {
        ...{ name: "builds", principal: "builds", role: "builds", user: "b", address: `127.0.0.1:${ports.page}` },
        ...{
            masters: [cluster.master.address],
            secretFile: write("secret", "secret"),
            jobs: { [JOB]: job, [DAILY]: daily },
        },
    };
    storeSettings = {
        ...{ dir: join(dir, "store"), ports, user: "builder", freeMiB: 0, mirror: { everySec: 600, sources } },
        secretsFile: write("logins", "builder:word\n"),
        launcher: {
            settingsFile: write("launcher.json", JSON.stringify(launcher)),
            tokenFile: write("token", "token"),
        },
        follow: { builds: [{ job: JOB, build: BUILD, source: "reco", tags: "v*", everySec: 1 }] },
        chains: {
            [BUILD]: { validations: { test: `http://127.0.0.1:${verdictPort}/` }, waitFor: ["test"], pinned: [] },
        },
    };
}, 300_000);

afterAll(async () => {
    await Promise.all([...processes].map(kill));
    validation.close().closeAllConnections();
    await cluster.stop();
    upstream.stop();
    rmSync(dir, { recursive: true, maxRetries: 3 });
});

test("a tag becomes a validated release and is built once, although the store is killed during its build", async () => {
    let store = startStore();
    await waitFor(() => listStarts().length > 0);
    await kill(store);
    store = startStore();
    await waitFor(({ launcher }) => launcher?.master !== undefined);
    writeFileSync(join(dir, "go"), "");
    await waitFor(({ releases, launcher }) => releases?.[0]?.isLatest === true && launcher?.runs.length === 0);
    expect(await readStatus()).toMatchObject({
        releases: [{ version: "Reco v1-1", verdicts: { test: { state: "passed" } } }],
        ...{ runs: [{ state: "published" }], tags: [], troubles: [], launcher: { mishaps: [] } },
    });
    expect([listStarts(), cluster.launched.length]).toEqual([["v1"], 1]);

    // `build` follows its run through another kill, and stops it.
    rmSync(join(dir, "go"));
    const stop = new AbortController();
    const lines: string[] = [];
    const changes = { name: "tagged.now.here", recipes: { source: "recipes", ref: "HEAD" }, defaults: "release" };
    const variant = {
        of: JOB,
        changes: { ...changes, packages: ["Reco"], tags: { reco: "v1" }, environment: { A: "1" } },
    };
    const running = runBuild({
        launcher: openStore({ page, token: "token" }, variant),
        build: { jobId: "builds.tagged.now.here", buildName: changes.name },
        ...{ page, log: (line) => lines.push(line), signal: stop.signal, pollMs: 100 },
    });
    await waitFor(() => listStarts().length === 2);
    await kill(store);
    await until(() => lines.at(-1) === "the store does not answer");
    startStore();
    await waitFor(() => lines.at(-1)?.startsWith("building on") === true);
    stop.abort();
    expect(await running).toMatchObject({ state: "cancelled", build: changes.name });
    expect(cluster.launched).toHaveLength(2);
}, 400_000);

describe("during an upgrade, a run that Metronome has launched", () => {
    async function runForeign(job: string): Promise<number> {
        const { jobs } = JSON.parse(readFileSync(join(dir, "launcher.json"), "utf8")) as LauncherText;
        const before = (await readStatus()).runs?.length ?? NaN;
        const task = startProcess(commandFor("build"), {
            MESOS_BUILD: JSON.stringify(jobs[job]?.build),
            MESOS_TASK_ID: `${job.replaceAll(".", "_")}_20270101010000aB3xY.${randomUUID()}`,
        });
        expect(await once(task, "close")).toEqual([0, null]);
        return ((await readStatus()).runs?.length ?? NaN) - before;
    }

    test("does not build a tag again that the store has built", async () => {
        expect(await runForeign(JOB)).toBe(0);
        expect(output).toContain("another run is handling this build");
    });

    test("is built until the store starts the job itself, and not after that", async () => {
        writeFileSync(join(dir, "go"), "");
        expect(await runForeign(DAILY)).toBe(1);
        await openStore({ page, token: "token" }).startRun(DAILY);
        await runForeign(DAILY);
        await waitFor(({ launcher }) => launcher?.runs.length === 0);
        expect(await runForeign(DAILY)).toBe(0);
        const runs = (await readStatus()).runs?.filter(({ build }) => build === "daily.here");
        expect(runs?.map(({ state }) => state)).toEqual(["published", "published"]);
    }, 400_000);
});
