/** Asks the agents why an app or pod does not become healthy. */
import { AgentClient } from "../../clients/mesos/agent";
import { findCheckFix, readCheckFailures } from "../../clients/mesos/checkFailures";
import { HttpMesosClient } from "../../clients/mesos/client";
import { type MesosTask, parseTaskListing } from "../../clients/mesos/tasks";
import type { MastersInputs } from "./mesosOperator";

/**
 * @param waitedSec how long its deployment has had
 * @returns lines to append to the deployment's error; empty if nothing is known
 */
export async function explainChecks(inputs: MastersInputs, id: string, waitedSec: number): Promise<string> {
    const { masters, operator, connection: route = {}, tls } = inputs;
    const client = new HttpMesosClient(masters, operator, { route, tls });
    const { tasks, agents } = parseTaskListing(await client.callOperatorApi("GET_STATE", {}).catch(() => undefined));
    const connect = ({ agentId }: MesosTask): AgentClient | undefined => {
        const agent = agents.find((one) => one.id === agentId);
        return agent && new AgentClient({ ...agent, host: agent.hostname }, operator, { route, tls });
    };
    const prefix = `${id.slice(1).replaceAll("/", "_")}.instance-`;
    const own = tasks.filter((task) => task.id.startsWith(prefix));
    const failures = await readCheckFailures(own, connect, Date.now() - waitedSec * 1000);
    const fix = findCheckFix(failures);
    const lines = failures.slice(0, 3).map((failure) => `\n  the executor reports: ${failure}`);
    return lines.join("") + (fix === undefined ? "" : `\n  fix: ${fix}`);
}
