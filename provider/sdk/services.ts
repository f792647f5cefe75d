/** What runs above the hosts: Marathon's and Metronome's definitions, and the masters' quotas, weights and reservations. */
import * as pulumi from "@pulumi/pulumi";
import type { AppDefinition } from "./definitions/app";
import type { DefinitionOf } from "./definitions/inputs";
import type { JobDefinition } from "./definitions/job";
import type { PodDefinition } from "./definitions/pod";
import type { ScheduleDefinition } from "./definitions/schedule";
import { requirePlugin } from "./pluginEntry";
import type { BalancersInput, MarathonServerInput, MastersInput, ServerInput } from "./servers";
import { joinSite } from "./siteMark";

/** What happens to a deployment that is not finished in time. */
export type LateDeployment = "keep" | "rollBack";

/** With the `server` of a site in the same program, the other arguments default to those that an app in the site's files gets. */
export interface MarathonDefinitionArgs<Definition = Record<string, unknown>> {
    /** The Marathon that runs it. @default - that of the plugin's configuration, `mesos:marathon` */
    readonly server?: pulumi.Input<MarathonServerInput | undefined>;
    /** As in Marathon's API; old spellings are accepted. @open */
    readonly definition: pulumi.Input<Definition>;
    /** Masters whose agents must have room for it: a preview warns otherwise. @default - running agents are not checked */
    readonly agents?: MastersInput;
    /** Masters that are asked for orphaned volumes, and why health checks fail if the deployment is late. @default - those of `agents` */
    readonly mesos?: MastersInput;
    /** Load balancers that must serve an app's new tasks before its deployment ends. Pods are not served. @default - none is asked */
    readonly balancers?: BalancersInput;
    /** How long a deployment may take, seconds. @default 600 */
    readonly timeoutSec?: number;
    /** What happens to a deployment that is not finished in time. @default "keep" */
    readonly onFailure?: LateDeployment;
    /** With `rollBack`, how long the tasks of an update may keep failing while none is healthy, seconds. @default - until `timeoutSec` */
    readonly crashLoopSec?: number;
    /** Other stacks use the same server, so a preview warns if it takes over something that runs. @default false */
    readonly shared?: boolean;
    /** Name of the cluster, with which its consents begin. */
    readonly cluster?: string;
    /** Persistent volumes may be destroyed with their data. With `cluster`, only a consent allows that. @default false */
    readonly confirmed?: boolean;
    /** Ids of all declared apps with persistent volumes, to recognise one that was renamed. @default - a new id is a new app */
    readonly volumeApps?: readonly string[];
}

/** An app of Marathon. It is created or changed when all of its instances run and are healthy. */
export class MarathonApp<Given = unknown> extends pulumi.CustomResource {
    /** The id of the definition, absolute. */
    declare public readonly appId: pulumi.Output<string>;
    /** The server's version of the definition. */
    declare public readonly version: pulumi.Output<string>;

    public constructor(
        name: string,
        args: MarathonDefinitionArgs<DefinitionOf<AppDefinition, Given>>,
        opts?: pulumi.CustomResourceOptions,
    ) {
        requirePlugin();
        super("mesos:index:MarathonApp", name, { ...args, appId: undefined, version: undefined }, joinSite(args, opts));
    }
}

/** A pod of Marathon. */
export class MarathonPod<Given = unknown> extends pulumi.CustomResource {
    /** The id of the definition, absolute. */
    declare public readonly appId: pulumi.Output<string>;
    /** The server's version of the definition. */
    declare public readonly version: pulumi.Output<string>;

    public constructor(
        name: string,
        args: MarathonDefinitionArgs<DefinitionOf<PodDefinition, Given>>,
        opts?: pulumi.CustomResourceOptions,
    ) {
        requirePlugin();
        super("mesos:index:MarathonPod", name, { ...args, appId: undefined, version: undefined }, joinSite(args, opts));
    }
}

export interface MarathonGroupArgs {
    /** The Marathon that runs it. @default - that of the plugin's configuration, `mesos:marathon` */
    readonly server?: pulumi.Input<MarathonServerInput | undefined>;
    /** Absolute, never the root. */
    readonly groupId: string;
    /** Groups and apps that must run first. @default - none */
    readonly dependencies?: readonly string[];
    /** Ids of the declared members. A preview lists what else runs in the group. @default - nothing is listed */
    readonly members?: readonly string[];
    /** Services in the group must have its name as role. For top-level groups only. @default - as the server decides */
    readonly enforceRole?: boolean;
}

/** Settings of a group. Its members are never touched, and it is only deleted when it is empty. */
export class MarathonGroup extends pulumi.CustomResource {
    public constructor(name: string, args: MarathonGroupArgs, opts?: pulumi.CustomResourceOptions) {
        requirePlugin();
        super("mesos:index:MarathonGroup", name, { ...args }, joinSite(args, opts));
    }
}

export interface MetronomeJobArgs<Definition = Record<string, unknown>> {
    /** The Metronome that runs the job. @default - that of the plugin's configuration, `mesos:metronome` */
    readonly server?: pulumi.Input<ServerInput | undefined>;
    /** As in Metronome's API, without schedules. @open */
    readonly definition: pulumi.Input<Definition>;
}

/** A job of Metronome. Its runs are never touched. */
export class MetronomeJob<Given = unknown> extends pulumi.CustomResource {
    /** The id of the definition. */
    declare public readonly jobId: pulumi.Output<string>;

