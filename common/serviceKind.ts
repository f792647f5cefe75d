/** What describes a kind of service on hosts, and the core's own kinds. The plugin and the exporter read them without the planners. */
import type { JsonObject } from "./json";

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

/** What a health probe needs to know about a service. */
export interface ProbedService {
    readonly kind: string;
    readonly port: number;
    /** Set for a name server: a domain that it is responsible for. */
    readonly domain?: string;
    /** @default - that of its kind in the core, or "/" */
    readonly healthPath?: string;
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
    /** Where an independent service answers 200 while it is healthy. @default "/" */
    readonly healthPath?: string;
    /** A host can run several, each in a tier like `production/NAME`. @default false */
    readonly hasNamedInstances?: true;
    /** @default - a restart loses no work */
    readonly work?: ServiceWork;
}

/** The core's kinds, in the order of a rollout. Those of the workloads come between the two parts. */
export const kindsBeforeWorkloads = {
    firewall: { title: "firewall", servers: "timer", resource: "firewall", restartSec: 5 },
    zookeeper: {
        title: "ZooKeeper",
        isName: true,
        servers: "quorum",
        upholdsMarathon: true,
        resource: "zookeeper",
        securityGroup: "zookeeper",
        restartSec: 10,
        job: { name: "zookeeper", from: "exporter" },
    },
    mesosMaster: {
        title: "master",
        servers: "quorum",
        upholdsMarathon: true,
        resource: "master",
        securityGroup: "masters",
        restartSec: 15,
        job: { name: "mesos-master", from: "exporter" },
    },
    marathon: {
        title: "Marathon",
        isName: true,
        servers: "leader",
        upholdsMarathon: true,
        resource: "marathon",
        securityGroup: "marathon",
        restartSec: 40,
        job: { name: "marathon", from: "exporter" },
    },
    metronome: {
        title: "Metronome",
        isName: true,
        servers: "leader",
        resource: "metronome",
        securityGroup: "metronome",
        restartSec: 40,
        job: { name: "metronome", from: "exporter" },
    },
    loadBalancer: {
        title: "load balancer",
        servers: "independent",
        resource: "balancer",
        securityGroup: "balancers",
        restartSec: 5,
        job: { name: "load-balancer", from: "exporter" },
        healthPath: "/healthy",
    },
    nameServer: {
        title: "name server",
        servers: "independent",
        resource: "names",
        securityGroup: "names",
        restartSec: 5,
        job: { name: "name-server", from: "exporter" },
    },
    mesosAgent: {
        title: "agent",
        servers: "agent",
        resource: "agent",
        securityGroup: "agents",
        restartSec: 15,
        job: { name: "mesos-agent", from: "exporter" },
    },
} as const satisfies Record<string, ServiceKind>;

export const kindsAfterWorkloads = {
    relay: {
        title: "relay",
        servers: "independent",
        resource: "relay",
        securityGroup: "workloads",
        restartSec: 5,
        job: { name: "relay", from: "exporter" },
        hasNamedInstances: true,
    },
    autoscaler: {
        title: "autoscaler",
        servers: "independent",
        resource: "autoscaler",
        securityGroup: "autoscaler",
        restartSec: 5,
        job: { name: "autoscaler", from: "service" },
        healthPath: "/health",
    },
    frontPage: {
        title: "front page",
        servers: "independent",
        resource: "front-page",
        securityGroup: "workloads",
        restartSec: 5,
        job: { name: "front-page", from: "exporter" },
        healthPath: "/health",
    },
    login: {
        title: "login proxy",
        servers: "independent",
        resource: "login",
        securityGroup: "balancers",
        restartSec: 5,
        job: { name: "login", from: "service" },
        healthPath: "/health",
    },
    backup: { title: "backup", servers: "timer", resource: "backup", restartSec: 5 },
    dataBackup: { title: "data backup", servers: "timer", resource: "data-backup", restartSec: 5 },
    nodeExporter: { title: "node exporter", servers: "independent", resource: "node-exporter", restartSec: 5 },
    monitoring: {
        title: "Prometheus",
        isName: true,
        servers: "independent",
        resource: "monitor",
        securityGroup: "monitors",
        restartSec: 10,
        healthPath: "/-/ready",
    },
} as const satisfies Record<string, ServiceKind>;

export const coreKinds = { ...kindsBeforeWorkloads, ...kindsAfterWorkloads };

/** The names of the core's kinds whose servers depend on each other in this way. */
export type CoreKindWith<S extends ServiceKind["servers"]> = {
    [K in keyof typeof coreKinds]: (typeof coreKinds)[K]["servers"] extends S ? K : never;
}[keyof typeof coreKinds];
