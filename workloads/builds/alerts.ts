/** Alerts for builds that nobody has started by hand, and for negative verdicts on their runs. */
import { matchAny } from "../../common/formats/prometheus";
import type { Alert } from "../../site/plan/alerts";
import { selectFailedJobs, selectSkippedJobs } from "../../site/plan/jobAlerts";
import type { WorkloadsPlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { buildJobId, buildName } from "./plan/definitions";
import type { UnattendedBuild } from "./types";

export function planUnattendedBuilds({ workloads: { builds } }: SiteConfig): UnattendedBuild[] | undefined {
    if (builds === undefined) return undefined;
    return Object.entries(builds.releases)
        .filter(([, { schedule, follow }]) => schedule !== undefined || follow !== undefined)
        .flatMap(([release, { builders, schedule }]) =>
            builders.map((builder) => ({
                build: buildName(release, builder),
                job: buildJobId(release, builder),
                isScheduled: schedule !== undefined,
            })),
        );
}

const WARNING = { severity: "warning", runbook: "work" } as const;

/** Only Metronome knows of a run that found no builder in time, or never reached the store. */
function createSkippedAlert({ build, job, isScheduled }: UnattendedBuild, page: string): Alert {
    const unreported = `${selectFailedJobs(`id="${job}"`)} unless on () builds_failed_run{build="${build}"}`;
    return {
        ...WARNING,
        alert: "BuildSkipped",
        expr: isScheduled
            ? `${selectSkippedJobs(`id="${job}"`)} or (${unreported})`
            : `(${unreported}) and on () builds_tag_waiting{build="${build}"} == 1`,
        summary: `the build ${build} did not start when it was due, or ended without a result`,
        page,
        labels: { build },
    };
}

export function listBuildAlerts({ builds: store, unattendedBuilds = [], releaseChains = {} }: WorkloadsPlan): Alert[] {
    if (store === undefined) return [];
    const runPage = `${store.url}results/{{ $labels.run }}/`;
    const failed: Alert = {
        ...WARNING,
        alert: "BuildFailed",
        expr: `builds_failed_run{build=~${matchAny(unattendedBuilds.map(({ build }) => build))}} == 1`,
        summary: "the build {{ $labels.build }} has failed in run {{ $labels.run }}",
        page: runPage,
    };
    const negative: Alert = {
        ...WARNING,
        alert: "NegativeVerdict",
        expr: "builds_negative_verdict == 1",
        summary:
            "the validation {{ $labels.validation }} has not passed {{ $labels.version }} (run {{ $labels.run }}): {{ $labels.verdict }}",
        page: `{{ with $labels.report }}{{ . }}{{ else }}${runPage}{{ end }}`,
    };
    return [
        ...(unattendedBuilds.length === 0 ? [] : [failed]),
        ...unattendedBuilds.map((build) => createSkippedAlert(build, store.url)),
        ...(Object.keys(releaseChains).length === 0 ? [] : [negative]),
    ];
}
