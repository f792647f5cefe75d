/** Two rules keep an app without GPUs away from agents that have some: one of the masters, and one of Marathon (ResourceMatcher.scala). */
import { demandOfApp, demandOfPod } from "../../../clients/marathon/definitions";
import { asObject } from "../../../common/json";
import type { DeclaredWork, DefinitionReport } from "./work";

export function checkGpuAgents({ site, items }: DeclaredWork, report: DefinitionReport): void {
    const { marathon, masters } = site;
    if (marathon === undefined || marathon.existing !== undefined || masters.existing !== undefined) return;
    const isFiltered = masters.filterGpuResources && marathon.features?.join().includes("gpu_resources") !== true;
    const hasGpus = (pool: string): boolean => (site.pools[pool]?.resources.gpus ?? 0) > 0;
    for (const { kind, definition, source, pools = [] } of items) {
        if (pools.length === 0 || !pools.every(hasGpus)) continue;
        if ((kind === "app" ? demandOfApp : demandOfPod)(definition).gpus > 0) continue;
        const behavior =
            asObject(definition["labels"])["GPU_SCHEDULING_BEHAVIOR"] ?? marathon.settings["gpu_scheduling_behavior"];
        const fixes = isFiltered ? ["add gpu_resources to marathon.features"] : [];
        if ((behavior ?? "restricted") === "restricted")
            fixes.push(`give the ${kind} the label \`GPU_SCHEDULING_BEHAVIOR: unrestricted\``);
        if (fixes.length === 0) continue;
        const effect = isFiltered ? "it gets no offers" : "Marathon declines offers with free GPUs for it";
        report.warn("GPU_AGENTS_ONLY", source, `all agents that fit this ${kind} have GPUs, so ${effect}`, {
            value: pools.join(", "),
            fix: `${fixes.join(", and ")}; or add a pool without GPUs`,
        });
    }
}
