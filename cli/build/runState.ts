/** The state of a run, from the answers of its launcher and the store. Pure. */
import { type ActiveRun, isUnreachable } from "../../workloads/builds/program/launcher/launcher";
import { formatPackageCounts, type RunRecord } from "../../workloads/builds/program/runs";

export interface Observation {
    /** The launcher's id of the run. */
    readonly runId: string;
    readonly buildName: string;
    /** The launcher's answer; undefined when the run has ended. */
    readonly run: ActiveRun | undefined;
    /** Runs in the store; undefined when it does not answer. */
    readonly records: readonly RunRecord[] | undefined;
    /** Names of the runs that the store had before this one started. */
    readonly previousRuns: ReadonlySet<string>;
}

export type RunState =
    | { readonly kind: "running"; readonly text: string }
    /** The host of its task was lost before the build began. */
    | { readonly kind: "unreachable" }
    /** It has ended, but the store has no record of it. */
    | { readonly kind: "unrecorded" }
    | { readonly kind: "ended"; readonly record: RunRecord };

/**
 * The store's record of the run. The name of its Mesos task contains the run's id; without a task name, it is the first record
 * since the start.
 */
export function findRecord({ runId, buildName, records = [], previousRuns }: Observation): RunRecord | undefined {
    const candidates = records.filter(({ build, run }) => build === buildName && !previousRuns.has(run));
    return (
        candidates.find(({ task }) => task?.includes(runId)) ??
        candidates.filter(({ task }) => task === undefined).sort((a, b) => a.startedAt - b.startedAt)[0]
    );
}

export function runStateOf(observation: Observation): RunState {
    const { run, records } = observation;
    const record = findRecord(observation);
    if (record !== undefined)
        return record.state === "running"
            ? { kind: "running", text: `${record.stage} on ${record.host}` }
            : { kind: "ended", record };
    if (run !== undefined && isUnreachable(run)) return { kind: "unreachable" };
    if (records === undefined) return { kind: "running", text: "the store does not answer" };
    if (run === undefined) return { kind: "unrecorded" };
    return { kind: "running", text: (run.tasks ?? []).length === 0 ? "waiting for a builder" : "starting" };
}

/** @param page URL of the store */
export function formatResult(record: RunRecord, page: string): string {
    const { state, message, packages, run, host, startedAt, endedAt } = record;
    const summary: string[] = [state];
    if (endedAt !== undefined) summary.push(`${Math.round((endedAt - startedAt) / 1000)} s on ${host}`);
    if (packages.length > 0) summary.push(formatPackageCounts(record, "packages"));
    const lines = [summary.join(", "), message, new URL(`results/${run}/`, page).href];
    return lines.filter((line) => line !== "").join("\n");
}
