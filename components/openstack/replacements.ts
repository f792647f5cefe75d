/** Finds the virtual machines that take turns in a run. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedMachine } from "../../site/deployed/machines";
import type { InstancePlan } from "../../site/plan/types";
import { readOwnResources } from "../shared/ownState";
import { type Participant, QUORUM, sortByTurn } from "../shared/turns";
import type { CloudState } from "./clouds";

/**
 * Also logs the order, if the declarations of several machines have changed.
 *
 * @param machines those of the state, by host
 * @param conditions the hosts that have services in the state
 * @param elastic the members of elastic pools
 */
export function listParticipants(
    instances: readonly InstancePlan[],
    { servers, unreachable }: CloudState,
    machines: ReadonlyMap<string, RecordedMachine>,
    conditions: ReadonlyMap<string, "complete" | "unfinished">,
    elastic: ReadonlySet<string>,
): Participant[] {
    const bastions = new Set(instances.map(({ connection }) => connection.jump?.host));
    // The services of one bastion may need hosts behind another one. Only the quorum's turns allow for such dependencies.
    const bastionTerms =
        instances.filter(({ host }) => bastions.has(host)).length > 1 ? { tier: QUORUM, maxUnavailable: 1 } : undefined;
    const isStateKnown = !(readOwnResources() instanceof Error);
    const rolling = new Set(
        instances.filter(({ host }) => machines.get(host)?.change !== undefined).map(({ tier }) => tier),
    );
    const participants = instances.flatMap((instance): Participant[] => {
        const { host, project } = instance;
        const [machine, server] = [machines.get(host), servers.get(host)];
        // Where the state cannot be read, the cloud tells which machines exist.
        const id = isStateKnown ? machine?.id : server?.id;
        const isBastion = bastions.has(host);
        const { tier, maxUnavailable } = isBastion ? (bastionTerms ?? instance) : instance;
        const isLost = server === undefined ? !unreachable.has(project) : server.status === "ERROR";
        const isDown = id === undefined || isLost || conditions.get(host) === "unfinished";
        // Like a machine under repair, a new one in an elastic pool must be healthy before others are drained.
        const makesRoom = isDown && elastic.has(host) && rolling.has(tier);
        const isInUse =
            makesRoom || conditions.has(host) || (!isDown && (!isStateKnown || (isBastion && conditions.size > 0)));
        if (!isInUse && isDown) return [];
        const declared = machine?.change === undefined ? "current" : "outdated";
        return [{ host, tier, maxUnavailable, isBastion, isIdle: !isInUse, id, condition: isDown ? "down" : declared }];
    });
    const outdated = sortByTurn(participants).filter(({ condition }) => condition === "outdated");
    if (outdated.length > 1)
        void pulumi.log.info(
            `machines are replaced in this order, each once the services on the previous machine are healthy: ${outdated.map(({ host }) => host).join(", ")}`,
            undefined,
            undefined,
            // A preview keeps the order on the screen; during an update it is a status line.
            !pulumi.runtime.isDryRun(),
        );
    return participants;
}
