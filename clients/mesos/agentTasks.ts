/** The tasks of a few agents. A master cannot select tasks by agent or by app, and its whole list has 2 kB for each. */
import pLimit from "p-limit";
import type { AgentClient } from "./agent";
import { readAgent } from "./agentList";
import type { MasterPages } from "./messages";
import type { TaskListing } from "./tasks";

/** Up to this size, the master's whole list is read: it also has the tasks of agents that are gone. */
export const MAX_AGENTS_OF_SMALL_SITE = 200;

/** Behind a bastion, a request may take a process. */
export const limitAgentRequests = pLimit(32);

export type ListedAgent = TaskListing["agents"][number];

/** Agents that are not registered, or do not answer, are left out. */
export async function readAgentTasks(
    masters: MasterPages,
    agentIds: readonly string[],
    connect: (agent: ListedAgent) => Pick<AgentClient, "listTasks">,
): Promise<TaskListing> {
    const read = async (id: string): Promise<TaskListing[]> => {
        const registered = await readAgent(masters, id);
        if (registered === undefined) return [];
        const agent = { id, hostname: registered.hostname, address: registered.address, port: registered.port };
        return [{ ...(await limitAgentRequests(() => connect(agent).listTasks())), agents: [agent] }];
    };
    const listings = (await Promise.all(Array.from(new Set(agentIds), (id) => read(id).catch(() => [])))).flat();
    return {
        tasks: listings.flatMap(({ tasks }) => tasks),
        frameworks: new Map(listings.flatMap(({ frameworks }) => [...frameworks])),
        agents: listings.flatMap(({ agents }) => agents),
    };
}
