/** The agents that a new leader knows only from its registry. Their tasks count as running while it waits for them. */
import type { AgentList } from "../../../clients/mesos/agentList";
import { readMasterFlags } from "../../../clients/mesos/masterHealth";
import type { MasterPages } from "../../../clients/mesos/messages";

export interface Recovery {
    readonly hostnames: ReadonlySet<string>;
    /** What will become of such an agent. */
    readonly text: string;
}

export async function readRecovery({ agents, awaited }: AgentList, leader: MasterPages): Promise<Recovery | undefined> {
    if (awaited.length === 0) return undefined;
    const flags = await readMasterFlags(leader).catch(() => undefined);
    const percent = (100 * awaited.length) / (awaited.length + agents.length);
    const limit = Number.parseFloat(flags?.["recovery_agent_removal_limit"] ?? "100%");
    const wait = (flags?.["agent_reregister_timeout"] ?? "10mins").replace("mins", " minutes");
    const outcome =
        percent > limit
            ? `which will exit instead of marking the agent unreachable: ${Math.ceil(percent)} % of the agents are missing, and the limit is ${limit} %. Set masters.recoveryAgentRemovalLimitPercent: 100 and run up`
            : `so its tasks are replaced only ${wait} after the election`;
    return {
        hostnames: new Set(awaited.map(({ hostname }) => hostname)),
        text: `it has not registered with the new leader, ${outcome}`,
    };
}
