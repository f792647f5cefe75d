/** Asks the agents why an app or pod does not become healthy. */
import { AgentClient } from "../../clients/mesos/agent";
import { type ListedAgent, MAX_AGENTS_OF_SMALL_SITE, readAgentTasks } from "../../clients/mesos/agentTasks";
import { findCheckFix, readCheckFailures } from "../../clients/mesos/checkFailures";
import { HttpMesosClient } from "../../clients/mesos/client";
import { getTaskListing, type MesosTask, type TaskListing } from "../../clients/mesos/tasks";
import type { MastersInputs } from "./mesosOperator";

export const openMasters = ({ masters, operator, connection: route = {}, tls }: MastersInputs): HttpMesosClient =>
    new HttpMesosClient(masters, operator, { route, tls });

/**
 * @param waitedSec how long its deployment has had
 * @param listSuspects the ids of the agents to ask on a large site. @default - the master lists all tasks
 * @returns lines to append to the deployment's error; empty if nothing is known
 */
export async function explainChecks(
    inputs: MastersInputs,
    id: string,
    waitedSec: number,
    listSuspects?: () => Promise<string[]>,
): Promise<string> {
    const { operator, connection: route = {}, tls } = inputs;
    const client = openMasters(inputs);
    const connectAgent = (agent: ListedAgent): AgentClient =>
        new AgentClient({ ...agent, host: agent.hostname }, operator, { route, tls });
    const readTasks = async (): Promise<TaskListing> => {
        const health = await client.getHealth(await client.findLeader());
        if (listSuspects !== undefined && (health?.activeAgents ?? 0) > MAX_AGENTS_OF_SMALL_SITE)
            return readAgentTasks(client, await listSuspects(), connectAgent);
        return getTaskListing(client);
    };
    const { tasks = [], agents = [] } = (await readTasks().catch(() => undefined)) ?? {};
    const connect = ({ agentId }: MesosTask): AgentClient | undefined => {
        const agent = agents.find((one) => one.id === agentId);
        return agent && connectAgent(agent);
    };
    const prefix = `${id.slice(1).replaceAll("/", "_")}.instance-`;
    const own = tasks.filter((task) => task.id.startsWith(prefix));
    const failures = await readCheckFailures(own, connect, Date.now() - waitedSec * 1000);
    const fix = findCheckFix(failures);
    const lines = failures.slice(0, 3).map((failure) => `\n  the executor reports: ${failure}`);
    return lines.join("") + (fix === undefined ? "" : `\n  fix: ${fix}`);
}
