/** A real catalog, framework, campaign and workers, around a simulated master and its agents. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { MastersList, MemoryIdStore } from "../../../clients/scheduler";
import type { Counters } from "../../../workloads/workQueue/program/demandTracker";
import { WorkQueueFramework } from "../../../workloads/workQueue/program/framework";
import { readConfig } from "../../../workloads/workQueue/program/settings";
import { FakeMaster } from "../../fakes/master";
import { Agents } from "./agents";
import { start } from "./processes";

const CATALOG = "127.0.0.1:9097";
const PASSWORD = "the-benchmarks-password";

export interface Programs {
    /** The folder with the programs of CCTools, or the root of HTCondor's system. */
    readonly bin: string;
    /** The bundle of the campaign's server. */
    readonly campaign: string;
}

export interface FrameworkRecord extends Counters {
    /** At any time. */
    readonly avoidedHosts: number;
}

/** In a process of its own, so that its CPU time counts and the simulation's does not. It needs no ZooKeeper, as it has no standby. */
export async function beFramework(master: string, bin: string): Promise<void> {
    const settings = {
        masters: [master],
        zookeeper: "zk://none/wq",
        user: "root",
        catalogs: [CATALOG],
        passwordFile: resolve("password"),
        managersFile: resolve("managers.json"),
        passwordFileOnAgents: resolve("password"),
    };
    const config = readConfig(JSON.stringify({ ...settings, worker: join(bin, "work_queue_worker") }));
    const parts = { config, masters: new MastersList([master]), store: new MemoryIdStore(), password: PASSWORD };
    const framework = new WorkQueueFramework({
        ...parts,
        address: "localhost:9099",
        version: "",
        log: () => undefined,
    });
    await framework.start();
    const avoided = new Set<string>();
    setInterval(() => framework.tracker.avoidedHosts(Date.now()).forEach(({ host }) => avoided.add(host)), 1000);
    process.on("message", () => process.send?.({ ...framework.tracker.counters, avoidedHosts: avoided.size }));
}

/** Starts a production. @returns a function that asks the framework */
export async function startSite(
    { bin, campaign }: Programs,
    { agents, cpus }: { readonly agents: number; readonly cpus: number },
    production: { readonly jobs: number; readonly command: string },
): Promise<() => Promise<FrameworkRecord>> {
    const master = await FakeMaster.start();
    void new Agents(master, agents, cpus).run();
    start("catalog.log", join(bin, "catalog_server"), "--port=9097", "--update-host=127.0.0.1", "--history=history");
    // A manager whose first report is lost sends the next one after a minute.
    await sleep(1000);
    writeFileSync("managers.json", JSON.stringify({ "production-bench": { host: "127.0.0.1", port: 9123 } }));
    const framework = fork(process.argv[1] ?? "", ["framework", master.address, bin]);
    mkdirSync("campaign");
    writeFileSync("password", PASSWORD, { mode: 0o600 });
    const settings = {
        ...{
            name: "bench",
            dir: resolve("campaign"),
            catalogs: [CATALOG],
            address: "127.0.0.1",
            port: 9123,
            statusPort: 9180,
        },
        ...{ python: join(bin, "python3"), passwordFile: resolve("password"), replaceWorkerSec: 55 },
        work: { kind: "production", eventsPerJob: 1, seed: 1, ...production },
    };
    writeFileSync("settings.json", JSON.stringify(settings));
    start("campaign.log", process.execPath, campaign, "settings.json");
    return async () => {
        framework.send("");
        return ((await once(framework, "message")) as [FrameworkRecord])[0];
    };
}
