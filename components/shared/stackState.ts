/** The stack's state for the planner. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { isRunFor, readRunContext } from "../../common/runContext";
import type { StackState } from "../../site/deployed/state";
import { hasEngine, oncePerRun, readOwnResources } from "./ownState";
import { type Scope, selectResources } from "./scope";

const readResources = oncePerRun(() => {
    const resources = hasEngine() ? readOwnResources() : [];
    if (resources instanceof Error)
        void pulumi.log.warn(
            `cannot read the state, so defaults apply in place of deployed values (docs/upgrading.md)\n  ${resources.message}`,
        );
    return resources;
});

/** The resources of a site; none if the state cannot be read, which the check of volumes reports. */
export function readRecorded(scope: Scope | undefined): readonly RecordedResource[] {
    const resources = readOwnResources();
    return resources instanceof Error ? [] : selectResources(scope, resources);
}

/** The part of the state that belongs to a site. */
export function stateOf(scope: Scope | undefined): StackState {
    return {
        resources() {
            const resources = readResources();
            return resources instanceof Error ? undefined : selectResources(scope, resources);
        },
        isOutdated: isRunFor("repair"),
        keepsDeployed: readRunContext().kept !== undefined || isRunFor("autoscale"),
    };
}
