/** What a change does to an agent's id and tasks. The preview and the rollout ask the same rules. */
import { classifyAgentUpdate } from "../../site/change/agentChange";
import { isRefusedByMasters } from "../../site/change/secretChange";
import type { AgentService } from "../../site/plan/types";
import type { HostConfigInputs } from "../host/config";
import type { Observation } from "../host/inspect";
import { describeRestarts, joinPreview } from "./strategy";

export const serviceOf = (config: HostConfigInputs): AgentService => config.service as AgentService;

/** Why an agent gets a new id; undefined when it keeps its id. */
export function newIdReason(before: HostConfigInputs, config: HostConfigInputs): string | undefined {
    const { kind, reasons } = classifyAgentUpdate(before, config);
    return kind === "newAgentId" || kind === "replaceHost" ? reasons.join("; ") : undefined;
}

/** Why an agent that keeps its id could not recover its tasks; undefined when it can. */
export function findStrandedExecutors(
    before: HostConfigInputs,
    config: HostConfigInputs,
    seen?: Pick<Observation, "tcpExecutors">,
): string | undefined {
    const { kind, reasons } = classifyAgentUpdate(before, config, seen?.tcpExecutors);
    return kind === "drains" ? reasons.join("; ") : undefined;
}

export function previewAgentChange(config: HostConfigInputs, before: HostConfigInputs): string {
    const reason = newIdReason(before, config);
    if (reason !== undefined) return `drains, then restarts as a new agent: ${reason}`;
    const stranded = findStrandedExecutors(before, config);
    if (stranded !== undefined) return `drains, then restarts: ${stranded}`;
    const { drained = false, drainGraceSec } = serviceOf(config);
    const wasDrained = serviceOf(before).drained ?? false;
    const together =
        isRefusedByMasters(before.files, config.files) && !before.isBehind ? ", with all of its pool at once" : "";
    const lines = describeRestarts(config, before, ` in place${together}, tasks keep running`);
    if (drained && !wasDrained) {
        const tasks = config.marathon === undefined ? "its" : "services start elsewhere first, other";
        lines.push(`drains: ${tasks} tasks have up to ${drainGraceSec} s to end, and no new ones come`);
    }
    if (wasDrained && !drained) lines.push("takes tasks again (it is drained)");
    return joinPreview(lines);
}
