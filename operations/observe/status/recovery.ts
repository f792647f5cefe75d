/** The agents that a new leader knows only from its registry. Their tasks count as running while it waits for them. */
import { asObject, asString, type JsonObject, objectsIn } from "../../../common/json";

export interface Recovery {
    readonly hostnames: ReadonlySet<string>;
    /** What will become of such an agent. */
    readonly text: string;
}

/**
 * @param lists the leader's answer to `/slaves`
 * @param readFlags its answer to `/flags`
 */
export async function readRecovery(
    lists: JsonObject,
    readFlags: () => Promise<unknown>,
): Promise<Recovery | undefined> {
    const missing = objectsIn(lists["recovered_slaves"]);
    if (missing.length === 0) return undefined;
    const flags = asObject(asObject(await readFlags().catch(() => undefined))["flags"]);
    const percent = (100 * missing.length) / (missing.length + objectsIn(lists["slaves"]).length);
    const limit = Number.parseFloat(asString(flags["recovery_agent_removal_limit"]));
    const wait = (asString(flags["agent_reregister_timeout"]) || "10mins").replace("mins", " minutes");
    const outcome =
        percent > limit
            ? `which will exit instead of giving it up: ${Math.ceil(percent)} % of the agents are missing, and the limit is ${limit} %. Set masters.recoveryAgentRemovalLimitPercent: 100 and run up`
            : `so its tasks are replaced only ${wait} after the election`;
    return {
        hostnames: new Set(missing.map(({ hostname }) => asString(hostname))),
        text: `it has not registered with the new leader, ${outcome}`,
    };
}
