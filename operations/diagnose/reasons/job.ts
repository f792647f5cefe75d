/** Explains why a job of Metronome does not run, or why its last run failed. */
import { demandOfJob } from "../../../definitions/marathon";
import type { MesosState } from "../../../clients/mesos/state";
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import { formatCount } from "../../../common/wording";
import { formatMoment } from "../../observe/amounts";
import type { LostRuns } from "../../observe/work/losses";
import { adviseCancel, explainLostRuns, isOverdue } from "../../observe/work/states";
import { type Answer, makeAnswer, type Reason } from "../answer";
import { stateOfTask } from "./app";
import { explainWaiting } from "./placement";
import { explainEnd, type TaskEnd } from "./taskEnd";

export interface JobFacts {
    /** With its schedules, active runs and history. */
    readonly job: JsonObject;
    /** Metronome's own role. */
    readonly role: string;
    /** How tasks ended, by their ids. Masters forget them after some time, Metronome does not know them. */
    readonly ends: ReadonlyMap<string, TaskEnd>;
    /** @default - no master leads */
    readonly lostRuns?: LostRuns | undefined;
    /** Fields in which the stack file differs from Metronome. */
    readonly differences: readonly string[];
}

/** Metronome's times all have the same form, so they compare as text. */
const latest = (runs: readonly JsonObject[]): JsonObject | undefined =>
    [...runs].sort((a, b) => asString(b["finishedAt"]).localeCompare(asString(a["finishedAt"])))[0];

/** The last run, if it failed. */
function findFailedRun(job: JsonObject): JsonObject | undefined {
    const history = asObject(job["history"]);
    const failed = latest(objectsIn(history["failedFinishedRuns"]));
    return asString(failed?.["finishedAt"]) > asString(history["lastSuccessAt"]) ? failed : undefined;
}

const taskIdsOf = ({ tasks }: JsonObject = {}): string[] => (Array.isArray(tasks) ? tasks.map(String) : []);

/** The last task of the last run, if that has failed. */
export const findFailedTask = ({ job, ends }: Pick<JobFacts, "job" | "ends">): TaskEnd | undefined =>
    taskIdsOf(findFailedRun(job))
        .flatMap((task) => ends.get(task) ?? [])
        .at(-1);

/** Also says what would keep the next run from starting. */
function explainUnstartedRun(
    run: JsonObject,
    { job, role }: JobFacts,
    mesos: MesosState | undefined,
    nowMs: number,
): Reason[] {
    const [created, ended] = [run["createdAt"], run["finishedAt"]].map((time) => formatMoment(asString(time)));
    const next = { demand: demandOfJob(job, role), count: 1, subject: "The next run would wait", placedOn: [] };
    const isActive = objectsIn(job["activeRuns"]).length > 0;
    const unstarted = {
        code: "failure",
        text: `The last run never started, so it has no output. It waited for an agent from ${created} until ${ended}.`,
        fix: "if other work held the room, let that work give way; see docs/sharing.md",
    };
    return [unstarted, ...(isActive ? [] : explainWaiting(next, mesos, nowMs).filter(({ code }) => code !== "offers"))];
}

function explainFailedRun(facts: JobFacts, mesos: MesosState | undefined, nowMs: number): Reason[] {
    const { job, ends } = facts;
    const run = findFailedRun(job);
    if (run === undefined) return [];
    if ("tasks" in run && taskIdsOf(run).length === 0) return explainUnstartedRun(run, facts, mesos, nowMs);
    const end = findFailedTask({ job, ends });
    if (end !== undefined)
        return [explainEnd("The last run", end, asNumber(asObject(job["run"])["mem"]), asString(job["id"]))];
    return [
        {
            code: "failure",
            text: `The last run failed at ${formatMoment(asString(run["finishedAt"]))}.`,
            evidence: taskIdsOf(run).map((task) => `task ${task}; the masters no longer know how it ended`),
            fix: `\`pulumi-mesos logs ${asString(job["id"])} --stderr\` shows its output, if its agent still has it`,
        },
    ];
}

function explainActiveRun(run: JsonObject, facts: JobFacts, mesos: MesosState | undefined, nowMs: number): Reason[] {
    const { job, role, lostRuns } = facts;
    const id = asString(run["id"]);
    if (lostRuns?.has(id) === true) return [];
    const states = objectsIn(run["tasks"]).map(({ status }) => stateOfTask(status));
    if (states.includes("running")) return [];
    const since = formatMoment(asString(run["createdAt"]));
    if (states.includes("starting"))
        return [
            {
                code: "starting",
                text: `The run of ${since} is starting.`,
                fix: "wait: the agent fetches files and the image",
            },
        ];
    if (states.includes("unreachable"))
        return [
            {
                code: "unreachable",
                text: `The agent of the run of ${since} does not answer.`,
                fix: adviseCancel(job, id),
            },
        ];
    const reasons = explainWaiting(
        { demand: demandOfJob(job, role), count: 1, noun: "run", placedOn: [] },
        mesos,
        nowMs,
    );
    // Metronome does not notice when a task that it has sent to a dead agent never arrives.
    if (isOverdue(run, nowMs) && reasons.every(({ code }) => code === "offers"))
        return [
            {
                code: "unreachable",
                text: `The run of ${since} has not started, although agents have room. It was probably sent to one that was down.`,
                fix: adviseCancel(job, id),
            },
        ];
    return reasons.map((reason, index) =>
        index === 0 ? { ...reason, evidence: [`run created at ${since}`, ...(reason.evidence ?? [])] } : reason,
    );
}

function describeSchedule({ id, enabled, nextRunAt, concurrencyPolicy }: JsonObject, isActive: boolean): string {
    const name = `its schedule ${asString(id)}`;
    if (enabled === false) return `${name} is disabled, so it runs only when it is started`;
    const next = `${name} starts it next at ${formatMoment(asString(nextRunAt))}`;
    return isActive && concurrencyPolicy === "FORBID" ? `${next}, if the active run has ended by then` : next;
}

function summarize(job: JsonObject, runs: readonly JsonObject[]): string {
    const success = asString(asObject(job["history"])["lastSuccessAt"]);
    const schedules = objectsIn(job["schedules"]);
    const parts = [
        runs.length > 0 ? `has ${formatCount(runs.length, "active run")}` : "has no active run",
        ...(success === "" ? [] : [`last succeeded at ${formatMoment(success)}`]),
        ...schedules.map((schedule) => describeSchedule(schedule, runs.length > 0)),
        ...(schedules.length === 0 ? ["without a schedule, it runs only when it is started"] : []),
    ];
    return `Job ${asString(job["id"])} ${parts.join("; ")}.`;
}

/** @param nowMs milliseconds since 1970 */
export function explainJob(facts: JobFacts, mesos: MesosState | undefined, nowMs: number): Answer {
    const { job, differences } = facts;
    const runs = objectsIn(job["activeRuns"]);
    const reasons = [
        ...explainLostRuns(job, facts.lostRuns ?? new Map()).map((cause) => ({ code: "unreachable", ...cause })),
        ...runs.flatMap((run) => explainActiveRun(run, facts, mesos, nowMs)),
        ...explainFailedRun(facts, mesos, nowMs),
        ...(differences.length === 0
            ? []
            : [
                  {
                      code: "definition",
                      text: `Metronome has other values than the stack file: ${differences.join(", ")}.`,
                      fix: "`preview` shows the difference, and `up` applies it",
                  },
              ]),
    ];
    return makeAnswer({ kind: "job", name: asString(job["id"]), summary: summarize(job, runs), reasons });
}
