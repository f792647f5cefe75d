/** The size of elastic pools comes from the stack's state, so every run keeps it, whoever starts the run. */
import * as pulumi from "@pulumi/pulumi";
import { usesLocalBackend } from "../../clients/pulumiProject";
import { readRunContext } from "../../common/runContext";
import type { SitePlan } from "../../site";
import { chooseMembers, findRecordedHosts, listElasticPools } from "../../site/plan/elastic";
import { exportOwnState, hasEngine, readOwnResources } from "../shared/ownState";

/**
 * The hosts that elastic pools have in this run.
 *
 * @throws {pulumi.RunError} if the state cannot be read, or the autoscaler could not reach it
 */
export function readMembers(plan: SitePlan): ReadonlySet<string> {
    if (listElasticPools(plan).length === 0) return new Set();
    if (usesLocalBackend())
        throw new pulumi.RunError(
            "elastic pools need a backend that the autoscaler can reach, but this stack is kept in a folder of this machine; nothing was changed\n  fix: move it to a shared backend, such as s3://BUCKET (docs/engine.md)",
        );
    const resources = hasEngine() ? readOwnResources() : exportOwnState();
    if (resources instanceof Error)
        throw new pulumi.RunError(
            `cannot read the size of the elastic pools; nothing was changed\n  ${resources.message}`,
        );

    return chooseMembers(plan, findRecordedHosts(resources, plan), readRunContext().resize);
}
