/** A check of the whole run, made before any resource is registered. `components/site/guards.ts` lists them. */
import type * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import type { HostSetupPlan, SitePlan } from "../../site";
import type { SiteConfig } from "../../site/schema";
import type { GivenSecrets } from "./stackConfig";

export interface PlannedRun {
    readonly plan: SitePlan;
    readonly setup: readonly Pick<HostSetupPlan, "host">[];
    /** The site's part of the state. */
    readonly recorded: readonly RecordedResource[];
}

export interface GuardedRun extends PlannedRun {
    readonly site: SiteConfig;
    readonly secrets: GivenSecrets;
    /** The site's component, which selects the plugin. Undefined if the site is the stack's own. */
    readonly owner: pulumi.Resource | undefined;
}

/**
 * @param failed hosts whose virtual machine has failed, and is therefore replaced
 * @throws {pulumi.RunError} if the run is refused
 */
export type RunCheck = (failed: readonly string[]) => Promise<void>;

/** @returns undefined if this run needs no such check */
export type Guard = (run: GuardedRun) => RunCheck | undefined;
