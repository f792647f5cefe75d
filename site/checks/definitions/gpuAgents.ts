/** Two rules keep a task without GPUs away from agents that have some: one of the masters, and one of Marathon (ResourceMatcher.scala). */
import { demandOfApp, demandOfJob, demandOfPod } from "../../../definitions/marathon";
import { withGpuPolicy } from "../../../definitions/placement/rule";
import { asksForGpus, findGpuPolicy } from "../../plan/gpuPolicy";
import type { SiteConfig } from "../../schema";
import type { DeclaredWork, DefinitionReport } from "./work";

const allHaveGpus = (site: SiteConfig, pools: readonly string[]): boolean =>
    pools.length > 0 && pools.every((pool) => (site.pools[pool]?.resources.gpus ?? 0) > 0);

function checkItems({ site, items }: DeclaredWork, report: DefinitionReport): void {
    const policy = findGpuPolicy(site, "marathon");
    if (policy === undefined) return;
    const isFiltered = policy === "filtered";
    const withOffers = findGpuPolicy({ ...site, masters: { filterGpuResources: false } }, "marathon");
    for (const { kind, definition, source, pools = [] } of items) {
        const demand = (kind === "app" ? demandOfApp : demandOfPod)(definition);
        if (!allHaveGpus(site, pools) || demand.gpus > 0 || withGpuPolicy(demand, policy).usesGpuAgents) continue;
        const fixes = isFiltered ? ["add gpu_resources to marathon.features"] : [];
        if (!withGpuPolicy(demand, withOffers).usesGpuAgents)
            fixes.push(`give the ${kind} the label \`GPU_SCHEDULING_BEHAVIOR: unrestricted\``);
        const effect = isFiltered ? "it gets no offers" : "Marathon does not start it on offers that include free GPUs";
        report.warn("GPU_AGENTS_ONLY", source, `all agents that fit this ${kind} have GPUs, so ${effect}`, {
            value: pools.join(", "),
            fix: `${fixes.join(", and ")}; or add a pool without GPUs`,
        });
    }
}

function checkJobs({ site, jobs }: DeclaredWork, report: DefinitionReport): void {
    const policy = findGpuPolicy(site, "metronome");
    if (site.metronome === undefined || policy === undefined) return;
    for (const { definition, source, pools = [] } of jobs) {
        const { gpus } = demandOfJob(definition, "*");
        if (gpus > 0 && !asksForGpus("metronome", site.metronome))
            report.warn("JOB_GPUS_OFF", `${source}/run/gpus`, "this Metronome does not ask for GPUs", {
                value: gpus,
                fix: "add `gpu_scheduling_behavior: restricted` to metronome.settings",
            });
        if (gpus === 0 && allHaveGpus(site, pools) && policy !== "unrestricted")
            report.warn(
                "GPU_AGENTS_ONLY",
                source,
                "all agents that fit this job have GPUs, and Metronome leaves such agents to work that needs GPUs",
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