    public constructor(
        name: string,
        args: MetronomeJobArgs<DefinitionOf<JobDefinition, Given>>,
        opts?: pulumi.CustomResourceOptions,
    ) {
        requirePlugin();
        super("mesos:index:MetronomeJob", name, { ...args, jobId: undefined }, joinSite(args, opts));
    }
}

export interface MetronomeScheduleArgs<Definition = Record<string, unknown>> {
    /** The Metronome that runs the job. @default - that of the plugin's configuration, `mesos:metronome` */
    readonly server?: pulumi.Input<ServerInput | undefined>;
    /** Output of the job's resource, so that the job is created first. */
    readonly jobId: pulumi.Input<string>;
    /** As in Metronome's API. @open */
    readonly definition: pulumi.Input<Definition>;
}

/** When a job runs. A job has at most one schedule. */
export class MetronomeSchedule<Given = unknown> extends pulumi.CustomResource {
    /** The id of the definition. */
    declare public readonly scheduleId: pulumi.Output<string>;

    public constructor(
        name: string,
        args: MetronomeScheduleArgs<DefinitionOf<ScheduleDefinition, Given>>,
        opts?: pulumi.CustomResourceOptions,
    ) {
        requirePlugin();
        super("mesos:index:MetronomeSchedule", name, { ...args, scheduleId: undefined }, joinSite(args, opts));
    }
}

/** Amounts of resources, as Mesos names them. */
export interface AmountsArgs {
    /** Number of CPUs. @fraction */
    readonly cpus?: number;
    /** Memory, MiB. @fraction */
    readonly mem?: number;
    /** Disk space, MiB. @fraction */
    readonly disk?: number;
    /** Number of GPUs. @fraction */
    readonly gpus?: number;
}

export interface MesosQuotaArgs extends MastersInput {
    /** Any but `*`, which all frameworks share. */
    readonly role: string;
    /** Most that the role may use. @default - no limit */
    readonly limits?: AmountsArgs;
    /** Kept free for the role. @default - nothing */
    readonly guarantees?: AmountsArgs;
    /** Apply a limit even if the role uses more. @default false */
    readonly force?: boolean;
}

/** The quota of a role. */
export class MesosQuota extends pulumi.CustomResource {
    public constructor(name: string, args: MesosQuotaArgs, opts?: pulumi.CustomResourceOptions) {
        requirePlugin();
        super("mesos:index:MesosQuota", name, { ...args }, joinSite(args, opts));
    }
}

export interface MesosWeightArgs extends MastersInput {
    /** Any but `*`, which all frameworks share. */
    readonly role: string;
    /** More than 0. @fraction */
    readonly weight: number;
}

/** A role's share relative to other roles. Without one, a role has the weight 1. */
export class MesosWeight extends pulumi.CustomResource {
    public constructor(name: string, args: MesosWeightArgs, opts?: pulumi.CustomResourceOptions) {
        requirePlugin();
        super("mesos:index:MesosWeight", name, { ...args }, joinSite(args, opts));
    }
}

/** A machine as its agent registered it, or Mesos does not recognise it. */
export interface MaintainedMachineArgs {
    /** The agent's host name. */
    readonly hostname: string;
    /** The agent's IPv4 address. */
    readonly ip: string;
}

export interface MesosMaintenanceArgs extends MastersInput {
    /** Agents that will be away. */
    readonly machines: readonly MaintainedMachineArgs[];
    /** A time with its zone, e.g. "2027-01-31T22:00:00Z". */
    readonly start: string;
    /** Seconds. @default - no end */
    readonly durationSec?: number;
}

/** A maintenance window for some agents. Other windows stay as they are. */
export class MesosMaintenance extends pulumi.CustomResource {
    public constructor(name: string, args: MesosMaintenanceArgs, opts?: pulumi.CustomResourceOptions) {
        requirePlugin();
        super("mesos:index:MesosMaintenance", name, { ...args }, opts);
    }
}

/** A persistent volume. */
export interface ReservedVolumeArgs {
    /** Size, MiB. */
    readonly sizeMiB: number;
    /** In the task's folder. */
    readonly containerPath: string;
}

export interface MesosReservationArgs extends MastersInput {
    /** As the agent registered it. */
    readonly hostname: string;
    /** Any but `*`. */
    readonly role: string;
    /** What is reserved. `disk` includes the volumes. */
    readonly resources: AmountsArgs;
    /** Ranges, e.g. ["31000-31009"]. @default - none */
    readonly ports?: readonly string[];
    /** Distinguish several reservations of one role. @default - none */
    readonly labels?: Readonly<Record<string, string>>;
    /** Persistent volumes on the reserved disk, by id. @default - none */
    readonly volumes?: Readonly<Record<string, ReservedVolumeArgs>>;
    /** Name of the cluster, with which its consents begin. */
    readonly cluster?: string;
    /** Volumes may be destroyed with their data. With `cluster`, only a consent allows that. @default false */
    readonly confirmed?: boolean;
}

/** Resources of one agent that are kept for a role, reserved by the operator. */
export class MesosReservation extends pulumi.CustomResource {
    public constructor(name: string, args: MesosReservationArgs, opts?: pulumi.CustomResourceOptions) {
        requirePlugin();
        super("mesos:index:MesosReservation", name, { ...args }, joinSite(args, opts));
    }
}
