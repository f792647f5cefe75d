/** A real build store with past runs, and the front page's process. For tests and the benchmark. */
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { putText } from "../../workloads/builds/program/delivery/files";
import type { RunRecord } from "../../workloads/builds/program/runs";
import { storeSchema } from "../../workloads/builds/program/settings";
import { Store } from "../../workloads/builds/program/store";
import { MemoryEnsemble } from "../fakes/zooKeeperSession";

export const BUILD = "daily.el9";

/** The run of a day, counted from 1. */
export function makeRun(day: number, changes: Partial<RunRecord> = {}): RunRecord & { readonly endedAt: number } {
    const startedAt = Date.UTC(2026, 11, day, 1);
    const names = [...Array.from({ length: 79 }, (_, index) => `lib${index}`), "O2"];
    return {
        build: BUILD,
        run: `${BUILD}-${new Date(startedAt).toISOString().slice(0, 10).replaceAll("-", "")}-010000-k3f9`,
        architecture: "slc9_x86-64",
        host: "bm4",
        stage: "publishing",
        state: "published",
        message: "",
        startedAt,
        requested: ["O2"],
        packages: names.map((name) => ({
            name,
            version: `v1.${day}`,
            revision: "1",
            hash: String(day).padStart(40, "0"),
            reused: name !== "O2",
        })),
        ...changes,
        endedAt: startedAt + 5_400_000,
    };
}

/** @param validation address of the validation `physics`, for which the runs then wait */
export function openHistory(dir: string, runs: readonly ReturnType<typeof makeRun>[], validation?: string): Store {
    const config = storeSchema.parse({
        dir,
        ports: { rsync: 1, git: 2, page: 3 },
        user: "builder",
        secretsFile: join(dir, "logins"),
        tokenFile: join(dir, "token"),
        keepRuns: runs.length,
        mirror: { everySec: 600, sources: {} },
        chains: validation && { [BUILD]: { validations: { physics: validation }, waitFor: ["physics"], pinned: [] } },
    });
    for (const run of runs) putText(join(dir, "results", run.run, "run.json"), JSON.stringify(run));
    const store = new Store({
        config,
        version: "test",
        log: () => undefined,
        freeMiB: () => 412_000,
        inZooKeeper: new MemoryEnsemble().connect,
    });
    store.watcher.resume("the test");
    for (const run of runs.filter(({ state }) => state === "published")) {
        putText(join(dir, "store", "releases", BUILD, `${run.run}.json`), JSON.stringify(run));
        store.ledger.add({ ...run, packages: [...run.packages] });
    }
    return store;
}

export interface FrontPageProcess {
    readonly child: ChildProcess;
    readonly url: string;
    readonly log: string[];
}

export function startFrontPage(bundle: string, settingsFile: string): Promise<FrontPageProcess> {
    const child = spawn(process.execPath, [bundle, settingsFile], { env: process.env });
    const log: string[] = [];
    return new Promise((resolve, reject) => {
        child.once("close", () => reject(new Error(`the front page has ended: ${log.join("")}`)));
        for (const stream of [child.stdout, child.stderr])
            stream.setEncoding("utf8").on("data", (text: string) => {
                log.push(text);
                const port = /listening on port (\d+)/.exec(text)?.[1];
                if (port !== undefined) resolve({ child, log, url: `http://127.0.0.1:${port}/` });
            });
    });
}
