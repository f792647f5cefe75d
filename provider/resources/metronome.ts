/** Metronome's jobs and schedules. They are separate resources, because a job may have no schedule, and schedules change more often. */
import { appendFileSync, mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { changedFields } from "../../definitions/compare";
import type { Endpoint } from "../../clients/http/group";
import type { JobRun } from "../../clients/metronome/answers";
import type { MetronomeClient } from "../../clients/metronome/client";
import {
    checkJob,
    checkJobs,
    checkSchedule,
    type Finding,
    normalizeJob,
    scheduleToSend,
    normalizeSchedule,
    runsAsDeclared,
} from "../../definitions/metronome";
import { type DependentJobs, describeMissedRuns } from "../../definitions/metronome/dependents";
import { checkJobVersion, fitsEveryVersion } from "../../definitions/metronome/versions";
import { endWaitIfCancelled } from "../../common/cancellation";
import { formatCommand } from "../../common/commandText";
import { UserError } from "../../common/errors";
import { formatIssues } from "../../common/issue";
import { type JsonObject, asObject, objectsIn, formatValue, UNKNOWN } from "../../common/json";
import { pollUntil } from "../../common/poll";
import { readRunContext, wasInterrupted } from "../../common/runContext";
import type { Properties } from "../wire";
import { parseServer, SERVER_PROPERTIES } from "./marathonServer";
import type { MetronomePreview } from "./metronomePreview";
import { describeOtherDefinition } from "./occupiedIds";
import {
    type CheckResult,
    checkThat,
    type Context,
    diffProperties,
    refuseFindings,
    type ResourceType,
    warnOfFindings,
} from "./resource";

export interface MetronomeDependencies {
    /** The same client for the same server. Without inputs, the server of the plugin's configuration. */
    connectMetronome(server: Endpoint | undefined): MetronomeClient;
    previewMetronome(server: Endpoint | undefined): MetronomePreview;
    /** Longest wait for runs to end before their job is deleted, milliseconds. */
    readonly runTimeoutMs: number;
}

const PAUSE_MS = 2000;
const INFO_TIMEOUT_MS = 5000;

const definitionOf = (properties: Properties): JsonObject => asObject(properties["definition"]);

const openClient = (dependencies: MetronomeDependencies, properties: Properties): MetronomeClient =>
    dependencies.connectMetronome(parseServer(properties["server"]));

const openPreview = (dependencies: MetronomeDependencies, properties: Properties): MetronomePreview =>
    dependencies.previewMetronome(parseServer(properties["server"]));

/** Fails on what the server would refuse, and logs the warnings. */
function reportFindings(
    findings: readonly Finding[],
    subject: string,
    inputs: Properties,
    context: Context,
): CheckResult {
    const failures = refuseFindings(findings, subject);
    if (failures.length > 0) return { failures };
    warnOfFindings(findings, subject, context);
    return { failures, inputs };
}

/** A cycle must never reach the server: it would accept no further change of the job. */
async function refuseCycles(client: MetronomeClient, job: JsonObject): Promise<void> {
    const wanted = normalizeJob(job);
    const { dependencies } = wanted;
    if (!Array.isArray(dependencies) || dependencies.length === 0) return;
    const others = (await client.listJobs()).map(normalizeJob).filter(({ id }) => id !== wanted.id);
    const findings = checkJobs([...others, wanted]).filter(
        ({ path, message }) => path.startsWith(`/${wanted.id}/`) || message.split(/[ :]/).includes(wanted.id),
    );
    if (findings.length > 0)
        throw new UserError(`refused; nothing was sent\n${formatIssues(findings, "error", `job ${wanted.id}`)}`);
}

/** In a preview, the server may not exist or be known yet. */
async function refuseMissingFeatures(dependencies: MetronomeDependencies, properties: Properties): Promise<void> {
    const job = definitionOf(properties);
    if (fitsEveryVersion(job)) return;
    const readInfo = async (): Promise<JsonObject> => openClient(dependencies, properties).tryGetInfo(INFO_TIMEOUT_MS);
    const findings = checkJobVersion(job, await readInfo().catch(() => ({})));
    if (findings.length > 0)
        throw new UserError(
            `refused; nothing was sent\n${formatIssues(findings, "error", `job ${formatValue(job["id"])}`)}`,
        );
}

/** The status of the tasks matters: a run whose host is out of reach (TASK_UNREACHABLE) may never end. */
const describeRuns = (runs: readonly JobRun[]): string =>
    runs
        .map(({ id, status, tasks }) => `${id} (${[status, ...tasks.map((task) => task.status)].join(", ")})`)
        .join("; ");

/** @param dependents after an update */
function requestRestart(client: MetronomeClient, dependents: DependentJobs | undefined, context: Context): void {
    const warning = describeMissedRuns("this change", dependents);
    if (warning === undefined) return;
    context.log("warning", warning, { kind: "missedRun" });
    const { restartFile } = readRunContext();
    if (restartFile === undefined) return;
    mkdirSync(dirname(restartFile), { recursive: true, mode: 0o700 });
    appendFileSync(restartFile, `${client.address}\n`);
}

function logTakeOver(subject: string, context: Context): void {
    const text = "is taken over unchanged";
    context.log("info", `${subject} ${text}`, { kind: "workEffect", restartedTasks: 0, text });
}

const isKnown = (definition: JsonObject): boolean => !JSON.stringify(definition).includes(UNKNOWN);

export function metronomeJobType(dependencies: MetronomeDependencies): ResourceType {
    return {
        check(properties, _previous, context) {
            const job = definitionOf(properties);
            const normal = normalizeJob(job);
            if (objectsIn(job["schedules"]).length > 0)
                context.log(
                    "warning",
                    `job ${normal.id}: \`schedules\` has no effect here\n  fix: declare a MetronomeSchedule for the job`,
                );
            return reportFindings(checkJob(job), `job ${normal.id}`, { ...properties, definition: normal }, context);
        },

        diff(before, after) {
            const { changes } = diffProperties(before, after, SERVER_PROPERTIES);
            const isRenamed = definitionOf(before)["id"] !== definitionOf(after)["id"];
            return { changes, replaces: isRenamed ? [["definition", "id"]] : [] };
        },

        async create(properties, preview, context) {
            const job = definitionOf(properties);
            const id = formatValue(job["id"]);
            const state = { id, outputs: { jobId: id } };
            await refuseMissingFeatures(dependencies, properties);
            if (preview) {
                const previewed = openPreview(dependencies, properties);
                const running = await previewed.findJob(id);
                const fields = running ? changedFields(normalizeJob(running), job) : [];
                if (fields.length > 0 && isKnown(job) && !wasInterrupted(context.urn))
                    throw new UserError(describeOtherDefinition(`job ${id}`, fields));
                if (running && fields.length === 0) logTakeOver(`job ${id}`, context);
                else await previewed.createJob(job, context);
                return state;
            }
            const client = openClient(dependencies, properties);
            const present = await client.getJob(id);
            if (present === undefined) {
                await refuseCycles(client, job);
                await client.createJob(job);
            } else if (wasInterrupted(context.urn)) {
                requestRestart(client, await client.updateJob(job), context);
            } else {
                const fields = changedFields(normalizeJob(present), job);
                if (fields.length > 0) throw new UserError(describeOtherDefinition(`job ${id}`, fields));
            }
            return state;
        },

        async update(id, before, properties, preview, context) {
            const job = definitionOf(properties);
            await refuseMissingFeatures(dependencies, properties);
            if (preview) {
                const fields = changedFields(definitionOf(before), job);
                context.log(
                    "info",
                    `job ${id}: the next run uses the new ${fields.join(", ")}; an active run continues unchanged`,
                );
                await openPreview(dependencies, properties).updateJob(job, context);
            } else {
                const client = openClient(dependencies, properties);
                await refuseCycles(client, job);
                requestRestart(client, await client.updateJob(job), context);
            }
            return { id, outputs: { jobId: id } };
        },

        async read(id, properties) {
            const job = await openClient(dependencies, properties).getJob(id);
            if (job === undefined) return undefined;
            return { id, outputs: { jobId: id }, inputs: { ...properties, definition: normalizeJob(job) } };
        },

        async delete(id, properties, _outputs, context) {
            const client = openClient(dependencies, properties);
            let runs = "";
            const tryDelete = async (): Promise<boolean> => {
                if (await client.deleteJob(id, (dependents) => requestRestart(client, dependents, context)))
                    return true;
                const reported = runs;
                runs = describeRuns(await client.listRuns(id));
                if (runs !== reported) context.log("info", `job ${id}: waits for its runs to end: ${runs}`);
                endWaitIfCancelled(`job ${id} is still running, and was not deleted`);
                return false;
            };
            if (!(await pollUntil(dependencies.runTimeoutMs / 1000, tryDelete, Boolean, { pauseMs: PAUSE_MS })))
                throw new UserError(
                    `job ${id} is still running, and deleting a job never stops a run: ${runs}\n  fix: run up again when it has ended, or stop it: pulumi-mesos run ${id} --cancel`,
                );
        },
    };
}

/** Id of a schedule: `JOB/SCHEDULE`. */
function parseScheduleId(id: string): { jobId: string; scheduleId: string } {
    const [jobId = "", scheduleId = ""] = id.split("/");
    return { jobId, scheduleId };
}

async function findSchedule(client: MetronomeClient, id: string): Promise<JsonObject | undefined> {
    const { jobId, scheduleId } = parseScheduleId(id);
    return (await client.listSchedules(jobId))?.find((schedule) => schedule["id"] === scheduleId);
}

const isSameSchedule = (live: JsonObject, declared: JsonObject): boolean =>
    live["id"] === declared["id"] && changedFields(scheduleToSend(live), declared).length === 0;

export function metronomeScheduleType(dependencies: MetronomeDependencies): ResourceType {
    return {
        check(properties, _previous, context) {
            const schedule = definitionOf(properties);
            const normal = scheduleToSend(schedule);
            const { jobId } = properties;
            if (typeof jobId !== "string" || jobId === "")
                return { failures: checkThat(false, "jobId", "must be the id of a job") };
            const subject = `schedule ${normal.id} of job ${jobId}`;
            return reportFindings(checkSchedule(schedule), subject, { ...properties, definition: normal }, context);
        },

        diff(before, after) {
            const [oldCron, newCron] = [before, after].map((properties) =>
                formatValue(definitionOf(properties)["cron"]),
            );
            const changes = diffProperties(before, after, SERVER_PROPERTIES).changes.filter(
                ({ path }) => path.join(".") !== "definition.cron" || !runsAsDeclared(oldCron ?? "", newCron ?? ""),
            );
            const isReplaced = changes.some(({ path }) => path[0] === "jobId" || path.join(".") === "definition.id");
            if (!isReplaced) return { changes };
            // A job has at most one schedule, so the old one must go first.
            return { changes, replaces: changes.map(({ path }) => path), deleteBeforeReplace: true };
        },

        async create(properties, preview, context) {
            const schedule = definitionOf(properties);
            const [jobId, scheduleId] = [formatValue(properties["jobId"]), formatValue(schedule["id"])];
            const state = { id: `${jobId}/${scheduleId}`, outputs: { scheduleId } };
            if (preview) {
                const previewed = openPreview(dependencies, properties);
                const [running] = objectsIn((await previewed.findJob(jobId))?.["schedules"]);
                // One with another id may be about to be replaced.
                if (running?.["id"] === scheduleId && isKnown(schedule) && !isSameSchedule(running, schedule))
                    throw new UserError(
                        describeOtherDefinition(
                            `the schedule of job ${jobId}`,
                            changedFields(scheduleToSend(running), schedule),
                        ),
                    );
                if (
                    running &&
                    isSameSchedule(running, schedule) &&
                    runsAsDeclared(formatValue(running["cron"]), formatValue(schedule["cron"]))
                )
                    logTakeOver(`the schedule of job ${jobId}`, context);
                else await previewed.noteUpdate(jobId, context);
                return state;
            }
            const client = openClient(dependencies, properties);
            const schedules = await client.listSchedules(jobId);
            if (schedules === undefined) throw new UserError(`job ${jobId} does not exist: it cannot be scheduled`);
            const [present] = schedules;
            if (present === undefined) {
                requestRestart(client, await client.createSchedule(jobId, schedule), context);
            } else if (!isSameSchedule(present, schedule)) {
                const presentId = formatValue(present["id"]);
                throw new UserError(
                    `job ${jobId} has the schedule ${presentId} already, and a job has only one; nothing was changed\n  fix: import it first: ${formatCommand("import")} mesos:index:MetronomeSchedule ${context.name} ${jobId}/${presentId}, or delete it`,
                );
            } else if (!runsAsDeclared(formatValue(present["cron"]), formatValue(schedule["cron"]))) {
                requestRestart(client, await client.updateSchedule(jobId, schedule), context);
            }
            return state;
        },

        async update(id, _before, properties, preview, context) {
            const schedule = definitionOf(properties);
            if (preview) {
                await openPreview(dependencies, properties).noteUpdate(parseScheduleId(id).jobId, context);
            } else {
                const client = openClient(dependencies, properties);
                if ((await findSchedule(client, id)) === undefined)
                    throw new UserError(
                        `the schedule ${id} no longer exists\n  fix: ${formatCommand("refresh")}, then up creates it again`,
                    );
                requestRestart(client, await client.updateSchedule(parseScheduleId(id).jobId, schedule), context);
            }
            return { id, outputs: { scheduleId: formatValue(schedule["id"]) } };
        },

        async read(id, properties) {
            const { jobId, scheduleId } = parseScheduleId(id);
            const schedule = await findSchedule(openClient(dependencies, properties), id);
            if (schedule === undefined) return undefined;
            const inputs = { ...properties, jobId, definition: normalizeSchedule(schedule) };
            return { id, outputs: { scheduleId }, inputs };
        },

        async delete(id, properties, _outputs, context) {
            const { jobId, scheduleId } = parseScheduleId(id);
            const client = openClient(dependencies, properties);
            if ((await findSchedule(client, id)) !== undefined)
                requestRestart(client, await client.deleteSchedule(jobId, scheduleId), context);
        },
    };
}
