/** Deletions that make other jobs miss a run. The plugin reports other changes, but it does not see deletions in a preview. */
import { dependenciesOf, describeMissedRuns, findDependentJobs } from "../../definitions/metronome/dependents";
import type { JobItem } from "../plan/workItems";
import { isFileWork, isProgramWork } from "./record";
import { SCHEDULES } from "./resources";
import { type ReadResources, recordedDefinition, recordedId } from "./state";

/** @returns a warning; undefined if no job misses a run */
export function describeJobDeletions(jobs: readonly JobItem[], readResources: ReadResources): string | undefined {
    const dependents = findDependentJobs(jobs.map(({ definition }) => definition));
    if (dependents === undefined || dependents.replaced.length === 0) return undefined;
    const declared = new Map(jobs.map((job) => [job.name, job]));
    const recorded = (readResources() ?? []).filter((one) => isFileWork(one) || isProgramWork(one));
    const schedules = SCHEDULES.list(recorded)
        .map(({ jobId }) => jobId)
        .filter((id) => declared.get(id)?.schedule === undefined);
    // Such a job is updated before it is deleted, or Metronome would go on starting it.
    const dependentJobs = recorded
        .filter((job) => job.type === "mesos:index:MetronomeJob" && dependenciesOf(recordedDefinition(job)).length > 0)
        .map(recordedId)
        .filter((id) => !declared.has(id));
    const deleted = [...dependentJobs.map((id) => `job ${id}`), ...schedules.map((id) => `the schedule of ${id}`)];
    return deleted.length === 0 ? undefined : describeMissedRuns(`the deletion of ${deleted.join(", ")}`, dependents);
}
