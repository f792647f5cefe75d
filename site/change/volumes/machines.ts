/** Predicts from the state which virtual machines a run replaces. */
import type { RecordedResource } from "../../../clients/pulumiState";
import { readMachines } from "../../deployed/machines";
import { SERVICES } from "../../deployed/resources";
import type { OpenStackPlan } from "../../plan/types";

/**
 * @param failed hosts whose server is in Nova's state ERROR
 * @returns by host, why its machine is replaced
 */
export function findReplacedMachines(
    resources: readonly RecordedResource[],
    plan: Pick<OpenStackPlan, "instances" | "images"> | undefined,
    failed: readonly string[],
): Map<string, string> {
    const recorded = readMachines(resources, plan);
    const planned = new Set(plan?.instances.map(({ host }) => host));
    const replaced = new Map<string, string>();
    for (const { host, machine } of SERVICES.list(resources)) {
        if (machine === undefined && planned.has(host)) replaced.set(host, "it becomes a virtual machine");
        // After a refresh, a machine that was deleted in OpenStack has no instance, and nothing left to lose.
        const instance = machine === undefined ? undefined : recorded.get(host);
        const reason = instance && (failed.includes(host) ? "it has failed" : instance.change);
        if (reason !== undefined) replaced.set(host, reason);
    }
    return replaced;
}
