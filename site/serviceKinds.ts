/** The kinds of service on hosts, with those of the workloads. Whatever differs only by kind is read from this table, so that a new kind is described once. */
import type { AccessService, HostSpec, Service } from "./plan/types";
import { kindsAfterWorkloads, kindsBeforeWorkloads, type ProbedService, type ServiceKind } from "../common/serviceKind";
import { workloadTraits } from "./workloads/traits";

export type ServiceKindName = Service["kind"];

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
