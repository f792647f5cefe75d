/** Alerts for builds that nobody has started by hand, and for negative verdicts on their runs. */
import { matchAny } from "../../common/formats/prometheus";
import type { Alert } from "../../site/services/monitoring/alerts";
import type { WorkloadsPlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { buildName } from "./plan/definitions";
import type { UnattendedBuild } from "./types";

export function planUnattendedBuilds(site: SiteConfig): UnattendedBuild[] | undefined {
    const { builds } = site.workloads;
    if (builds === undefined) return undefined;
    return Object.entries(builds.releases)
        .filter(([, { schedule, follow }]) => schedule !== undefined || follow !== undefined)
        .flatMap(([release, { builders, schedule }]) =>
            builders.map((builder) => ({
                build: buildName(release, builder),
                isScheduled: schedule !== undefined,
            })),
        );
}

const WARNING = { severity: "warning", runbook: "work" } as const;

/** Only the launcher knows of a run that found no builder in time, or never reached the store. */
function createSkippedAlert({ build, isScheduled }: UnattendedBuild, page: string): Alert {
    const skipped = `builds_skipped{build="${build}"} == 1`;
    return {
        ...WARNING,
        alert: "BuildSkipped",
        expr: isScheduled ? skipped : `(${skipped}) and on () builds_tag_waiting{build="${build}"} == 1`,
        summary: `the build ${build} did not start when it was due, or ended without a result`,
        page,
        labels: { build },
    };
}

export function listBuildAlerts({
    builds: store,
    buildMetrics,
    deliveries,
    unattendedBuilds = [],
    releaseChains = {},
}: WorkloadsPlan): Alert[] {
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
    const stuck: Alert = {
        ...WARNING,
        alert: "BuildLauncherTrouble",
        expr: "builds_launcher_troubles > 0",
        summary: "the build store cannot launch builds, or cannot record them",
        page: store.url,
    };
    const differs: Alert = {
        ...WARNING,
        alert: "WrongRelease",
        // A withdrawal takes up to a minute to reach a delivery.
        expr: "builds_release_problems > 0 and builds_release_problems offset 1m > 0",
        summary: "users of {{ $labels.build }} do not get the intended release, or its verdict is in doubt",
        page: store.url,
    };
    const held: Alert = {
        ...WARNING,
        alert: "ReleaseChainBroken",
        expr: "builds_chain_held + builds_chain_troubles > 0",
        summary:
            "all releases are on hold, or the build store gets no answer from ZooKeeper, a delivery or a validation",
        page: store.url,
    };
    return [
        ...(buildMetrics?.launchesBuilds === true ? [stuck] : []),
        ...(deliveries === undefined ? [] : [differs]),
        held,
        ...(unattendedBuilds.length === 0 ? [] : [failed]),
        ...unattendedBuilds.map((build) => createSkippedAlert(build, store.url)),
        ...(Object.keys(releaseChains).length === 0 ? [] : [negative]),
    ];
}
