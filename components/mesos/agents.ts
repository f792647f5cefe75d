/** The resources of a planned pool. */
import type * as pulumi from "@pulumi/pulumi";
import type { ServerArgs } from "../../provider/sdk";
import type { HostSpec } from "../../site/plan/types";
import { createHostConfig, type SiteContext } from "../shared/serviceHost";
import { MAX_REGISTRATIONS, registerInTurn } from "../shared/throttle";
import { declaredDeployment } from "../shared/volumeGuard";
import type { IMesosMasters } from "./masters";

export interface AgentPoolArgs {
    /** The plan of each agent. */
    readonly agents: readonly HostSpec[];
    readonly masters: IMesosMasters;
    /**
     * Starts the tasks of an agent elsewhere before they are ended there.
     * @default - none: apps have fewer instances until the agent is drained
     */
    readonly marathon?: ServerArgs;
    readonly site: SiteContext;
}

export interface IAgentPool {
    /**
     * Resolves when all agents are registered with the engine. The program must not end before.
     * @default - undefined for up to 256 agents, which are registered at once
     */
    readonly registered: Promise<void> | undefined;
}

const rollouts = new WeakMap<pulumi.Resource, Promise<void>>();

export function createAgents(parent: pulumi.Resource, { agents, masters, marathon, site }: AgentPoolArgs): IAgentPool {
    const createAgent = (agent: HostSpec): pulumi.Resource =>
        createHostConfig(agent, site, { parent, dependsOn: masters.ready }, { marathon });
    // Virtual machines wait for each other's agents, so those cannot wait for a free registration.
    const limit = agents.some(({ host }) => site.hosts.get(host)?.machine !== undefined) ? Infinity : MAX_REGISTRATIONS;
    const finished = registerInTurn(agents, createAgent, limit);
    // The check of volumes comes before the other agents are registered, and must not take them for removed.
    for (const agent of agents.slice(limit)) declaredDeployment(parent).services.push(agent);
    rollouts.set(parent, finished);
    return { registered: agents.length > MAX_REGISTRATIONS ? finished : undefined };
}

/** Resolves when the engine has finished with every agent of the pool. */
export const waitForAgents = (pool: pulumi.Resource): Promise<void> => rollouts.get(pool) ?? Promise.resolve();
