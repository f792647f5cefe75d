/** The resources and the placement that apps, pods and jobs ask for. */
import { asNumber, type Json, type JsonObject, asObject, objectsIn, formatValue } from "../../common/json";
import { roundAmount } from "../mesos/amounts";
import type { Resources } from "../placement/amounts";
import { type Constraint, constraintsOf, type Operator } from "./constraints";
import { type ContainerFeature, type ContainerParts, listNeededFeatures } from "./containerFeatures";
import { isResident, volumesOf } from "./defaults";
import { type DiskDemand, listDiskDemands } from "./disks";
import type { App } from "./normalizeApp";

export type { Resources };

/** What an app, pod or job asks for; the resources are for one instance. */
export interface Demand extends Resources {
    readonly instances: number;
    readonly role: string;
    /** Roles whose resources it may use. @default - "*", its own role and those above it */
    readonly acceptedRoles?: readonly string[];
    readonly constraints: readonly Constraint[];
    readonly hostPorts: readonly number[];
    /** How many further ports the scheduler chooses for it. @default 0 */
    readonly chosenPorts?: number;
    /** Volumes that need disks of their own; `diskMiB` includes them. @default - none */
    readonly disks?: readonly DiskDemand[];
    /** Whether an update must start a new instance before it may stop an old one. */
    readonly startsNewFirst?: boolean;
    /** @default - any agent can start it */
    readonly container?: ContainerDemand;
    /** Without GPUs of its own, it may run on agents that have some. @default - its scheduler decides, and most say no */
    readonly usesGpuAgents?: boolean | undefined;
}

/** What an agent must have to start a task. */
export interface ContainerDemand {
    readonly containerizer: "docker" | "mesos";
    /** Kind of the images that the Mesos containerizer must provide. */
    readonly images?: "docker" | "appc";
    /** Those of the kind docker. @default - none */
    readonly imageNames?: readonly string[];
    /** Of the Mesos containerizer. @default - none */
    readonly features?: readonly ContainerFeature[];
}

const inDocker: ContainerDemand = { containerizer: "docker" };

/** @param images kind of image, if there is one */
const inMesos = (
    images: ContainerDemand["images"],
    parts: ContainerParts,
    names: readonly unknown[] = [],
): ContainerDemand => ({
    containerizer: "mesos",
    images,
    imageNames: images === "docker" ? names.filter((name) => typeof name === "string") : undefined,
    features: listNeededFeatures(parts),
});

const sumVolumes = (definition: JsonObject): number =>
    volumesOf(definition).reduce((sum, { persistent }) => sum + asNumber(asObject(persistent)["size"]), 0);

/** Whether all instances must stay healthy during an update. */
function needsAllHealthy(upgrade: Json | undefined, instances: number): boolean {
    const { minimumHealthCapacity } = asObject(upgrade);
    return (
        typeof minimumHealthCapacity === "number" &&
        instances > 0 &&
        Math.ceil(instances * minimumHealthCapacity) >= instances
    );
}

const keepFixedPorts = (ports: readonly (Json | undefined)[]): number[] =>
    ports.map(asNumber).filter((port) => port > 0);

/** Marathon and Metronome leave out what is reserved for the roles above a nested one. */
function acceptedRolesOf(roles: Json | undefined, role: Json | undefined): string[] | undefined {
    if (Array.isArray(roles)) return roles.map(formatValue);
    return typeof role === "string" && role.includes("/") ? ["*", role] : undefined;
}

function readGpuLabel({ labels }: JsonObject): boolean | undefined {
    const behavior = asObject(labels)["GPU_SCHEDULING_BEHAVIOR"];
    return behavior === undefined ? undefined : behavior === "unrestricted";
}

/** @param fieldKey the key of the attribute's name */
function parseConstraints(constraints: Json | undefined, fieldKey: "fieldName" | "attribute"): Constraint[] {
    return objectsIn(constraints).map(({ [fieldKey]: field, operator, value }) => ({
        field: formatValue(field),
        operator: operator as Operator,
        value: typeof value === "string" ? value : undefined,
    }));
}

/** Host ports that an app fixes, so that an agent can run only one instance. */
export function fixedPortsOf(app: JsonObject): number[] {
    const definitions = app["requirePorts"] === true ? objectsIn(app["portDefinitions"]) : [];
    const mappings = objectsIn(asObject(app["container"])["portMappings"]);
    return keepFixedPorts([...definitions.map(({ port }) => port), ...mappings.map(({ hostPort }) => hostPort)]);
}

function countChosenPorts(app: App): number {
    const mappings = objectsIn(asObject(app["container"])["portMappings"]);
    const isChosen = ({ port }: JsonObject): boolean => app["requirePorts"] !== true || port === 0;
    return mappings.length > 0
        ? mappings.filter(({ hostPort }) => hostPort === 0).length
        : objectsIn(app["portDefinitions"]).filter(isChosen).length;
}

