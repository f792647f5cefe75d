/** What an `up` has left undone, from the stack's state. */
import type { PendingOperation, RecordedResource } from "../../../clients/pulumiState";
import { nameOf } from "../../../clients/pulumiUrn";
import { findPendingReason, stepVariables } from "../../../clients/setup/step";
import { asObject, asString } from "../../../common/json";
import { sortNames } from "../../../common/wording";
import { findPending } from "../../../provider/pending";
import { readStillAdmitted, type StillAdmitted } from "../../../provider/resources/authorizedKeys";

function findPendingHost(resource: RecordedResource, cluster: string): string[] {
    const [inputs, outputs] = [asObject(resource.inputs), asObject(resource.outputs)];
    if (resource.type === "mesos:index:AuthorizedKeys")
        return inputs["cluster"] === cluster ? [outputs["behind"] ?? []].flat().map(asString) : [];
    if (findPending(outputs) !== undefined) return inputs["cluster"] === cluster ? [asString(inputs["host"])] : [];
    const variables = asObject(inputs["environment"]);
    const isPendingStep =
        findPendingReason(outputs["stderr"]) !== undefined && variables[stepVariables.cluster] === cluster;
    return isPendingStep ? [asString(variables[stepVariables.host])] : [];
}

export const listPendingHosts = (resources: readonly RecordedResource[], cluster: string): string[] =>
    sortNames(new Set(resources.flatMap((resource) => findPendingHost(resource, cluster))));

export function listStillAdmitted(resources: readonly RecordedResource[], cluster: string): StillAdmitted | undefined {
    const entries = resources
        .filter(({ type, inputs }) => type === "mesos:index:AuthorizedKeys" && inputs?.["cluster"] === cluster)
        .flatMap(({ outputs }) => Object.entries(readStillAdmitted(asObject(outputs))));
    return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/**
 * Only updates count. The autoscaler creates and deletes all day, and a service that a run has not finished creating is reported as down.
 *
 * @param isRenewing the operator's credential is newer than the record of the last complete `up`
 */
export function listUnfinished(pending: readonly PendingOperation[], isRenewing: boolean): string[] | undefined {
    const updates = pending.filter(({ type }) => type === "updating").map(({ resource }) => nameOf(resource.urn));
    const all = [...(isRenewing ? ["the site's secrets"] : []), ...sortNames(updates)];
    return all.length === 0 ? undefined : all;
}
