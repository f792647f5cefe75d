/** Keeps the services that a run removes from getting in the way of its other changes. */
import * as pulumi from "@pulumi/pulumi";
import { confirms } from "../../common/consent";
import { isRunFor, readRunContext } from "../../common/runContext";
import type { CloseAgentsResult } from "../../provider/functions/closeAgents";
import type { HostConfigArgs, MastersArgs } from "../../provider/sdk";
import { GENERATIONS, isNewGeneration } from "../../site/change/secretChange";
import { type Departures, findLeaving, planDepartures } from "../../site/deployed/departures";
import { localName } from "../../site/deployed/place";
import { GENERATED_SECRETS, type PlacedService } from "../../site/deployed/resources";
import { agentPrincipal, principalSecret } from "../../site/plan/principals";
import type { HostSpec, SitePlan } from "../../site/plan/types";
import type { GuardedRun, RunCheck } from "./guard";
import { waitForRegistration } from "./outputs";
import { findScope } from "./scope";
import { readRecorded } from "./stackState";
import { declaredDeployment } from "./volumeGuard";

/** The state of a restore may be that of another place, and the autoscaler applies no other pending changes. */
const removesUndeclared = (): boolean =>
    !isRunFor("repair") && !isRunFor("adopt") && !isRunFor("autoscale") && !readRunContext().resize;

/** The input `leaving` of the members of a quorum, and of Marathon's servers. */
export function findLeavingMembers(members: readonly HostSpec[], parent: pulumi.Resource): HostConfigArgs["leaving"] {
    const [first] = members;
    if (first === undefined || !removesUndeclared()) return undefined;
    const leaving = findLeaving(first.service.kind, members, readRecorded(findScope(parent)));
    if (leaving.length === 0) return undefined;
    return leaving.map(({ host, connection, service, units = {} }) => ({
        host,
        connection,
        service,
        units: Object.keys(units),
    }));
}

/** @returns also `departures`, for the state */
export function findLeavingAgents(
    plan: SitePlan,
    owner: pulumi.Resource | undefined,
): { readonly leaving: readonly PlacedService[]; readonly departures: Departures | undefined } {
    const recorded = readRecorded(findScope(owner));
    const planned = plan.pools.flatMap(({ agents }) => agents);
    const leaving = removesUndeclared() ? findLeaving("mesosAgent", planned, recorded) : [];
    return { leaving, departures: planDepartures(plan, leaving, recorded, new Date()) };
}

/** A leaving agent keeps its old credential, and the masters cannot drain an agent that they refuse. */
export function guardAgentCredential({ plan, recorded, owner }: GuardedRun): RunCheck | undefined {
    const name = principalSecret(agentPrincipal);
    const before = GENERATED_SECRETS.list(recorded).find(({ resource }) => localName(resource) === name);
    const after = { ...plan.secrets.find((secret) => secret.name === name) };
    if (before === undefined || !GENERATIONS.some((one) => isNewGeneration(before.resource.inputs ?? {}, after, one)))
        return undefined;
    const hosts = findLeavingAgents(plan, owner).leaving.flatMap(({ host }) =>
        confirms(plan, "forget", host) ? [] : host,
    );
    if (hosts.length === 0) return undefined;
    const message = `${hosts.join(", ")}: an agent cannot be removed while ${name} is renewed, because the masters would refuse it before it is drained`;
    return () =>
        Promise.reject(
            new pulumi.RunError(`${message}\n  fix: remove the agent and renew the secret in separate runs of up`),
        );
}

/** A part of `Site`. */
interface ClosingSite {
    readonly plan: SitePlan;
    readonly masters: { readonly ready: readonly pulumi.Resource[] };
    readonly gate: Promise<void> | undefined;
    mastersArgs(): MastersArgs;
}

/** Resolves when the agents take no new tasks. That follows the change of the masters, which may be a repair. */
export async function closeAgents(
    leaving: readonly PlacedService[],
    site: ClosingSite,
    owner: pulumi.Resource | undefined,
): Promise<void> {
    if (leaving.length === 0 || pulumi.runtime.isDryRun()) return;
    const { cluster } = site.plan;
    const access = site.mastersArgs();
    const results = await Promise.allSettled([
        Promise.resolve(site.gate),
        ...site.masters.ready.map(waitForRegistration),
    ]);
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
