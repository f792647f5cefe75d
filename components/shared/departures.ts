/** Keeps the services that a run removes from getting in the way of its other changes. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { isRunFor, readRunContext } from "../../common/runContext";
import type { CloseAgentsResult } from "../../provider/functions/closeAgents";
import type { HostConfigArgs, MastersArgs } from "../../provider/sdk";
import { findLeaving } from "../../site/deployed/departures";
import type { HostSpec, SitePlan } from "../../site/plan/types";
import { waitForRegistration } from "./outputs";
import { findScope } from "./scope";
import { readRecorded } from "./stackState";
import { declaredDeployment } from "./volumeGuard";

/** The state of a restore may be that of another place, and the autoscaler applies no other pending changes. */
const removesUndeclared = (): boolean => !isRunFor("repair") && !isRunFor("adopt") && !readRunContext().resize;

/** The input `leaving` of a quorum's members. */
export function findLeavingMembers(members: readonly HostSpec[], parent: pulumi.Resource): HostConfigArgs["leaving"] {
    const [first] = members;
    if (first === undefined || !removesUndeclared()) return undefined;
    const leaving = findLeaving(first.service.kind, members, readRecorded(findScope(parent)));
    if (leaving.length === 0) return undefined;
    return leaving.map(({ host, connection, service, units }) => ({
        host,
        connection,
        service,
        units: Object.keys(units),
    }));
}

export function findLeavingAgents({ pools }: SitePlan, recorded: readonly RecordedResource[]): HostSpec[] {
    const planned = pools.flatMap(({ agents }) => agents);
    return removesUndeclared() ? findLeaving("mesosAgent", planned, recorded) : [];
}

interface ClosingSite {
    readonly cluster: string;
    readonly access: MastersArgs;
    /** The masters' resources. */
    readonly ready: readonly pulumi.Resource[];
    /** The checks before the run. */
    readonly after: Promise<void> | undefined;
    readonly owner: pulumi.Resource | undefined;
}

/** Resolves when the agents take no new tasks. That follows the change of the masters, which may be a repair. */
export async function closeAgents(leaving: readonly HostSpec[], site: ClosingSite): Promise<void> {
    if (leaving.length === 0 || pulumi.runtime.isDryRun()) return;
    const { cluster, access, ready, after, owner } = site;
    const results = await Promise.allSettled([Promise.resolve(after), ...ready.map(waitForRegistration)]);
    // The engine reports that.
    if (results.some(({ status }) => status === "rejected")) return;
    const agents = leaving.map(({ host, connection, rollout, service }) => ({
        ...{ cluster, host, connection, rollout, operator: access.operator, mastersTls: access.tls },
        service: { ...service, masters: access.masters },
    }));
    const keptApps = declaredDeployment(owner).items.map(({ definition }) => definition["id"]);
    const { closed = [], problems = [] } = (await pulumi.runtime.invoke(
        "mesos:index:closeAgents",
        { agents, keptApps },
        { parent: owner },
    )) as CloseAgentsResult;
    for (const host of closed) await pulumi.log.info(`${host}: takes no new tasks, because this run removes it`);
    for (const problem of problems) await pulumi.log.warn(problem);
}
