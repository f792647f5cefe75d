/** What an `up` has left undone, from the stack's state. */
import type { PendingOperation, RecordedResource } from "../../../clients/pulumiState";
import { nameOf } from "../../../clients/pulumiUrn";
import { findPendingReason } from "../../../clients/setup/step";
import { sortNames } from "../../../common/wording";
import { findPending } from "../../../provider/pending";
import type { StillAdmitted } from "../../../provider/resources/authorizedKeys";
import { COMMANDS, SERVICES, TEAM_KEYS } from "../../../site/deployed/resources";

export function listPendingHosts(resources: readonly RecordedResource[], cluster: string): string[] {
    const services = SERVICES.list(resources.filter(({ outputs }) => findPending(outputs) !== undefined));
    const steps = COMMANDS.list(resources).flatMap(({ environment, outputs }) =>
        findPendingReason(outputs.stderr) === undefined ? [] : (environment ?? []),
    );
    const keys = TEAM_KEYS.list(resources).flatMap((one) =>
        (one.outputs.behind ?? []).map((host) => ({ ...one, host })),
    );
    const own = [...services, ...steps, ...keys].filter((one) => one.cluster === cluster);
    return sortNames(new Set(own.flatMap(({ host }) => host ?? [])));
}

export function listStillAdmitted(resources: readonly RecordedResource[], cluster: string): StillAdmitted | undefined {
    const entries = TEAM_KEYS.list(resources)
        .filter((keys) => keys.cluster === cluster)
        .flatMap(({ outputs }) => Object.entries(outputs.stillAdmitted ?? {}));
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
