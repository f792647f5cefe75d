/** Alerts for Metronome's scheduled jobs. */
import type { Alert } from "./alerts";
import type { ServicesPlan } from "../../plan/services";

/** Metronome's timer waits at least a minute, so a run may start that late (JobSpecSchedulerActor.scala). */
const LATE_SEC = 120;

/** @param frontPage its address, if the site has one */
export function listJobAlerts(plan: ServicesPlan, frontPage: string | undefined): Alert[] {
    const server = plan.schedulers.find(({ kind }) => kind === "metronome")?.urls[0];
    if (server === undefined) return [];
    const id = "{{ $labels.id }}";
    const page =
        frontPage === undefined
            ? `${server}/v1/jobs/${id}?embed=history&embed=activeRuns`
            : `${frontPage}#work-job%20${id}`;
    const common = { severity: "warning", runbook: "work", page } as const;
    // Without `instance`, so that an alert stays the same when another server leads.
    return [
        {
            ...common,
            alert: "JobFailed",
            expr: 'max by (id) (metronome_job_failed{scheduled="true"}) == 1',
            summary: `the last run of the job ${id} has failed`,
        },
        {
            ...common,
            alert: "JobSkipped",
            expr: `max by (id) (metronome_job_overdue_seconds) > ${LATE_SEC}`,
            summary: `the job ${id} was due {{ $value | humanizeDuration }} ago, and has not started`,
        },
    ];
}
