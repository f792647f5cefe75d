/**
 * mesos-builds: builds releases, or runs the store that publishes them. Its settings are in an environment variable, which its launcher
 * or its Marathon app defines.
 *
 *     MESOS_BUILD='{…}' mesos-builds build
 *     MESOS_BUILDS_STORE='{…}' mesos-builds store
 *     mesos-builds deliver [--once] FILE
 */
import { setTimeout as sleep } from "node:timers/promises";
import * as z from "zod";
import { exitWith, logLine, messageOf, VERSION } from "../../../programs/service/process";
import { buildRelease, checkNextPull } from "./build";
import { runDelivery } from "./delivery/main";
import { tidyCopies } from "./git";
import type { StoreLauncher } from "./launcher/storeLauncher";
import { startFileServers, startPageServer } from "./serve";
import { buildSchema, storeSchema } from "./settings";
import { Store } from "./store";

const PROCESS_INTERVAL_MS = 500;
const LAUNCHER_INTERVAL_MS = 1000;
const QUEUES_INTERVAL_MS = 3000;
const CHAIN_INTERVAL_MS = 10_000;
const HELD_INTERVAL_MS = 2000;
const TIDY_INTERVAL_MS = 6 * 3_600_000;

function readVariable<T>(variable: string, schema: z.ZodType<T>): T {
    const text = process.env[variable];
    if (text === undefined) exitWith(2, `${variable} is not set`);
    const parsed = schema.safeParse(JSON.parse(text));
    if (!parsed.success) exitWith(2, `${variable}:\n${z.prettifyError(parsed.error)}`);
    return parsed.data;
}

async function runBuild(): Promise<void> {
    const build = readVariable("MESOS_BUILD", buildSchema);
    const { url } = build.store;
    const stop = new AbortController();
    process.on("SIGTERM", () => stop.abort()).on("SIGINT", () => stop.abort());
    const options = { build, folder: "builds", signal: stop.signal, log: logLine };
    const record = await (build.checkedSource === undefined ? buildRelease(options) : checkNextPull(options));
    if (record === "none")
        exitWith(
            0,
            build.checkedSource === undefined ? "another run is handling this build" : "no pull request is waiting",
        );
    if (record === undefined) exitWith(1, `the store at ${url} cannot be reached: nothing is published`);
    logLine(`${record.state}${record.message === "" ? "" : `: ${record.message}`}`);
    logLine(`${url}/results/${record.run}/`);
    await tidyCopies(build.mirror.dir, logLine, { signal: stop.signal });
    // A pull request that fails its check is no failure of the job.
    process.exit(record.state === "published" || build.checkedSource !== undefined ? 0 : 1);
}

async function repeatForever(intervalMs: number, action: () => Promise<void>): Promise<never> {
    for (;;) {
        await action();
        await sleep(intervalMs);
    }
}

async function watchChain({ watcher, ledger }: Store): Promise<never> {
    for (;;) {
        await watcher.watch();
        await sleep(ledger.hold === undefined ? CHAIN_INTERVAL_MS : HELD_INTERVAL_MS);
    }
}

function launchBuilds(store: Store, launcher: StoreLauncher): Promise<unknown> {
    return Promise.all([
        repeatForever(LAUNCHER_INTERVAL_MS, () => launcher.advance()),
        ...[...store.checkers, ...store.followers].map((queue) =>
            repeatForever(QUEUES_INTERVAL_MS, () => queue.advance(launcher)),
        ),
    ]);
}

async function runStore(): Promise<void> {
    const config = readVariable("MESOS_BUILDS_STORE", storeSchema);
    const memMiB = Number(process.env["MARATHON_APP_RESOURCE_MEM"]) || undefined;
    const store = new Store({ config, version: VERSION, log: logLine, memMiB });
    // Fails while another store has the port: only one may publish.
    await startPageServer(config.ports.page, store);
    await store.processRuns();
    const stop = new AbortController();
    const servers = startFileServers(config, (message) => {
        if (!stop.signal.aborted) exitWith(1, message);
    });
    const stopStore = (): void => {
        stop.abort();
        servers.forEach((server) => server.kill("SIGTERM"));
        process.exit(0);
    };
    process.on("SIGTERM", stopStore).on("SIGINT", stopStore);
    await Promise.all([
        store.launcher && launchBuilds(store, store.launcher),
        repeatForever(config.mirror.everySec * 1000, () => store.mirror.fetchDeclared(stop.signal)),
        repeatForever(TIDY_INTERVAL_MS, () => store.mirror.tidy(stop.signal)),
        repeatForever(PROCESS_INTERVAL_MS, () => store.processRuns()),
        repeatForever(PROCESS_INTERVAL_MS, () => store.watcher.saveChanges()),
        watchChain(store),
    ]);
}

const VERBS: Readonly<Record<string, () => Promise<void>>> = { build: runBuild, store: runStore, deliver: runDelivery };

if (require.main === module) {
    const runVerb = VERBS[process.argv[2] ?? ""];
    if (runVerb === undefined) exitWith(2, "usage: mesos-builds build | store | deliver");
    runVerb().catch((error: unknown) => exitWith(1, messageOf(error)));
}
