/** Decides which jobs and runs Metronome has when it registers again. */
import { changedFields } from "../../../definitions/compare";
import { normalizeSchedule } from "../../../definitions/metronome";
import { type ActiveRun, listJobNodes, listRunNodes, runOfTask } from "../../../clients/metronome/storage";
import { asObject } from "../../../common/json";
import type { JobItem } from "../../../site/plan/workItems";
import { findJobDifferences, listJobs } from "../../../stack/declaredWork";
import { type Difference, type Evidence, findOrigin, resourcesOf } from "./evidence";
import type { IdentifiedFramework } from "./frameworks";
import { findInstances, type FoundInstance } from "./instances";

export interface JobsPlan {
    /** Jobs that get this definition and schedule. Secrets may be marks. */
    readonly wanted: readonly JobItem[];
    /** Ids of jobs whose schedule is disabled. */
    readonly paused: readonly string[];
    readonly removed: readonly string[];
    /** All runs that continue. */
    readonly runs: readonly (ActiveRun & { readonly instance: FoundInstance })[];
    readonly differences: readonly Difference[];
}

const JOB = "MetronomeJob";

/** Metronome stores jobs in a binary form and without versions, so this compares with Pulumi's state in the backup. */
function hasChanged(job: JobItem, { former }: Evidence): boolean | undefined {
    const saved = resourcesOf(former.resources, JOB).find(({ id }) => id === job.name);
    if (saved === undefined || !former.isComplete) return undefined;
    const schedules = resourcesOf(former.resources, "MetronomeSchedule");
    const schedule = schedules.find(({ inputs }) => inputs?.["jobId"] === job.name)?.inputs?.["definition"];
    return (
        findJobDifferences(job, asObject(saved.inputs?.["definition"])).length > 0 ||
        changedFields(asObject(schedule), job.schedule === undefined ? {} : normalizeSchedule(job.schedule)).length > 0
    );
}

function describeDeclared(declared: readonly JobItem[], stored: readonly string[], evidence: Evidence): Difference[] {
    const describe = (history: string, jobs: readonly JobItem[]): Difference[] =>
        jobs.map(({ name }) => ({ text: `job ${name}: ${history} since the backup; it will run as declared` }));
    const known = declared.filter(({ name }) => stored.includes(name));
    const withResult = (result: boolean | undefined): JobItem[] =>
        known.filter((job) => hasChanged(job, evidence) === result);
    const added = declared.filter((job) => !known.includes(job));
    return [
        ...describe("new", added),
        ...describe("changed", withResult(true)),
        ...describe("may have changed", withResult(undefined)),
    ];
}

export function planJobs(metronome: Pick<IdentifiedFramework, "id" | "path">, evidence: Evidence): JobsPlan {
    const { nodes, agents, work, resources } = evidence;
    const stored = listJobNodes(nodes, metronome.path).map(({ jobId }) => jobId);
    if (evidence.isRehearsal === true) return { wanted: [], paused: [], removed: stored, runs: [], differences: [] };
    const deployed = new Map(resourcesOf(resources, JOB).map(({ id = "", inputs }) => [id, inputs?.["definition"]]));
    const wanted = [...listJobs(work)];
    const differences = describeDeclared(wanted, stored, evidence);
    const running = findInstances(agents.found, metronome.id).flatMap((instance) =>
        instance.tasks.flatMap(({ id: taskId, since }) => {
            const run = runOfTask(taskId);
            return run === undefined ? [] : [{ ...run, taskId, startedMs: Date.parse(since), instance }];
        }),
    );
    const plan = { wanted, paused: [] as string[], removed: [] as string[], differences };
    const isWanted = (id: string): boolean => wanted.some(({ name }) => name === id);
    const isBusy = (id: string): boolean => running.some(({ jobId }) => jobId === id);
    for (const id of stored.filter((name) => !isWanted(name))) {
        const origin = findOrigin(evidence, JOB, id);
        const note = (text: string): number => differences.push({ text: `job ${id}: ${text}` });
        if (deployed.has(id)) {
            plan.paused.push(id);
            note(
                "not in the repository; it does not start, and the final `up` removes it unless the program declares it",
            );
        } else if (origin === "others" || isBusy(id)) {
            note("not declared; it keeps its definition from the backup");
        } else if (origin === "stack") {
            plan.removed.push(id);
            note("removed since the backup; it stays removed");
        } else {
            plan.paused.push(id);
            note("not declared, so it may have been removed; its schedule is disabled");
        }
    }
    // A program's own job needs its definition now only if it runs. Otherwise the final `up` creates it.
    for (const [name, definition] of deployed)
        if (isBusy(name) && !isWanted(name) && !stored.includes(name))
            wanted.push({ name, definition: { ...asObject(definition), dependencies: [] }, after: [] });
    const runs = running.filter(({ jobId }) => isWanted(jobId) || stored.includes(jobId));
    return { ...plan, runs, differences: [...differences, ...describeRuns(running, runs, metronome.path, evidence)] };
}

function describeRuns(
    running: readonly ActiveRun[],
    kept: readonly ActiveRun[],
    path: string,
    { nodes }: Evidence,
): Difference[] {
    const before = listRunNodes(nodes, path);
    const started = running.filter(({ runId }) => !before.some((run) => run.runId === runId));
    const ended = before.filter(({ runId }) => !running.some((run) => run.runId === runId));
    return [
        ...started.map((run): Difference => {
            const { jobId, runId } = run;
            if (kept.includes(run))
                return { text: `job ${jobId}: run ${runId} started since the backup; it continues` };
            return {
                text: `job ${jobId}: neither in the backup nor in the repository; LOST: its active run ${runId}`,
                fix: "add its definition to the repository, or wait until the run has ended",
            };
        }),
        ...ended.map(({ jobId, runId }) => ({
            text: `job ${jobId}: run ${runId} was active at the time of the backup, but no agent reports it; it is not repeated`,
        })),
    ];
}
