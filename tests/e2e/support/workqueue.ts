/** The site's own work on the lab: Work Queue with real CCTools, a production and a validation of small data. */
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Status } from "../../../workloads/campaigns/program/api";
import type { WorkQueueStatus } from "../../../workloads/workQueue/program/report";
import { ask, leadingMaster } from "./endpoints";
import { addressOf, AGENTS, on, QUORUM } from "./hosts";
import { outputs, type Site } from "./stack";
import { eventually } from "./steps";

/** Instances of the framework. */
export const INSTANCES = [QUORUM[0], QUORUM[1]] as const;
/** Where the managers are, and the results: no master is there. */
export const MANAGERS = AGENTS[2];
const PORTS = { production: 9180, validation: 9181 } as const;
export const INPUTS = 12;
export const SEED = 4000;
export const EVENTS = 50;
/** Seconds. */
const SEC = 2;

const source = "/srv/e2e-campaign";
const programs = join(__dirname, "campaign");

/** Programs and raw data on the managers' host. */
export async function placeSources(): Promise<void> {
    await on(MANAGERS, `mkdir -p ${source}/in`);
    for (const name of readdirSync(programs)) {
        await on(MANAGERS, `cat >${source}/${name}`, readFileSync(join(programs, name), "utf8"));
    }
    await on(MANAGERS, `cd ${source} && for i in $(seq ${INPUTS}); do python3 simulate.py $i 300 in/run$i.txt; done`);
}

/** @param jobs of the production: each takes {@link SEC} at least */
export function addWork(site: Site, jobs: number, workers = 5): void {
    (site["frameworks"] as Record<string, unknown>)["workqueue"] = { roles: ["workqueue"] };
    for (const pool of Object.values(site.pools)) {
        pool["packages"] = ["coop-computing-tools"];
    }
    const small = { memMiB: 80, diskMiB: 200 };
    const file = (name: string): string => `${source}/${name}`;
    site["workloads"] = {
        workQueue: {
            catalog: { hosts: [QUORUM[2]] },
            members: [...INSTANCES],
            sizes: [{ name: "small", cores: 1, cpus: 0.3, memMiB: 80, diskMiB: 200 }],
            ceiling: { workers },
            idleSec: 4,
            avoid: { failures: 2, avoidSec: 120 },
        },
        productions: {
            e2e: {
                host: MANAGERS,
                statusPort: PORTS.production,
                jobs,
                eventsPerJob: EVENTS,
                seed: SEED,
                command: `python3 simulate.py {seed} {events} {output} ${SEC}`,
                files: [file("simulate.py")],
                chunk: 60,
                resources: small,
            },
        },
        validations: {
            e2e: {
                host: MANAGERS,
                port: 9124,
                statusPort: PORTS.validation,
                inputs: Array.from({ length: INPUTS }, (_, index) => file(`in/run${index + 1}.txt`)),
                files: ["reconstruct.py", "merge.py", "qa.py"].map(file),
                requires: { freeMiB: 10, freeInodes: 100 },
                resources: small,
                stages: [
                    {
                        name: "reconstruction",
                        kind: "each",
                        command: "python3 reconstruct.py {input} {output} 3",
                        extension: "json",
                    },
                    {
                        name: "merge",
                        kind: "merge",
                        command: "python3 merge.py {output} {inputs}",
                        extension: "json",
                        fanIn: 5,
                    },
                    { name: "qa", kind: "each", command: "python3 qa.py {input} {output}", extension: "json" },
                ],
            },
        },
    };
}

async function get<T>(host: string, port: number): Promise<T | undefined> {
    try {
        const answer = await fetch(`http://${addressOf(host)}:${port}/status.json`, {
            signal: AbortSignal.timeout(3000),
        });
        return (await answer.json()) as T;
    } catch {
        return undefined;
    }
}

export const campaignAt = (statusPort: number): Promise<Status | undefined> => get<Status>(MANAGERS, statusPort);
export const campaign = (kind: keyof typeof PORTS): Promise<Status | undefined> => campaignAt(PORTS[kind]);

/** The instance that leads, with what it says. */
export async function leader(): Promise<{ host: string; report: WorkQueueStatus } | undefined> {
    for (const host of INSTANCES) {
        const report = await get<WorkQueueStatus>(host, 9099);
        if (report?.leads === true) {
            return { host, report };
        }
    }
    return undefined;
}

/** Workers in any of these states, or in any at all. */
export const workersOf = (report: WorkQueueStatus | undefined, ...states: string[]): number =>
    (report?.workers ?? [])
        .filter(({ state }) => states.length === 0 || states.includes(state))
        .reduce((sum, { count }) => sum + count, 0);

/** The production's events, each by its name, as they lie on the host. */
export async function events(): Promise<string[]> {
    const text = await on(
        MANAGERS,
        "cat /var/lib/mesos-campaign/production-e2e/current/results/* | grep -v '^#' | cut -d' ' -f1",
    );
    return text.trim().split("\n").sort();
}

/** What they should be. */
export const expectedEvents = (jobs: number): string[] =>
    Array.from(
        { length: jobs * EVENTS },
        (_, index) => `${SEED + Math.floor(index / EVENTS)}.${index % EVENTS}`,
    ).sort();

/** Waits for the end of a campaign, that must be a good one. */
export const finished = (kind: "production" | "validation", timeoutSec: number): Promise<void> =>
    eventually(
        `the ${kind} has come to its end`,
        async () => {
            const status = await campaign(kind);
            return status?.state === "passed" || status?.state === "failed" ? status : undefined;
        },
        { timeoutSec, everyMs: 1000 },
    ).then(({ state, troubles, tasks }) => {
        expect([state, troubles, tasks.failed, tasks.done]).toEqual(["passed", [], 0, tasks.total]);
    });

/** Of a production of so many jobs that has come to its end. */
export async function everyResultOnce(jobs: number): Promise<void> {
    expect(await events()).toEqual(expectedEvents(jobs));
    const status = await campaign("production");
    expect(status?.summary?.production).toMatchObject({
        jobs,
        eventsAskedOfDoneJobs: jobs * EVENTS,
        eventsAsked: jobs * EVENTS,
    });
    expect([status?.summary?.lost, status?.summary?.strays]).toEqual([[], []]);
}

/** Waits until so many workers run. @returns what the leader says then */
export const working = (least: number): Promise<NonNullable<Awaited<ReturnType<typeof leader>>>> =>
    eventually(`${least} workers run`, async () => {
        const now = await leader();
        return now !== undefined && workersOf(now.report, "running") >= least ? now : undefined;
    });

/** Running tasks of the framework, as the master has them. */
export async function workerTasks(): Promise<string[]> {
    const { operator } = await outputs();
    const now = await leader();
    const { body } = await ask((await leadingMaster()) ?? QUORUM[0], 5050, "/tasks?limit=1000", {
        auth: `${operator.principal}:${operator.secret}`,
    });
    return (JSON.parse(body) as { tasks: { id: string; state: string; framework_id: string }[] }).tasks
        .filter((task) => task.state === "TASK_RUNNING" && task.framework_id === now?.report.frameworkId)
        .map(({ id }) => id);
}
