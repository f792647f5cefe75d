/** The store, its builds and checks, and the deliveries, as the work that `status` lists. */
import type { WorkSubject } from "../../programs/pages/settings";
import type { WorkloadsPlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import type { ReportedWork } from "../../site/workloads/work";
import { buildJobId, buildName } from "./plan/definitions";
import { isLaunchedByStore } from "./plan/launcher";
import { checkBuildName, checkJobId } from "./plan/pullChecks";
import { buildReaders } from "./readers";

const report = (subject: WorkSubject & { readonly kind: keyof typeof buildReaders }): ReportedWork => ({
    ...subject,
    alias: subject.facts?.["job"] as string | undefined,
    describe: (status) => buildReaders[subject.kind].describe(status, subject),
});

export function reportBuilds(site: SiteConfig, plan: WorkloadsPlan): ReportedWork[] {
    const { builds: config } = site.workloads;
    if (config === undefined || plan.builds === undefined) return [];
    const store = { host: config.store.host, url: plan.builds.url };
    // Metronome's jobs are listed as jobs.
    const ifOwn = (job: string): { job?: string } => (isLaunchedByStore(site) ? { job } : {});
    const releases = Object.entries(config.releases).flatMap(([release, { builders, qa }]) =>
        builders.map((builder) =>
            report({
                ...store,
                kind: "build",
                name: buildName(release, builder),
                facts: { hasQa: qa !== undefined, ...ifOwn(buildJobId(release, builder)) },
            }),
        ),
    );
    const checks = Object.entries(config.checks).flatMap(([check, { builders }]) =>
        builders.map((builder) =>
            report({
                ...store,
                kind: "check",
                name: buildName(check, builder),
                facts: { build: checkBuildName(check, builder), ...ifOwn(checkJobId(check, builder)) },
            }),
        ),
    );
    const deliveries = Object.entries(plan.deliveries?.urls ?? {}).map(([name, url]) =>
        report({ kind: "delivery", name, host: config.deliveries?.[name]?.host ?? "", url }),
    );
    return [report({ ...store, kind: "store", name: "builds" }), ...releases, ...checks, ...deliveries];
}
