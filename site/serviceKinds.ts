/** The kinds of service on hosts. Whatever differs only by kind is read from this table, so that a new kind is described once. */
import type { Tier } from "./plan/securityGroups";
import type { HostSpec, Service } from "./plan/types";

export type ServiceKindName = Service["kind"];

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
    /** First part of the names of its Pulumi resources. They are addresses in people's states: never change one. */
    readonly resource: string;
    /** Seconds from the restart to healthy: an estimate for the report. */
    readonly restartSec: number;
    /** Security group of virtual machines with the service. @default - the group of all machines is enough */
    readonly securityGroup?: Tier;
    /** Job in Prometheus, and how it gets the metrics: from the service itself or from the site's exporter. @default - not watched */
    readonly job?: { readonly name: string; readonly from: "service" | "exporter" };
}

/** In the order in which services depend on each other, which is also the order of a rollout. */
export const serviceKinds: Readonly<Record<ServiceKindName, ServiceKind>> = {
    zookeeper: {
        title: "ZooKeeper",
        isName: true,
        servers: "quorum",
        resource: "zookeeper",
        securityGroup: "zookeeper",
        restartSec: 10,
        job: { name: "zookeeper", from: "exporter" },
    },
    mesosMaster: {
        title: "master",
        servers: "quorum",
        resource: "master",
        securityGroup: "masters",
        restartSec: 15,
        job: { name: "mesos-master", from: "exporter" },
    },
    marathon: {
        title: "Marathon",
        isName: true,
        servers: "leader",
        resource: "marathon",
        securityGroup: "marathon",
        restartSec: 40,
        job: { name: "marathon", from: "exporter" },
    },
    firewall: { title: "firewall", servers: "timer", resource: "firewall", restartSec: 5 },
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
    workQueueCatalog: {
        title: "Work Queue catalog",
        servers: "independent",
        resource: "catalog",
        securityGroup: "workloads",
        restartSec: 5,
        job: { name: "work-queue-catalog", from: "exporter" },
    },
    workQueue: {
        title: "Work Queue",
        isName: true,
        servers: "leader",
        resource: "workQueue",
        securityGroup: "workloads",
        restartSec: 15,
        job: { name: "work-queue", from: "service" },
    },
    campaign: {
        title: "campaign",
        servers: "independent",
        resource: "campaign",
        securityGroup: "workloads",
        restartSec: 5,
        job: { name: "campaign", from: "service" },
    },
    dds: {
        title: "DDS",
        isName: true,
        servers: "leader",
        resource: "dds",
        securityGroup: "workloads",
        restartSec: 15,
        job: { name: "dds", from: "service" },
    },
    delivery: {
        title: "delivery",
        servers: "independent",
        resource: "delivery",
        securityGroup: "workloads",
        restartSec: 5,
        job: { name: "delivery", from: "service" },
    },
    analysis: {
        title: "Dask",
        isName: true,
        servers: "leader",
        resource: "analysis",
        securityGroup: "workloads",
        restartSec: 15,
        job: { name: "analysis", from: "service" },
    },
    autoscaler: {
        title: "autoscaler",
        servers: "independent",
        resource: "autoscaler",
        securityGroup: "autoscaler",
        restartSec: 5,
        job: { name: "autoscaler", from: "service" },
    },
    backup: { title: "backup", servers: "timer", resource: "backup", restartSec: 5 },
    nodeExporter: { title: "node exporter", servers: "independent", resource: "node-exporter", restartSec: 5 },
    monitoring: {
        title: "Prometheus",
        isName: true,
        servers: "independent",
        resource: "monitor",
        securityGroup: "monitors",
        restartSec: 10,
    },
};

/** The title as the subject of a sentence: "the load balancer", "Marathon". */
export function titleInSentence(kind: ServiceKindName): string {
    const { title, isName } = serviceKinds[kind];
    return isName ? title : `the ${title}`;
}

/** Kinds whose servers elect a leader. */
export const hasLeader = (kind: ServiceKindName): boolean => ["quorum", "leader"].includes(serviceKinds[kind].servers);

/** The port for clients; undefined for a kind without one. */
export function servicePort(service: Service): number | undefined {
    if (service.kind === "zookeeper") return service.clientPort;
    return "port" in service ? service.port : undefined;
}

/** Kinds that have a port. */
export const listens = (kind: ServiceKindName): boolean => serviceKinds[kind].servers !== "timer";

/** Kinds of which a host can run several, each in a tier like `production/NAME`. */
export const hasNamedInstances = (kind: string): boolean => kind === "campaign" || kind === "delivery";

/** First part of the name of a service's resource. */
export const resourcePrefix = ({ service, rollout }: Pick<HostSpec, "service" | "rollout">): string =>
    hasNamedInstances(service.kind) ? rollout.tier.replace("/", "-") : serviceKinds[service.kind].resource;
