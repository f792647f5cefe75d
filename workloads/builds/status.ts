/** The store, its builds and checks, and the deliveries, as the work that `status` lists. */
import type { WorkloadsPlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import type { ReportedWork } from "../../site/workloads/work";
import { buildJobId, buildName } from "./plan/definitions";
import { checkBuildName, checkJobId } from "./plan/pullChecks";
import { buildReaders } from "./readers";

const report = (
    subject: Omit<ReportedWork, "describe"> & { readonly kind: keyof typeof buildReaders },
): ReportedWork => ({
    ...subject,
    alias: subject.facts?.["job"] as string | undefined,
    describe: (status) => buildReaders[subject.kind].describe(status, subject),
});

export function reportBuilds(site: SiteConfig, plan: WorkloadsPlan): ReportedWork[] {
    const { builds: config } = site.workloads;
    if (config === undefined || plan.builds === undefined) return [];
    const store = { host: config.store.host, url: plan.builds.url };
    const releases = Object.entries(config.releases).flatMap(([release, { builders, qa }]) =>
        builders.map((builder) =>
            report({
                ...store,
                kind: "build",
                name: buildName(release, builder),
                runFix: `\`pulumi-mesos build ${buildName(release, builder)}\` starts the build; add --stop to stop its runs`,
                facts: { hasQa: qa !== undefined, job: buildJobId(release, builder) },
            }),
        ),
    );
    const checks = Object.entries(config.checks).flatMap(([check, { builders }]) =>
        builders.map((builder) =>
            report({
                ...store,
                kind: "check",
                name: buildName(check, builder),
                runFix: "push to the pull request to check it again, or close it to stop its check",
                facts: { build: checkBuildName(check, builder), job: checkJobId(check, builder) },
            }),
        ),
    );
    const deliveries = Object.entries(plan.deliveries?.urls ?? {}).map(([name, url]) =>
        report({ kind: "delivery", name, host: config.deliveries?.[name]?.host ?? "", url }),
    );
    return [report({ ...store, kind: "store", name: "builds" }), ...releases, ...checks, ...deliveries];
}
