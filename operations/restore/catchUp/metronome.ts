/** Brings a Metronome that is detached from Mesos up to date: jobs through its API, runs as nodes for ZooKeeper. */
import { changedFields } from "../../../definitions/compare";
import type { MetronomeClient } from "../../../clients/metronome/client";
import { normalizeJob, normalizeSchedule } from "../../../definitions/metronome";
import { encodeActiveRun, jobPath, listRunNodes, runPath } from "../../../clients/metronome/storage";
import { UserError } from "../../../common/errors";
import type { JobItem } from "../../../site/plan/workItems";
import type { JobsPlan } from "./jobs";
import { type FillSecrets, replaceInstances, type Rewrite } from "./marathon";

async function writeSchedule(client: MetronomeClient, { name, schedule }: JobItem): Promise<void> {
    const [live] = (await client.listSchedules(name)) ?? [];
    const wanted = schedule && normalizeSchedule(schedule);
    if (live !== undefined && wanted !== undefined && live["id"] === wanted["id"]) {
        if (changedFields(normalizeSchedule(live), wanted).length > 0) await client.updateSchedule(name, wanted);
        return;
    }
    if (live !== undefined) await client.deleteSchedule(name, live.id);
    if (wanted !== undefined) await client.createSchedule(name, wanted);
}

/** Each job after those that it depends on. */
async function writeJobs(client: MetronomeClient, jobs: readonly JobItem[], fill: FillSecrets): Promise<void> {
    const waiting = new Map(jobs.map((job) => [job.name, job]));
    const write = async (name: string): Promise<void> => {
        const job = waiting.get(name);
        if (job === undefined) return;
        waiting.delete(name);
        for (const dependency of job.after) await write(dependency);
        const wanted = normalizeJob(fill(job.definition));
        const live = await client.getJob(name);
        if (live === undefined) await client.createJob(wanted);
        else if (changedFields(normalizeJob(live), wanted).length > 0) await client.updateJob(wanted);
        await writeSchedule(client, job);
    };
    for (const { name } of jobs) await write(name);
}

/** @param root of Metronome's state in ZooKeeper */
export async function updateMetronome(
    client: MetronomeClient,
    root: string,
    { wanted, paused, removed, runs }: JobsPlan,
    fill: FillSecrets,
): Promise<Rewrite> {
    await writeJobs(client, wanted, fill);
    for (const id of paused)
        for (const schedule of (await client.listSchedules(id)) ?? [])
            await client.updateSchedule(id, { ...normalizeSchedule(schedule), enabled: false });
    const records = runs.map(({ instance, startedMs }) => ({
        ...instance,
        version: new Date(startedMs).toISOString(),
        goal: "Running" as const,
    }));
    return (nodes) => {
        const changes = replaceInstances(nodes, root, records);
        // Metronome would start a run again whose task has ended.
        for (const { path } of listRunNodes(nodes, root)) changes.set(path, undefined);
        // The API does not delete a job with such runs.
        for (const id of removed) changes.set(jobPath(root, id), undefined);
        for (const run of runs) {
            const job = nodes.get(jobPath(root, run.jobId));
            if (job === undefined) throw new UserError(`ZooKeeper does not have Metronome's job ${run.jobId}`);
            changes.set(runPath(root, run), encodeActiveRun(run, job));
        }
        return changes;
    };
}
