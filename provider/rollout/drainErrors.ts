/** Errors of drains, with their fixes. */
import type { HeldTask } from "../../clients/mesos/client";
import { adviseConsent } from "../../common/consent";
import { HostError } from "../../common/errors";
import { allowsRemoval } from "../gate/consent";
import type { PreparedHost } from "./strategy";

const MAX_NAMED_TASKS = 5;

export function drainError(host: string, agentId: string, timeoutSec: number, tasks: readonly HeldTask[]): HostError {
    const [first] = tasks;
    if (first === undefined)
        return new HostError(
            host,
            "drain",
            `agent ${agentId} still has tasks after ${timeoutSec} s`,
            "a framework that is gone may not have acknowledged a task's end; look at the agent's tasks in the master's UI, then run again",
        );
    const named = tasks.slice(0, MAX_NAMED_TASKS).map(({ id, framework, state }) => `${id} of ${framework} (${state})`);
    const more = tasks.length > MAX_NAMED_TASKS ? `, and ${tasks.length - MAX_NAMED_TASKS} more` : "";
    return new HostError(
        host,
        "drain",
        `agent ${agentId} still has ${tasks.length} task${tasks.length === 1 ? "" : "s"} after ${timeoutSec} s: ${named.join(", ")}${more}`,
        `make sure that ${first.framework} ends them, or acknowledges their end, then run again; if the framework is gone for good, call TEARDOWN with its id`,
    );
}

/** Whether a host that is out of reach is given up as it is. */
export const isForgotten = ({ host, config, isUnreachable }: PreparedHost): boolean =>
    isUnreachable === true && allowsRemoval(config, "forget", host);

export function removalError({ host, config }: PreparedHost, error: Error): Error {
    if (error instanceof HostError) return error;
    const fix = `to remove the agent without draining it, ${adviseConsent(config.cluster, "tasks", host)}`;
    return new HostError(host, "drain", error.message, fix);
}
