/** An agent's volumes just before its change: they may be newer than the program's check, and some runs have no such check. */
import type { Agent } from "../../clients/mesos/client";
import { canKeepReservations } from "../../site/change/volumes/reservations";
import type { AgentService } from "../../site/plan/types";
import { refuseLoss, type VolumeLossError } from "../gate/consent";
import type { HostConfigInputs } from "../host/config";
import { listVolumes } from "../volumes/inventory";

const selectAgents = (agents: readonly Agent[], { service }: HostConfigInputs): Agent[] =>
    agents.filter(({ hostname }) => hostname === (service as AgentService).hostname);

/** @returns undefined if the host's agent has no volumes */
export const refuseAgentLoss = (
    agents: readonly Agent[],
    config: HostConfigInputs,
    cause: string,
): VolumeLossError | undefined =>
    refuseLoss(cause, listVolumes(selectAgents(agents, config)), config.cluster, config.host);

/** The agent's record of its reservations, if it could not start with it. The directories of its volumes stay. */
export function findUnfitReservations(
    agents: readonly Agent[],
    before: HostConfigInputs,
    config: HostConfigInputs,
): string[] {
    const [old, next] = [before.service as AgentService, config.service as AgentService];
    const fit = selectAgents(agents, before).every(({ resources = [] }) =>
        canKeepReservations(resources, old.resources, next.resources),
    );
    return fit || old.workDir !== next.workDir ? [] : [`${next.workDir}/meta/resources`];
}
