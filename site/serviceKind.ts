/** What describes a kind of service on hosts. */
import type { JsonObject } from "../common/json";

/** Kinds of services with a group of their own. */
export const tiers = [
    "zookeeper",
    "masters",
    "marathon",
    "metronome",
    "balancers",
    "names",
    "monitors",
    "workloads",
    "agents",
    "bastions",
    "autoscaler",
] as const;
export type Tier = (typeof tiers)[number];

/** A service as the state or a preview has it. A content may be unknown, or edited on the host. */
export interface ServiceFiles {
    readonly rollout: { readonly tier: string };
    readonly files: Readonly<Record<string, { readonly content: string }>>;
}

/** What previews need to know about a service whose jobs end with it. */
export interface ServiceWork {
    /** Whether the jobs end with this unit of the service. */
    readonly hasJobs: (unit: string) => boolean;
    /** @param status its `/status.json`, possibly from an older version. @returns undefined if that does not say */
    readonly countRunning: (status: JsonObject) => number | undefined;
    /** @returns a clause such as "starts a new run: …"; undefined if finished work still counts after the change */
    readonly describeFreshStart: (before: ServiceFiles, after: ServiceFiles) => string | undefined;
}

export interface ServiceKind {
    /** Without an article, as in "load balancer". */
    readonly title: string;
    /** The title is a name and takes no article. @default false */
    readonly isName?: true;
    /**
     * How the servers of a site depend on each other, which decides how they are restarted:
     *
     * - `quorum`: a majority must serve. One at a time, the leader last.
     * - `leader`: one leads, the others stand by. One at a time, the leader last.
     * - `agent`: tasks run there. Several at a time, drained first where a change would end the tasks.
     * - `independent`: each serves alone. Several at a time.
     * - `timer`: nothing listens.
     */
    readonly servers: "quorum" | "leader" | "agent" | "independent" | "timer";
    /** Stopping one of its servers can change Marathon's leader, which exits when it loses ZooKeeper or the master. @default false */
    readonly upholdsMarathon?: true;
    /** First part of the names of its Pulumi resources. They are addresses in people's states: never change one. */
    readonly resource: string;
    /** Seconds from the restart to healthy: an estimate for the report. */
    readonly restartSec: number;
    /** Security group of virtual machines with the service. @default - the group of all machines is enough */
    readonly securityGroup?: Tier;
    /** Job in Prometheus, and how it gets the metrics: from the service itself or from the site's exporter. @default - not watched */
    readonly job?: { readonly name: string; readonly from: "service" | "exporter" };
    /** Where an independent service of a workload answers 200 while it is healthy. @default "/" */
    readonly healthPath?: string;
    /** A host can run several, each in a tier like `production/NAME`. @default false */
    readonly hasNamedInstances?: true;
    /** @default - a restart loses no work */
    readonly work?: ServiceWork;
}
