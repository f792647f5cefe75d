/** Selects the job for the build that a command line names. Pure. */
import * as z from "zod";
import { UsageError } from "../../common/errors";
import { findNearest } from "../../common/nearest";
import { isSecretName } from "../../programs/service/settings";
import type { SitePlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import {
    buildJobId,
    buildName,
    planJobs,
    storeAddress,
    temporaryRelease,
} from "../../workloads/builds/plan/definitions";
import { type Variant, variantSchema } from "../../workloads/builds/program/launcher/settings";
import { releaseFields } from "../../workloads/builds/program/settings";

/** What differs from the declared release. */
export interface BuildOptions {
    /** Branch, tag or commit of the recipes. */
    readonly ref?: string;
    readonly defaults?: string;
    readonly packages?: readonly string[];
    /** By package; added to the declared ones. */
    readonly tags?: Readonly<Record<string, string>>;
    /** Added to the declared environment. */
    readonly environment?: Readonly<Record<string, string>>;
}

export interface SelectedBuild {
    /** In the launcher. */
    readonly jobId: string;
    /** In the store. */
    readonly buildName: string;
    /** What differs for this run. @default - the declared job runs */
    readonly variant?: Variant;
}

/** The schema's defaults are removed, because an option that is not given leaves the declared value. */
const optionsSchema = z
    .object({
        ref: releaseFields.recipes.shape.ref.unwrap(),
        defaults: releaseFields.defaults.unwrap(),
        packages: releaseFields.packages,
        tags: releaseFields.tags,
        environment: releaseFields.environment.unwrap().superRefine((environment, context) => {
            for (const name of Object.keys(environment).filter(isSecretName))
                context.addIssue({
                    code: "custom",
                    path: [name],
                    message: "looks like a secret, which does not belong in an environment",
                });
        }),
    })
    .partial();

function findRelease(name: string, releases: readonly string[]): string {
    // Names of releases may contain dots: the longest match counts.
    const [release] = releases
        .filter((candidate) => name === candidate || name.startsWith(`${candidate}.`))
        .sort((a, b) => b.length - a.length);
    if (release !== undefined) return release;
    const similar = findNearest(name.split(".")[0] ?? "", releases);
    const hint = similar === undefined ? "" : `: did you mean "${similar}"?`;
    throw new UsageError(`there is no release "${name}"${hint}\ndeclared releases: ${releases.join(", ") || "none"}`);
}

function findBuilder(name: string, release: string, builders: readonly string[]): string {
    const isReleaseOnly = name === release;
    const builder = isReleaseOnly && builders.length === 1 ? builders[0] : name.slice(release.length + 1);
    if (builder !== undefined && builders.includes(builder)) return builder;
    const problem = isReleaseOnly ? "has several builds" : `has no builder "${builder ?? ""}"`;
    const builds = builders.map((known) => buildName(release, known)).join(", ");
    throw new UsageError(`${release} ${problem}: name one of ${builds}`);
}

/**
 * The names of a release's builds and their candidates.
 * @param name `RELEASE` or `RELEASE.BUILDER`
 * @param nameOf @default - the store's name
 */
export function listBuildNames({ workloads }: SiteConfig, name: string, nameOf = buildName): string[] {
    const releases = workloads.builds?.releases ?? {};
    const release = findRelease(name, Object.keys(releases));
    const all = releases[release]?.builders ?? [];
    const builders = name === release ? all : [findBuilder(name, release, all)];
    return [release, temporaryRelease(release)].flatMap((one) => builders.map((builder) => nameOf(one, builder)));
}

/**
 * @param name `RELEASE`, if it has one builder, or `RELEASE.BUILDER`
 * @throws {UsageError} with every error
 */
export function selectBuild(
    site: SiteConfig,
    plan: Pick<SitePlan, "pools">,
    name: string,
    options: BuildOptions,
): SelectedBuild {
    const { builds } = site.workloads;
    if (builds === undefined) throw new UsageError("the site declares no builds (workloads.builds)");
    const release = findRelease(name, Object.keys(builds.releases));
    const declared = builds.releases[release] as (typeof builds.releases)[string];
    const builder = findBuilder(name, release, declared.builders);
    if (Object.values(options).every((value) => value === undefined))
        return { jobId: buildJobId(release, builder), buildName: buildName(release, builder) };

    const { data, error } = optionsSchema.safeParse(options);
    if (error)
        throw new UsageError(error.issues.map(({ path, message }) => `${path.join(".")}: ${message}`).join("\n"));
    const changed = {
        ...declared,
        builders: [builder],
        recipes: { ...declared.recipes, ref: data.ref ?? declared.recipes.ref },
        defaults: data.defaults ?? declared.defaults,
        packages: data.packages ?? declared.packages,
        tags: data.tags === undefined ? declared.tags : { ...declared.tags, ...data.tags },
        environment: { ...declared.environment, ...data.environment },
        schedule: undefined,
        follow: undefined,
    };
    const changedRelease = temporaryRelease(release);
    const [planned] = planJobs(
        { ...builds, releases: { [changedRelease]: changed } },
        site,
        storeAddress(builds, plan),
    );
    return {
        jobId: buildJobId(changedRelease, builder),
        buildName: buildName(changedRelease, builder),
        variant: planned && variantSchema.parse({ of: buildJobId(release, builder), changes: planned.job.build }),
    };
}
