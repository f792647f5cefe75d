/** Metrics of Metronome's jobs. Metronome keeps no record of a run that it has left out, so the exporter remembers what was due. */
import * as z from "zod";
import { parseAnswer } from "../../clients/answer";
import { jobsSchema, type LiveJob } from "../../clients/metronome/answers";
import { tryReadJson, writeText } from "../service/files";
import { logLine, messageOf } from "../service/process";
import type { Sample } from "./metrics";

export const JOBS_PATH = "/v1/jobs?embed=schedules&embed=activeRuns&embed=history";

/** Metronome rounds its wait down (JobSpecSchedulerActor.scala), and its timer does not follow the clock's corrections. */
const EARLY_MS = 30_000;

const findLastStartMs = ({ activeRuns, finishedRuns }: LiveJob): number =>
    Math.max(0, ...[...activeRuns, ...finishedRuns].map(({ createdAt }) => Date.parse(createdAt)));

const dueTimesSchema = z.record(z.string(), z.number());
type DueTimes = z.infer<typeof dueTimesSchema>;

export class JobWatch {
    /** By job and schedule, the first announced time that no run has followed yet, in milliseconds since 1970. */
    private dueTimes: DueTimes;

    /** @param file keeps the times across restarts, e.g. through a power cut of the site. @default - they are in memory */
    public constructor(private readonly file?: string) {
        this.dueTimes = dueTimesSchema.safeParse(file && tryReadJson(file)).data ?? {};
    }

    /** @param answer to {@link JOBS_PATH} */
    public listSamples(answer: unknown, nowMs: number): Sample[] {
        const dueTimes: DueTimes = {};
        const samples = parseAnswer(jobsSchema, answer, "Metronome's jobs").flatMap((job): Sample[] => {
            const { id, failedAt } = job;
            const schedule = job.schedules.find(({ enabled }) => enabled);
            const failed = {
                name: "metronome_job_failed",
                value: Number(failedAt !== undefined),
                labels: { id, scheduled: String(schedule !== undefined) },
            };
            if (schedule?.nextRunAt === undefined) return [failed];
            const key = [id, schedule.cron, schedule.timezone].join(" ");
            const known = this.dueTimes[key];
            const isOpen = known !== undefined && findLastStartMs(job) < known - EARLY_MS;
            const dueMs = isOpen ? known : Date.parse(schedule.nextRunAt);
            dueTimes[key] = dueMs;
            return [
                failed,
                {
                    name: "metronome_job_overdue_seconds",
                    value: Math.max(0, Math.floor((nowMs - dueMs) / 1000)),
                    labels: { id },
                },
            ];
        });
        this.save(dueTimes);
        return samples;
    }

    private save(dueTimes: DueTimes): void {
        const text = JSON.stringify(dueTimes);
        if (text === JSON.stringify(this.dueTimes)) return;
        this.dueTimes = dueTimes;
        try {
            if (this.file !== undefined) writeText(this.file, text);
        } catch (error) {
            // A full disk must not make Metronome look down.
            logLine(`the times of due runs are not saved: ${messageOf(error)}`);
        }
    }
}
