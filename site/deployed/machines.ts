/** The virtual machines in a site's state, compared with the plan. */
import type { RecordedResource } from "../../clients/pulumiState";
import type { InstancePlan, OpenStackPlan } from "../plan/types";
import { CLOUD_PROJECTS, type DeployedInstance, IMAGE_LOOKUPS, INSTANCES, SERVICES } from "./resources";

export interface RecordedMachine {
    /** Nova's id. */
    readonly id: string;
    /** The flavor's name; undefined if the flavor is deleted and the host's declaration has changed. */
    readonly flavor: string | undefined;
    readonly bootVolumeGiB: number | undefined;
    /** Why its declaration needs another instance. The engine may replace it for other reasons too. */
    readonly change: string | undefined;
}

export const ANOTHER_IMAGE = "another image";

type Plan = Pick<OpenStackPlan, "instances" | "images">;

/** The ids of the images that new instances get, by the stack file's names; undefined for one that has yet to be looked up. */
export function readImageIds(
    resources: readonly RecordedResource[],
    { images }: Plan,
): Map<string, string | undefined> {
    const lookups = IMAGE_LOOKUPS.list(resources).filter(({ outputs }) => outputs.kind === "image");
    return new Map(
        images.map(({ name, id, generation }) => {
            const { outputs } = lookups.find((lookup) => lookup.outputs.alias === name) ?? {};
            return [name, outputs?.generation === generation ? outputs.found : id];
        }),
    );
}

function compareMachine(
    { resource: { id = "", provider }, metadata = {}, blockDevices = [], outputs }: DeployedInstance,
    next: InstancePlan | undefined,
    imageId: string | undefined,
): RecordedMachine {
    const { "pulumi-mesos-shape": shape = next?.shape, "pulumi-mesos-image": image = imageId } = metadata;
    function findChange(): string | undefined {
        if (next === undefined) return "it is no longer a virtual machine";
        if (next.fate === "kept") return undefined;
        // The name of a program's own provider tells nothing about its project.
        const isSiteProvider = provider?.includes(":openstack:Project$") === true;
        if (isSiteProvider && !provider.includes(`:openstack-${next.project}::`)) return "another project";
        if (shape !== next.shape) return "another flavor, zone or boot volume";
        return image === imageId ? undefined : ANOTHER_IMAGE;
    }
    return {
        id,
        // A refresh empties the name of a deleted flavor.
        flavor: outputs.flavorName || (shape === next?.shape ? next?.flavor : undefined),
        bootVolumeGiB: blockDevices[0]?.volumeSize,
        change: findChange(),
    };
}

/** @returns by host. After a refresh, a machine that was deleted in OpenStack is missing. */
export function readMachines(
    resources: readonly RecordedResource[],
    plan: Plan = { instances: [], images: [] },
): Map<string, RecordedMachine> {
    const planned = new Map(plan.instances.map((instance) => [instance.host, instance]));
    const imageIds = readImageIds(resources, plan);
    const machines = new Map<string, RecordedMachine>();
    for (const instance of INSTANCES.list(resources)) {
        const { resource } = instance;
        // In a program, the name of the site comes before that of the host.
        const host = /\$openstack:compute\/instance:Instance::(?:.*:)?(.+)-instance$/.exec(resource.urn)?.[1];
        if (host === undefined || resource.pendingReplacement === true) continue;
        const next = planned.get(host);
        machines.set(host, compareMachine(instance, next, imageIds.get(next?.image ?? "")));
    }
    return machines;
}

/** The project in which the site has its machines. @param project the stack file's name */
export function readProjectIdentity(
    resources: readonly RecordedResource[],
    project: string,
): { readonly id: string; readonly region: string } | undefined {
    const { outputs } = CLOUD_PROJECTS.list(resources).find((one) => one.outputs.project === project) ?? {};
    return outputs && { id: outputs.projectId ?? "", region: outputs.region ?? "" };
}

/** The hosts that have services, and whether an earlier run has left them out of service. */
export function readHostConditions(resources: readonly RecordedResource[]): Map<string, "complete" | "unfinished"> {
    const hosts = new Map<string, "complete" | "unfinished">();
    for (const { host, service, resource } of SERVICES.list(resources)) {
        const { initErrors = [], pendingReplacement } = resource;
        const isCounted = ["zookeeper", "mesosMaster", "mesosAgent"].includes(service.kind);
        const isUnfinished = pendingReplacement === true || (isCounted && initErrors.length > 0);
        hosts.set(host, isUnfinished ? "unfinished" : (hosts.get(host) ?? "complete"));
    }
    return hosts;
}
