/** The resources and the placement that apps, pods and jobs ask for. */
import type { JsonObject } from "../../common/json";
import { roundAmount } from "../mesos/amounts";
import type { Resources } from "../placement/amounts";
import { type Constraint, constraintsOf, type Operator } from "./constraints";
import { type ContainerFeature, type ContainerParts, listNeededFeatures } from "./containerFeatures";
import { isResident } from "./defaults";
import { type DiskDemand, listDiskDemands } from "./disks";
import type { App } from "./normalizeApp";
import { parseApp, type ParsedApp, type PodContainer, type UpgradeStrategy, type Volume } from "./parsed";
import { parseJob } from "../metronome/parsed";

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
    names: readonly (string | undefined)[] = [],
): ContainerDemand => ({
    containerizer: "mesos",
    images,
    imageNames: images === "docker" ? names.filter((name) => name !== undefined) : undefined,
    features: listNeededFeatures(parts),
});

/** An amount that is not known before `up` counts as none. */
const amountOf = (amount: number | undefined): number => amount || 0;

const sumVolumes = (volumes: readonly Volume[]): number =>
    volumes.reduce((sum, { persistent }) => sum + amountOf(persistent?.size), 0);

/** Whether all instances must stay healthy during an update. */
const needsAllHealthy = ({ minimumHealthCapacity = 0 }: UpgradeStrategy = {}, instances: number): boolean =>
    instances > 0 && Math.ceil(instances * minimumHealthCapacity) >= instances;

const keepFixedPorts = (ports: readonly (number | undefined)[]): number[] =>
    ports.map(amountOf).filter((port) => port > 0);

/** Marathon and Metronome leave out what is reserved for the roles above a nested one. */
function acceptedRolesOf(roles: string[] = [], role: string): string[] | undefined {
    if (roles.length > 0) return roles;
    return role.includes("/") ? ["*", role] : undefined;
}

function readGpuLabel({ labels }: ParsedApp): boolean | undefined {
    const behavior = labels?.["GPU_SCHEDULING_BEHAVIOR"];
    return behavior === undefined ? undefined : behavior === "unrestricted";
}

const toConstraint = (field = "", { operator, value }: { operator?: string; value?: string }): Constraint => ({
    field,
    operator: operator as Operator,
    value,
});

/** Host ports that an app fixes, so that an agent can run only one instance. */
export function fixedPortsOf({ requirePorts, portDefinitions = [], container }: ParsedApp): number[] {
    const definitions = requirePorts === true ? portDefinitions : [];
    const mappings = container?.portMappings ?? [];
    return keepFixedPorts([...definitions.map(({ port }) => port), ...mappings.map(({ hostPort }) => hostPort)]);
}

function countChosenPorts({ requirePorts, portDefinitions = [], container }: ParsedApp): number {
    const mappings = container?.portMappings ?? [];
    return mappings.length > 0
        ? mappings.filter(({ hostPort }) => hostPort === 0).length
        : portDefinitions.filter(({ port }) => requirePorts !== true || port === 0).length;
}

function containerOfApp({ container = {}, networks = [], gpus }: ParsedApp): ContainerDemand {
    const { type, docker, appc, linuxInfo, volumes = [] } = container;
    if (type === "DOCKER") return inDocker;
    const parts = { networks, volumes, containers: [{ hasImage: (docker ?? appc) !== undefined, gpus, linuxInfo }] };
    if (docker !== undefined) return inMesos("docker", parts, [docker.image]);
    return inMesos(appc === undefined ? undefined : "appc", parts);
}

export function demandOfApp(definition: App): Demand {
    const app = parseApp(definition);
    const { role = "*", container: { volumes = [] } = {} } = app;
    const instances = amountOf(app.instances);
    return {
        instances,
        cpus: amountOf(app.cpus),
        memMiB: amountOf(app.mem),
        diskMiB: roundAmount(amountOf(app.disk) + sumVolumes(volumes)),
        disks: listDiskDemands(volumes),
        gpus: amountOf(app.gpus),
        role,
        acceptedRoles: acceptedRolesOf(app.acceptedResourceRoles, role),
        usesGpuAgents: readGpuLabel(app),
        constraints: constraintsOf(app.constraints),
        hostPorts: fixedPortsOf(app),
        chosenPorts: countChosenPorts(app),
        // Marathon stops resident tasks first, whatever the strategy.
        startsNewFirst: needsAllHealthy(app.upgradeStrategy, instances) && !isResident(app),
        container: containerOfApp(app),
    };
}

/** Adds up the pod's containers and its executor. */
export function demandOfPod(definition: App): Demand {
    const pod = parseApp(definition);
    const { role = "*", containers = [], networks = [], volumes = [], scheduling } = pod;
    const parts: PodContainer["resources"][] = [pod.executorResources, ...containers.map(({ resources }) => resources)];
    const sum = (resource: "cpus" | "mem" | "disk" | "gpus"): number =>
        roundAmount(parts.reduce((total, part) => total + amountOf(part?.[resource]), 0));
    const { acceptedResourceRoles, constraints = [] } = scheduling?.placement ?? {};
    const instances = amountOf(pod.scaling?.instances);
    const imageNames = containers.map(({ image }) => (image?.kind === "DOCKER" ? image.id : undefined));
    const endpoints = containers.flatMap((container) => container.endpoints ?? []);
    return {
        instances,
        cpus: sum("cpus"),
        memMiB: sum("mem"),
        diskMiB: roundAmount(sum("disk") + sumVolumes(volumes)),
        disks: listDiskDemands(volumes),
        gpus: sum("gpus"),
        role,
        acceptedRoles: acceptedRolesOf(acceptedResourceRoles, role),
        usesGpuAgents: readGpuLabel(pod),
        constraints: constraints.map((constraint) => toConstraint(constraint.fieldName, constraint)),
        hostPorts: keepFixedPorts(endpoints.map(({ hostPort }) => hostPort)),
        chosenPorts: endpoints.filter(({ hostPort }) => hostPort === 0).length,
        startsNewFirst: needsAllHealthy(scheduling?.upgrade, instances),
        // Task groups run only in the Mesos containerizer.
        container: inMesos(
            containers.some(({ image }) => image !== undefined) ? "docker" : undefined,
            {
                networks,
                volumes,
                containers: containers.map(({ image, resources, linuxInfo }) => ({
                    hasImage: image !== undefined,
                    gpus: resources?.gpus,
                    linuxInfo,
                })),
            },
            imageNames,
        ),
    };
}

/** The demand of one run of a job. */
export function demandOfJob(job: JsonObject, role: string): Demand {
    const { run = {} } = parseJob(job);
    const { networks = [], volumes = [], gpus } = run;
    const { kind, id } = run.ucr?.image ?? {};
    const images = kind === "docker" || kind === "appc" ? kind : undefined;
    const parts = { networks, volumes, containers: [{ hasImage: images !== undefined, gpus }] };
    return {
        instances: 1,
        cpus: amountOf(run.cpus),
        memMiB: amountOf(run.mem),
        diskMiB: amountOf(run.disk),
        gpus: amountOf(gpus),
        role,
        acceptedRoles: acceptedRolesOf(undefined, role),
        constraints: (run.placement?.constraints ?? []).map((one) => toConstraint(one.attribute, one)),
        hostPorts: [],
        container: run.docker !== undefined ? inDocker : inMesos(images, parts, [id]),
    };
}
