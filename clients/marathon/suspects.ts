/** Where to look for the cause when an app or pod is not healthy. */
import type { MarathonClient } from "./client";
import { healthResultsOf } from "./taskHealth";

const MAX_AGENTS = 8;

/**
 * @returns the ids of a few agents: that of the last failure, and those of instances that are not healthy. Empty if Marathon does not answer.
 */
export async function listSuspectAgents(
    marathon: Pick<MarathonClient, "readApp" | "readPod">,
    kind: "app" | "pod",
    id: string,
): Promise<string[]> {
    const app = kind === "app" ? await marathon.readApp(id).catch(() => undefined) : undefined;
    const pod = kind === "pod" ? await marathon.readPod(id).catch(() => undefined) : undefined;
    const unhealthy = (app?.tasks ?? []).filter((task) => {
        const results = healthResultsOf(task);
        return results.length === 0 || results.some(({ alive }) => !alive);
    });
    const unstable = (pod?.instances ?? []).filter(({ status }) => status !== "STABLE");
    const ids = [
        app?.lastTaskFailure?.slaveId,
        ...unhealthy.map(({ slaveId }) => slaveId),
        ...unstable.map(({ agentId }) => agentId),
    ];
    return [...new Set(ids)].filter((one) => one !== undefined).slice(0, MAX_AGENTS);
}
