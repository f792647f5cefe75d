/** `pulumi-mesos run JOB --cancel`: ends a job's active runs, also those whose host is lost. */
import { UsageError } from "../../common/errors";
import { findWorkToChange } from "../../operations/observe/listTargets";
import type { SiteServers } from "../../operations/observe/servers";
import type { RunOptions } from "./verb";

/** @returns the exit status */
export async function cancelJob(servers: SiteServers, name: string, { task, json }: RunOptions): Promise<number> {
    const { name: job } = await findWorkToChange(servers, name, ["job"]);
    const { metronome } = servers.withPatience();
    const active = ((await metronome?.listRuns(job)) ?? []).map(({ id }) => id);
    if (task !== undefined && !active.includes(task))
        throw new UsageError(`${job} has no active run "${task}"; it has ${active.join(", ") || "none"}`);
    const runs = task === undefined ? active : [task];
    for (const run of runs) await metronome?.stopRun(job, run);
    const lines = runs.map((run) => `Run ${run} of ${job} was stopped.`);
    const text = lines.join("\n") || `Job ${job} has no active run.`;
    process.stdout.write(`${json ? JSON.stringify({ version: 1, job, stopped: runs }, undefined, 2) : text}\n`);
    return 0;
}
