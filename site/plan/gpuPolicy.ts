/** Whether the site's schedulers start tasks without GPUs on agents that have some. */
import type { GpuPolicy } from "../../definitions/placement/rule";

interface Scheduler {
    readonly existing?: unknown;
    readonly features?: readonly string[] | undefined;
    readonly settings?: Readonly<Record<string, unknown>>;
}

/** With or without its defaults. */
export interface GpuSettings {
    readonly masters?: { readonly existing?: unknown; readonly filterGpuResources?: boolean };
    readonly marathon?: Scheduler | undefined;
    readonly metronome?: Scheduler | undefined;
}

/** For Metronome, `gpu_scheduling_behavior` also turns on the feature (MetronomeConfig.scala). */
export function asksForGpus(kind: "marathon" | "metronome", { features = [], settings = {} }: Scheduler): boolean {
    if (kind === "marathon") return features.join().includes("gpu_resources");
    const { gpu_scheduling_behavior: behavior, features_enable: enabled } = settings;
    return behavior !== undefined || (typeof enabled === "string" && enabled.includes("gpu_resources"));
}

/** @returns undefined if others run the scheduler or the masters */
export function findGpuPolicy(site: GpuSettings, kind: "marathon" | "metronome"): GpuPolicy | undefined {
    const { masters, [kind]: scheduler } = site;
    if (scheduler === undefined || scheduler.existing !== undefined || masters?.existing !== undefined)
        return undefined;
    if (masters?.filterGpuResources !== false && !asksForGpus(kind, scheduler)) return "filtered";
    return scheduler.settings?.["gpu_scheduling_behavior"] === "unrestricted" ? "unrestricted" : "restricted";
}