function containerOfApp(app: App): ContainerDemand {
    const { type, docker, appc, linuxInfo } = asObject(app["container"]);
    if (type === "DOCKER") return inDocker;
    const containers = [{ hasImage: (docker ?? appc) !== undefined, gpus: app["gpus"], linuxInfo }];
    const parts = { networks: objectsIn(app["networks"]), volumes: volumesOf(app), containers };
    if (docker !== undefined) return inMesos("docker", parts, [asObject(docker)["image"]]);
    return inMesos(appc === undefined ? undefined : "appc", parts);
}

export function demandOfApp(app: App): Demand {
    const instances = asNumber(app["instances"]);
    return {
        instances,
        cpus: asNumber(app["cpus"]),
        memMiB: asNumber(app["mem"]),
        diskMiB: roundAmount(asNumber(app["disk"]) + sumVolumes(app)),
        disks: listDiskDemands(volumesOf(app)),
        gpus: asNumber(app["gpus"]),
        role: formatValue(app["role"] ?? "*"),
        acceptedRoles: acceptedRolesOf(app["acceptedResourceRoles"], app["role"]),
        usesGpuAgents: readGpuLabel(app),
        constraints: constraintsOf(app["constraints"]),
        hostPorts: fixedPortsOf(app),
        chosenPorts: countChosenPorts(app),
        // Marathon stops resident tasks first, whatever the strategy.
        startsNewFirst: needsAllHealthy(app["upgradeStrategy"], instances) && !isResident(app),
        container: containerOfApp(app),
    };
}

/** Adds up the pod's containers and its executor. */
export function demandOfPod(pod: App): Demand {
    const containers = objectsIn(pod["containers"]);
    const parts = [asObject(pod["executorResources"]), ...containers.map(({ resources }) => asObject(resources))];
    const sum = (resource: string): number =>
        roundAmount(parts.reduce((total, part) => total + asNumber(part[resource]), 0));
    const { placement, upgrade } = asObject(pod["scheduling"]);
    const { acceptedResourceRoles, constraints } = asObject(placement);
    const instances = asNumber(asObject(pod["scaling"])["instances"]);
    const imageNames = objectsIn(containers.map(({ image }) => image ?? null))
        .filter(({ kind }) => kind === "DOCKER")
        .map(({ id }) => id);
    const endpoints = containers.flatMap((container) => objectsIn(container["endpoints"]));
    return {
        instances,
        cpus: sum("cpus"),
        memMiB: sum("mem"),
        diskMiB: roundAmount(sum("disk") + sumVolumes(pod)),
        disks: listDiskDemands(volumesOf(pod)),
        gpus: sum("gpus"),
        role: formatValue(pod["role"] ?? "*"),
        acceptedRoles: acceptedRolesOf(acceptedResourceRoles, pod["role"]),
        usesGpuAgents: readGpuLabel(pod),
        constraints: parseConstraints(constraints, "fieldName"),
        hostPorts: keepFixedPorts(endpoints.map(({ hostPort }) => hostPort)),
        chosenPorts: endpoints.filter(({ hostPort }) => hostPort === 0).length,
        startsNewFirst: needsAllHealthy(upgrade, instances),
        // Task groups run only in the Mesos containerizer.
        container: inMesos(
            containers.some(({ image }) => image !== undefined) ? "docker" : undefined,
            {
                networks: objectsIn(pod["networks"]),
                volumes: volumesOf(pod),
                containers: containers.map(({ image, resources, linuxInfo }) => ({
                    hasImage: image !== undefined,
                    gpus: asObject(resources)["gpus"],
                    linuxInfo,
                })),
            },
            imageNames,
        ),
    };
}

/** The demand of one run of a job. */
export function demandOfJob(job: JsonObject, role: string): Demand {
    const run = asObject(job["run"]);
    const { kind, id } = asObject(asObject(run["ucr"])["image"]);
    const images = kind === "docker" || kind === "appc" ? kind : undefined;
    const containers = [{ hasImage: images !== undefined, gpus: run["gpus"] }];
    const parts = { networks: objectsIn(run["networks"]), volumes: objectsIn(run["volumes"]), containers };
    return {
        instances: 1,
        cpus: asNumber(run["cpus"]),
        memMiB: asNumber(run["mem"]),
        diskMiB: asNumber(run["disk"]),
        gpus: asNumber(run["gpus"]),
        role,
        acceptedRoles: acceptedRolesOf(undefined, role),
        constraints: parseConstraints(asObject(run["placement"])["constraints"], "attribute"),
        hostPorts: [],
        container: run["docker"] !== undefined ? inDocker : inMesos(images, parts, [id]),
    };
}
