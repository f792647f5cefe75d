/** What a change does to an agent's id and tasks. The preview and the rollout ask the same rules. */
import { contentDigest } from "../../common/programMark";
import { classifyAgentUpdate } from "../../site/change/agentChange";
import { isRefusedByMasters } from "../../site/change/secretChange";
import { agentPaths } from "../../site/plan/paths";
import type { AgentService } from "../../site/plan/types";
import type { HostConfigInputs } from "../host/config";
import type { Observation } from "../host/inspect";
import { describeRestarts, joinPreview, type PreparedHost } from "./strategy";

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

/** After `adopt`, only the host shows that the key changes. An agent that the masters do not list as active cannot be drained. */
export function findReplacedKey({ config, seen, role }: PreparedHost): string | undefined {
    const [present, planned] = [seen.files[agentPaths.executorKey], config.files[agentPaths.executorKey]];
    const isReplaced = role === "serving" && present && planned && present.sha256 !== contentDigest(planned.content);
    return isReplaced ? "running executors know only the previous key" : undefined;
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
        lines.push(`drains: ${tasks} tasks have up to ${drainGraceSec} s to end, and no new tasks start`);
    }
    if (wasDrained && !drained) lines.push("takes tasks again (it is currently drained)");
    else if (!drained && config.removalBegun !== before.removalBegun)
        lines.push("takes tasks again (an earlier run began to remove it)");
    return joinPreview(lines);
}
