/** Where to look for the cause when an app or pod is not healthy. */
import { asObject, asString, objectsIn } from "../../common/json";
import type { MarathonClient } from "./client";
import { healthResultsOf } from "./taskHealth";

const MAX_AGENTS = 8;

/**
 * @returns the ids of a few agents: that of the last failure, and those of instances that are not healthy. Empty if Marathon does not answer.
 */
export async function listSuspectAgents(
    marathon: Pick<MarathonClient, "readObject">,
    kind: "app" | "pod",
    id: string,
): Promise<string[]> {
    const path = kind === "app" ? `/v2/apps${id}` : `/v2/pods${id}::status`;
    const { app, instances } = asObject(await marathon.readObject(path).catch(() => undefined));
    const { tasks, lastTaskFailure } = asObject(app);
    const unhealthy = objectsIn(tasks).filter((task) => {
        const results = healthResultsOf(task);
        return results.length === 0 || results.some(({ alive }) => alive !== true);
    });
    const unstable = objectsIn(instances).filter(({ status }) => status !== "STABLE");
    const ids = [asObject(lastTaskFailure), ...unhealthy, ...unstable].map(({ slaveId, agentId }) =>
        asString(slaveId ?? agentId),
    );
    return [...new Set(ids)].filter((one) => one !== "").slice(0, MAX_AGENTS);
}
