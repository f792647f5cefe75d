/** The stack's state for the planner. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { isRunFor, readRunContext } from "../../common/runContext";
import type { ReadResources, StackState } from "../../site/deployed/state";
import { exportOwnState, hasEngine, oncePerRun, readOwnResources } from "./ownState";
import { type Scope, selectResources } from "./scope";
import type { GivenSecrets } from "./stackConfig";

function readOrWarn(read: () => readonly RecordedResource[] | Error): ReadResources {
    const readOnce = oncePerRun(() => {
        const resources = hasEngine() ? read() : [];
        if (resources instanceof Error)
            void pulumi.log.warn(
                `cannot read the state, so defaults apply in place of deployed values (docs/upgrading.md)\n  ${resources.message}`,
            );
        return resources;
    });
    return () => {
        const resources = readOnce();
        return resources instanceof Error ? undefined : resources;
    };
}

const readResources = readOrWarn(readOwnResources);
const revealResources = readOrWarn(() => exportOwnState("--show-secrets"));

/** The resources of a site; none if the state cannot be read, which the check of volumes reports. */
export function readRecorded(scope: Scope | undefined): readonly RecordedResource[] {
    const resources = readOwnResources();
    return resources instanceof Error ? [] : selectResources(scope, resources);
}

/** The part of the state that belongs to a site. */
export function stateOf(scope: Scope | undefined, secrets: GivenSecrets): StackState {
    const select =
        (read: ReadResources): ReadResources =>
        () => {
            const resources = read();
            return resources && selectResources(scope, resources);
        };
    return {
        resources: select(readResources),
        revealed: select(revealResources),
        isOutdated: isRunFor("repair"),
        keepsDeployed: readRunContext().kept !== undefined || isRunFor("autoscale"),
        secret: secrets.text,
    };
}
