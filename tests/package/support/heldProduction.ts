/** A production that waits half-way until the test lets it finish. */
import { AGENTS, on, QUORUM } from "../../e2e/support/hosts";
import { baseSite } from "../../e2e/support/stack";
import { eventually } from "../../e2e/support/steps";
import { campaign, MANAGERS } from "../../e2e/support/workqueue";
import { mesos } from "./installed";

const [JOBS, FINISHED] = [30, 14];
const { pools, frameworks } = baseSite();
const waits = `[ {job} -le ${FINISHED} ] || until [ -e /srv/go ]; do sleep 1; done`;
const pilot = {
    ...{ host: MANAGERS, jobs: JOBS, chunk: 10, eventsPerJob: 1, seed: 1, resources: { memMiB: 80, diskMiB: 200 } },
    // A repeated job would have another result.
    command: `${waits}; echo {seed} $(date +%s%N) >{output}`,
};
const sizes = [{ name: "small", cores: 4, cpus: 0.3, memMiB: 128, diskMiB: 200 }];

const resources = { cpus: 3, memMiB: 1500, diskMiB: 3000 };

/** Sections of the stack file. */
export const HELD_PRODUCTION = {
    pools: Object.fromEntries(
        Object.entries(pools).map(([name, pool]) => [name, { ...pool, resources, packages: ["coop-computing-tools"] }]),
    ),
    frameworks: { ...(frameworks as object), workqueue: { roles: ["workqueue"] } },
    workloads: {
        workQueue: { catalog: { hosts: [QUORUM[2]] }, members: [QUORUM[0]], sizes },
        productions: { pilot },
    },
};

export const readResults = async () =>
    (await on(MANAGERS, "cat /var/lib/mesos-campaign/production-pilot/current/results/*")).trim().split("\n");

/** @returns the results so far */
export async function awaitHalfDone(): Promise<string[]> {
    const isHalfDone = async () => (await campaign("production"))?.tasks.done === FINISHED || undefined;
    await eventually(`${FINISHED} jobs are done`, isHalfDone, { timeoutSec: 180, everyMs: 1000 });
    return readResults();
}

export async function expectNoJobRepeated(site: string, earlier: readonly string[]): Promise<void> {
    await Promise.all(AGENTS.map((host) => on(host, "touch /srv/go")));
    mesos(site, "run", "pilot", "--wait");
    const all = await readResults();
    expect(all.slice(0, FINISHED)).toEqual(earlier);
    expect(all.map((line) => parseInt(line))).toEqual(Array.from({ length: JOBS }, (_, index) => index + 1));
}
