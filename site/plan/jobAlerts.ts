/** Alerts for Metronome's scheduled jobs. */
import { matchAny } from "../../common/formats/prometheus";
import { listParts } from "../workloads/workload";
import type { Alert } from "./alerts";
import type { ServicesPlan } from "./services";

/** Metronome's timer waits at least a minute, so a run may start that late (JobSpecSchedulerActor.scala). */
const LATE_SEC = 120;

/** Without `instance`, so that an alert stays the same when another server leads. @param labels PromQL's matchers */
export const selectFailedJobs = (labels: string): string => `max by (id) (metronome_job_failed{${labels}}) == 1`;

export const selectSkippedJobs = (labels: string): string =>
    `max by (id) (metronome_job_overdue_seconds{${labels}}) > ${LATE_SEC}`;

/** @param frontPage its address, if the site has one */
export function listJobAlerts(plan: ServicesPlan, frontPage: string | undefined): Alert[] {
    const server = plan.schedulers.find(({ kind }) => kind === "metronome")?.urls[0];
    if (server === undefined) return [];
    const others = `id!~${matchAny(listParts(plan, "watchedJobs"))}`;
    const id = "{{ $labels.id }}";
    const page =
        frontPage === undefined
            ? `${server}/v1/jobs/${id}?embed=history&embed=activeRuns`
            : `${frontPage}#work-job%20${id}`;
    const common = { severity: "warning", runbook: "work", page } as const;
    return [
        {
            ...common,
            alert: "JobFailed",
            expr: selectFailedJobs(`scheduled="true",${others}`),
            summary: `the last run of the job ${id} has failed`,
        },
        {
            ...common,
            alert: "JobSkipped",
            expr: selectSkippedJobs(others),
            summary: `the job ${id} was due {{ $value | humanizeDuration }} ago, and has not started`,
        },
    ];
}
