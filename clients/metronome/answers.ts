/** What Metronome reports about jobs and their runs. Its times all have the same form, so they compare as text. */
import * as z from "zod";
import { listOf, optionalText, parseAnswer } from "../answer";
import { withDefinition } from "../marathon/answers";

export const runSchema = z.object({
    id: z.string(),
    /** "INITIAL", "STARTING" or "ACTIVE". */
    status: z.string(),
    createdAt: z.string(),
    /** A task is listed only after its first status update (TaskState.scala). */
    tasks: listOf(z.object({ id: z.string(), status: z.string() })),
});

export type JobRun = z.infer<typeof runSchema>;

const finishedRunSchema = z.object({
    id: z.string(),
    createdAt: z.string(),
    finishedAt: z.string(),
    /** Their ids. @default - unknown */
    tasks: z.array(z.string()).optional(),
});

export type FinishedRun = z.infer<typeof finishedRunSchema> & { readonly hasFailed: boolean };

const historySchema = z.object({
    lastSuccessAt: optionalText,
    lastFailureAt: optionalText,
    successfulFinishedRuns: listOf(finishedRunSchema),
    failedFinishedRuns: listOf(finishedRunSchema),
});

/** Schedules, runs and history are there only if the request embeds them. */
export const jobSchema = withDefinition(
    z
        .object({
            id: z.string(),
            run: z.object({ mem: z.number() }),
            schedules: listOf(
                z.object({
                    id: z.string(),
                    cron: z.string(),
                    timezone: optionalText,
                    enabled: z.boolean().default(true),
                    concurrencyPolicy: optionalText,
                    nextRunAt: optionalText,
                }),
            ),
            activeRuns: listOf(runSchema),
            history: historySchema.optional(),
            historySummary: historySchema.optional(),
        })
        .transform(({ id, run, schedules, activeRuns, historySummary, history = historySummary }) => ({
            id,
            memMiB: run.mem,
            schedules,
            activeRuns,
            lastSuccessAt: history?.lastSuccessAt,
            /** Undefined unless the last run has failed. */
            failedAt:
                (history?.lastFailureAt ?? "") > (history?.lastSuccessAt ?? "") ? history?.lastFailureAt : undefined,
            /** The latest first. */
            finishedRuns: [
                ...(history?.successfulFinishedRuns ?? []).map((one): FinishedRun => ({ ...one, hasFailed: false })),
                ...(history?.failedFinishedRuns ?? []).map((one): FinishedRun => ({ ...one, hasFailed: true })),
            ].sort((a, b) => b.finishedAt.localeCompare(a.finishedAt)),
        })),
);

export type LiveJob = z.infer<typeof jobSchema>;

export const parseJob = (job: unknown): LiveJob => parseAnswer(jobSchema, job, "Metronome's status of a job");

export const jobsSchema = z.array(jobSchema);
