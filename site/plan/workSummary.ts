/** What `plan` lists of apps, pods and jobs. It has no commands or variables, which may hold passwords. */
import { type Demand, demandOfApp, demandOfJob, demandOfPod } from "../../definitions/marathon";
import type { CheckedItem, CheckedJobItem } from "./workItems";
import { dependenciesOf } from "../../definitions/metronome/dependents";
import { parseJob } from "../../definitions/metronome/parsed";

/** The resources are those of one instance or run. */
interface Summary extends Pick<Demand, "cpus" | "memMiB" | "diskMiB" | "gpus"> {
    readonly id: string;
}

export interface AppSummary extends Summary {
    readonly kind: "app" | "pod";
    readonly instances: number;
}

export interface JobSummary extends Summary {
    /** @default - it runs on demand, or after other jobs */
    readonly schedule?: { readonly cron: string; readonly timezone: string; readonly enabled: boolean };
    /** Ids of the jobs that it runs after. */
    readonly after: readonly string[];
}

/** Sorted by id, with the apps and jobs of workloads. */
export interface WorkSummary {
    readonly apps: readonly AppSummary[];
    readonly jobs: readonly JobSummary[];
}

function summarizeApp({ kind, definition }: CheckedItem): AppSummary {
    const { instances, cpus, memMiB, diskMiB, gpus } = (kind === "app" ? demandOfApp : demandOfPod)(definition);
    return { id: definition.id, kind, instances, cpus, memMiB, diskMiB, gpus };
}

function summarizeJob({ definition, given }: CheckedJobItem): JobSummary {
    const { cpus, memMiB, diskMiB, gpus } = demandOfJob(definition, "*");
    const [written] = parseJob(given).schedules ?? [];
    const schedule = written && {
        cron: written.cron ?? "",
        timezone: written.timezone ?? "UTC",
        enabled: written.enabled !== false,
    };
    const after = dependenciesOf(definition);
    return { id: definition.id, cpus, memMiB, diskMiB, gpus, schedule, after };
}

const byId = (a: Summary, b: Summary): number => (a.id < b.id ? -1 : 1);

export const summarizeWork = (items: readonly CheckedItem[], jobs: readonly CheckedJobItem[]): WorkSummary => ({
    apps: items.map(summarizeApp).sort(byId),
    jobs: jobs.map(summarizeJob).sort(byId),
});
