/** Two rules keep a task without GPUs away from agents that have some: one of the masters, and one of Marathon (ResourceMatcher.scala). */
import { demandOfApp, demandOfJob, demandOfPod } from "../../../clients/marathon/definitions";
import { asObject } from "../../../common/json";
import type { DeclaredWork, DefinitionReport } from "./work";

function checkItems({ site, items }: DeclaredWork, report: DefinitionReport): void {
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

/** `gpu_scheduling_behavior` also turns on the feature (MetronomeConfig.scala). */
function checkJobs({ site, jobs }: DeclaredWork, report: DefinitionReport): void {
    const { metronome, masters } = site;
    if (metronome?.members === undefined || masters.existing !== undefined) return;
    const { gpu_scheduling_behavior: behavior, features_enable: features = "" } = metronome.settings;
    const isEnabled = behavior !== undefined || String(features).includes("gpu_resources");
    const hasGpus = (pool: string): boolean => (site.pools[pool]?.resources.gpus ?? 0) > 0;
    for (const { definition, source, pools = [] } of jobs) {
        const { gpus } = demandOfJob(definition, "*");
        if (gpus > 0 && !isEnabled)
            report.warn("JOB_GPUS_OFF", `${source}/run/gpus`, "this Metronome does not ask for GPUs", {
                value: gpus,
                fix: "add `gpu_scheduling_behavior: restricted` to metronome.settings",
            });
        if (gpus === 0 && pools.length > 0 && pools.every(hasGpus) && (behavior ?? "restricted") === "restricted")
            report.warn(
                "GPU_AGENTS_ONLY",
                source,
                "all agents that fit this job have GPUs, which Metronome leaves to others",
                {
                    value: pools.join(", "),
                    fix: "add `gpu_scheduling_behavior: unrestricted` to metronome.settings; or add a pool without GPUs",
                },
            );
    }
}

export function checkGpuAgents(work: DeclaredWork, report: DefinitionReport): void {
    checkItems(work, report);
    checkJobs(work, report);
}
