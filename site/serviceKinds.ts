/** The kinds of service on hosts. Whatever differs only by kind is read from this table, so that a new kind is described once. */
import type { ProbedService } from "../clients/probe";
import type { AccessService, HostSpec, Service } from "./plan/types";
import type { ServiceKind } from "./serviceKind";
import { workloadTraits } from "./workloads/traits";

export type ServiceKindName = Service["kind"];

const kindsBeforeWorkloads: Readonly<Record<string, ServiceKind>> = {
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
};

const kindsAfterWorkloads: Readonly<Record<string, ServiceKind>> = {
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
    },
    frontPage: {
        title: "front page",
        servers: "independent",
        resource: "front-page",
        securityGroup: "workloads",
        restartSec: 5,
        job: { name: "front-page", from: "exporter" },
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
    },
};

let table: Readonly<Record<ServiceKindName, ServiceKind>> | undefined;

/** In the order in which services depend on each other, which is also the order of a rollout. */
export function serviceKinds(): Readonly<Record<ServiceKindName, ServiceKind>> {
    table ??= Object.fromEntries(
        [kindsBeforeWorkloads, ...workloadTraits.list().map(({ kinds }) => kinds), kindsAfterWorkloads].flatMap(
            (kinds) => Object.entries(kinds),
        ),
    ) as Record<ServiceKindName, ServiceKind>;
    return table;
}

/** The title as the subject of a sentence: "the load balancer", "Marathon". */
export function titleInSentence(kind: ServiceKindName): string {
    const { title, isName } = serviceKinds()[kind];
    return isName ? title : `the ${title}`;
}

/** Kinds whose servers elect a leader. */
export const hasLeader = (kind: ServiceKindName): boolean =>
    ["quorum", "leader"].includes(serviceKinds()[kind].servers);

/** The port for clients; undefined for a kind without one. */
export function servicePort(service: Service): number | undefined {
    if (service.kind === "zookeeper") return service.clientPort;
    return "port" in service ? service.port : undefined;
}

/** Kinds that have a port. */
export const listens = (kind: ServiceKindName): boolean => serviceKinds()[kind].servers !== "timer";

/** What a probe needs to know of a service without a quorum or a leader. */
export const toProbed = (service: AccessService): ProbedService => ({
    ...service,
    healthPath: serviceKinds()[service.kind].healthPath,
});

/** First part of the name of a service's resource. */
export const resourcePrefix = ({ service, rollout }: Pick<HostSpec, "service" | "rollout">): string =>
    serviceKinds()[service.kind].hasNamedInstances
        ? rollout.tier.replace("/", "-")
        : serviceKinds()[service.kind].resource;
