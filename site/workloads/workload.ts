/** A kind of work, as the core sees it. The core loops over the registry and names no workload. */
import type { RecordedResource } from "../../clients/pulumiState";
import type { Definition } from "../../definitions/files";
import type { Issue } from "../../common/issue";
import { Registry } from "../../common/registry";
import type { DeclaredWork, DefinitionReport } from "../checks/definitions/work";
import type { Check } from "../checks/report";
import type { Choices } from "../deployed/choices";
import { oncePerSite } from "../oncePerSite";
import type { Alert } from "../services/monitoring/alerts";
import type { PlanContext } from "../plan/context";
import type { Endpoint, HostSpec, PoolPlan, SchedulerPlan, SitePlan, StatePlan, WorkloadsPlan } from "../plan/types";
import type { HostPort } from "../ports";
import type { FieldClasses } from "../rehearsal/fieldClass";
import type { SiteConfig, SiteDeclaration, WorkloadFields } from "../schema";
import type { Finder } from "../upgrade/changedDefault";
import type { Needs } from "./needs";
import type { ReportedWork } from "./work";

export interface ServicePage {
    /** E.g. "Marathon on bm1". */
    readonly title: string;
    readonly url: string;
}

/** What the core reads of a workload's plan. */
export interface Parts {
    /** In the order in which they are created. */
    readonly services: readonly HostSpec[];
    /** Their state in ZooKeeper is protected, backed up and restored. */
    readonly frameworks: readonly SchedulerPlan[];
    /** Nodes in ZooKeeper besides those of its frameworks. After a restore, each lacks its `COMPLETE_NODE`. */
    readonly states: readonly (StatePlan & {
        /** A line for the summary of that restore: what the administrator has left to do. */
        readonly afterRestore: string;
    })[];
    /** Besides those of its frameworks. */
    readonly pages: readonly ServicePage[];
    /** Tasks that serve metrics for Prometheus at a fixed place. */
    readonly scrapes: readonly (Endpoint & { readonly job: string })[];
    readonly alerts: readonly { readonly group: string; readonly alert: Alert }[];
}

/** What runs on the agents after a restore, and what the backup has. */
export interface RestoredFramework {
    readonly kind: SchedulerPlan["kind"];
    readonly taskIds: readonly string[];
    /** @param path below the framework's own */
    readonly hasNode: (path: string) => boolean;
}

/** What is known about the hosts before a run. */
export interface HostSoftware {
    /** Of an installed package. */
    findVersion(host: string, name: string): string | undefined;
    /** `PRETTY_NAME` of /etc/os-release. */
    findSystem(host: string): string | undefined;
}

/** Folders in which each file declares one piece of work. */
export interface WorkFolders {
    /** The field of `workloads` that lists them. */
    readonly field: string;
    /** By a file's `kind`, the field of `workloads` that gets its entry. */
    readonly sections: Readonly<Record<string, string>>;
}

/** Every function is also called for sites that do not declare the workload. */
export interface Workload extends WorkloadFields {
    /** Its key in `WorkPlan.workloads`. */
    readonly name: string;
    readonly folders?: WorkFolders;
    /** The fix for each field that an earlier version had, by its path. */
    readonly removedFields?: Readonly<Record<string, string>>;
    /** Fills in what follows from it elsewhere in the site, such as the rights of principals. It precedes the checks. */
    readonly complete?: (site: SiteConfig, declared: SiteDeclaration) => SiteConfig;
    /** Fills in what the state must remember, such as users. It follows the checks, and must not add faults. */
    readonly choose?: (site: SiteConfig, choices: Choices, resources: readonly RecordedResource[]) => SiteConfig;
    /** Its fields whose defaults differ from what is deployed. */
    readonly findChangedDefaults?: Finder;
    /** Those of its services in a state, if the site may choose them. */
    readonly listDeployedPorts?: (resources: readonly RecordedResource[]) => readonly HostPort[];
    /** @returns warnings about the change from what is deployed */
    readonly checkDeployed?: (site: SiteConfig, resources: readonly RecordedResource[]) => Issue[];
    /** @returns errors about the change from what the state records */
    readonly refuseChange?: (site: SiteConfig, resources: readonly RecordedResource[]) => Issue[];
    /** What a rehearsal does with each of its fields. Whatever acts by itself is dropped. */
    readonly rehearsal: FieldClasses;
    /** The site may have faults. */
    readonly listNeeds: (site: SiteConfig) => Partial<Needs>;
    readonly check: Check;
    /** @returns warnings for a preview, about programs on different hosts that do not work together */
    readonly checkSoftware?: (site: SiteConfig, plan: SitePlan, software: HostSoftware) => Issue[];
    /** By the code of an error about an unknown name, the section in which its check has looked for that name. */
    readonly referencedSections?: Readonly<Record<string, string>>;
    /** Its fields of the plan, as it adds them to `WorkloadsPlan`. */
    readonly plan: (context: PlanContext, pools: readonly PoolPlan[]) => Partial<WorkloadsPlan>;
    /** Adds what its tasks need on an agent. */
    readonly extendAgent?: (context: PlanContext, pool: string, agent: HostSpec) => HostSpec;
    readonly listParts: (plan: WorkloadsPlan) => Partial<Parts>;
    /** What `status` lists and `why` explains, besides its apps and jobs. */
    readonly reportWork?: (site: SiteConfig, plan: WorkloadsPlan) => ReportedWork[];
    /** Its apps and jobs, which are checked like those from files. */
    readonly listDefinitions?: (site: SiteConfig, plan: SitePlan) => Definition[];
    /** Checks all apps and jobs of the site against it. */
    readonly checkDefinitions?: (work: DeclaredWork, report: DefinitionReport) => void;
    /** @returns a line for each piece of its work that is newer than the backup and cannot be recovered */
    readonly findLostWork?: (framework: RestoredFramework) => string[];
}

export const workloads = new Registry<Workload>("workloads");

/** With the name of each workload. */
export const listAllNeeds = oncePerSite((site) =>
    workloads.list().map((workload) => ({ workload: workload.name, needs: workload.listNeeds(site) })),
);

/** One kind of need, of all workloads. */
export const listNeeds = <K extends keyof Needs>(site: SiteConfig, kind: K): Needs[K][number][] =>
    listAllNeeds(site).flatMap<Needs[K][number]>(({ needs }) => needs[kind] ?? []);

/** One kind of part, of all workloads. */
export const listParts = <K extends keyof Parts>(plan: Pick<SitePlan, "workloads">, kind: K): Parts[K][number][] =>
    workloads.list().flatMap<Parts[K][number]>((workload) => workload.listParts(plan.workloads)[kind] ?? []);

/** Every Mesos framework that the site runs: Marathon, Metronome and its own. */
export const listSchedulerPlans = (plan: Pick<SitePlan, "schedulers" | "workloads">): SchedulerPlan[] => [
    ...plan.schedulers,
    ...listParts(plan, "frameworks"),
];

export const listReportedWork = (site: SiteConfig, plan: Pick<SitePlan, "workloads">): ReportedWork[] =>
    workloads.list().flatMap((workload) => workload.reportWork?.(site, plan.workloads) ?? []);
