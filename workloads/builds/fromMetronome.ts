/**
 * A state of version 1.4 or older in which Metronome launches the builds. The engine deletes Metronome's jobs last, so both launch
 * builds for a while. `StoreLauncher.isSpare` keeps them from repeating each other's runs.
 */
import * as z from "zod";
import type { RecordedResource } from "../../clients/pulumiState";
import { type Issue, makeIssue } from "../../common/issue";
import { schedulerRole } from "../../site/plan/schedulers";
import { recordedDefinition } from "../../site/deployed/state";
import type { SiteConfig } from "../../site/schema";
import type { ChangedDefault, Upgrade } from "../../site/upgrade/changedDefault";
import { FRAMEWORK_NAME, launchesBuilds, principalOf, roleOf } from "./plan/launcher";
import { allowUser } from "./plan/users";

const jobSchema = z.object({ run: z.object({ user: z.string().min(1) }) });

const listBuildJobs = (resources: readonly RecordedResource[]): RecordedResource[] =>
    resources.filter(({ urn }) => urn.includes(":ReleaseBuilder$mesos:index:MetronomeJob::"));

/** The masters change first. Without these users, they would refuse the runs that Metronome starts until the store takes over. */
export const keepMetronomeUsers = (site: SiteConfig, resources: readonly RecordedResource[]): SiteConfig =>
    listBuildJobs(resources)
        .flatMap((job) => jobSchema.safeParse(recordedDefinition(job)).data?.run.user ?? [])
        .sort()
        .reduce((kept, user) => allowUser(kept, site.metronome?.principal, user), site);

export function describeMove(site: SiteConfig, resources: readonly RecordedResource[]): Issue[] {
    const { builds } = site.workloads;
    if (builds === undefined || !launchesBuilds(site) || listBuildJobs(resources).length === 0) return [];
    const message = `the store takes over the builds from Metronome, in the role ${roleOf(site, builds)}; Metronome finishes its current runs`;
    const fix = "run up once more afterwards: until then, Metronome may still start tasks as the users of builds";
    return [makeIssue("BUILDS_MOVE", "workloads.builds", message, { fix })];
}

export function findMovedRole({ site, resources }: Upgrade): ChangedDefault[] {
    const { metronome, workloads, taskUsers } = site;
    const { builds } = workloads;
    if (builds === undefined || metronome === undefined || listBuildJobs(resources).length === 0) return [];
    const role = schedulerRole(site, metronome);
    const ties = [
        Object.hasOwn(site.quotas, role) && "quota",
        Object.hasOwn(site.weights, role) && "weight",
        Object.values(site.reservations).some((one) => one.role === role) && "reservations",
        Object.values(site.pools).some(({ defaultRole }) => defaultRole === role) && "pools",
    ].filter((tie) => tie !== false);
    if (!launchesBuilds(site) || [FRAMEWORK_NAME, "*"].includes(role) || ties.length === 0) return [];
    const users: Record<string, string[]> = taskUsers === "shared" ? { users: [builds.user] } : {};
    return [
        {
            path: ["frameworks", principalOf(builds)],
            keep: { roles: [role], ...users },
            safe: { roles: [FRAMEWORK_NAME], ...users },
            harm: `move the builds from Metronome's role ${role} to the role ${FRAMEWORK_NAME}, without its ${ties.join(" and ")}`,
        },
    ];
}
