/**
 * A fault of Metronome 0.6 (`currentSpec` in JobSpecDependencyActor.scala): whichever job was updated last, it is started in place of
 * every job whose dependencies finish next. The watcher of that job then fails, and restarts with the definition that it first had.
 * Any change of a schedule is an update of its job; creating or deleting a job is not.
 */
import { formatValue, type JsonObject } from "../../common/json";
import { parseJob } from "./parsed";

/** Jobs with dependencies, after an update of any job. */
export interface DependentJobs {
    /** Is started when its dependencies finish, as it should be. */
    readonly started: string;
    /** The server starts the other one in their place, once. */
    readonly replaced: readonly string[];
}

export const dependenciesOf = (job: JsonObject): string[] =>
    (parseJob(job).dependencies ?? []).map(({ id = "" }) => id);

/**
 * Only one job can be updated last. It is one that needs none of the other dependent jobs, so that they at least run in order.
 * @returns undefined if no job has dependencies
 */
export function findDependentJobs(jobs: readonly JsonObject[]): DependentJobs | undefined {
    const parents = new Map(jobs.map((job) => [formatValue(job["id"]), dependenciesOf(job)]));
    const isDependent = (id: string): boolean => (parents.get(id) ?? []).length > 0;
    const ids = [...parents.keys()].filter(isDependent).sort();
    const started = ids.find((id) => parents.get(id)?.some(isDependent) === false);
    return started === undefined ? undefined : { started, replaced: ids.filter((id) => id !== started) };
}

/**
 * @param cause for example "this change"
 * @returns a warning; undefined if no job misses a run
 */
export function describeMissedRuns(cause: string, dependents: DependentJobs | undefined): string | undefined {
    if (dependents === undefined || dependents.replaced.length === 0) return undefined;
    const { started, replaced } = dependents;
    const names = replaced.join(", ");
    return [
        `after ${cause}, ${names} will miss a run unless Metronome's leader restarts: without a restart, Metronome would start ${started} instead`,
        "  pulumi-mesos restarts the site's own Metronome at the end of the deployment; active runs continue",
        "  with plain Pulumi or `metronome.existing`, restart it yourself",
    ].join("\n");
}
