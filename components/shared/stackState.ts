/** The stack's state for the planner. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { REPAIR_VARIABLE } from "../../site/change/volumes/deployment";
import type { ReadResources, StackState } from "../../site/deployed/state";
import { exportOwnState, hasEngine, oncePerRun, readOwnResources } from "./ownState";
import { readStackValue } from "./stackConfig";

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

export const stackState: StackState = {
    resources: readOrWarn(readOwnResources),
    revealed: readOrWarn(() => exportOwnState("--show-secrets")),
    isOutdated: Boolean(process.env[REPAIR_VARIABLE]),
    secret: readStackValue,
};
