/** The parts of a site that persistent volumes depend on, in one form for the state and for the program. */
import { instancesOf } from "../../../definitions/marathon/change";
import { volumesOf } from "../../../definitions/marathon/defaults";
import type { PersistentVolume } from "../../../clients/mesos/volumes";
import type { RecordedResource } from "../../../clients/pulumiState";
import { asNumber, asObject, asString, type JsonObject } from "../../../common/json";
import { isProgramWork } from "../../deployed/record";
import type { ReservationPlan } from "../../plan/reservations";
import type { HostSpec } from "../../plan/types";

export interface DeployedService extends Pick<HostSpec, "host" | "service" | "mount"> {
    /** In the state, the content of a file with secrets is not a string. */
    readonly files: Readonly<Record<string, { readonly content: unknown }>>;
}

export interface DeployedItem {
    readonly kind: "app" | "pod";
    /** The normal form; without a role where only the server knows it. */
    readonly definition: JsonObject;
    /** The engine refuses to delete it. */
    readonly isProtected?: boolean;
}

export interface DeployedReservation
    extends Pick<ReservationPlan, "hostname" | "role">, Partial<Pick<ReservationPlan, "labels" | "volumes">> {
    readonly operator?: { readonly principal: string };
    /** The engine refuses to delete it. */
    readonly isProtected?: boolean;
}

export interface VolumeUse {
    readonly services: DeployedService[];
    readonly items: DeployedItem[];
    readonly reservations: DeployedReservation[];
}

export const emptyVolumeUse = (): VolumeUse => ({ services: [], items: [], reservations: [] });

/** Without the resources of a program that its site does not plan: nothing tells whether it still registers those. */
export function readVolumeUse(resources: readonly RecordedResource[]): VolumeUse {
    const use = emptyVolumeUse();
    for (const resource of resources) {
        const { urn, inputs = {}, protect: isProtected } = resource;
        const isChild = /pulumi-mesos:\w+:\w+\$mesos:/.test(urn) && !isProgramWork(resource);
        // A site gives this input to each app and pod with volumes.
        const type = isChild || "volumeApps" in inputs ? /mesos:index:(\w+)::/.exec(urn)?.[1] : undefined;
        const definition = asObject(inputs["definition"]);
        const mount = asString(asObject(inputs["volume"])["mount"]) || undefined;
        if (type === "HostConfig") use.services.push({ ...(inputs as unknown as DeployedService), mount });
        else if (type === "MarathonApp") use.items.push({ kind: "app", definition, isProtected });
        else if (type === "MarathonPod") use.items.push({ kind: "pod", definition, isProtected });
        else if (type === "MesosReservation")
            use.reservations.push({ ...(inputs as unknown as DeployedReservation), isProtected });
    }
    return use;
}

/** A volume that should exist. */
export interface ExpectedVolume extends PersistentVolume {
    /** One for each instance of an app, and at least one: a suspended app keeps its volumes. */
    readonly count: number;
}

export const listItemVolumes = (definition: JsonObject): ExpectedVolume[] =>
    volumesOf(definition)
        .filter(({ persistent }) => persistent !== undefined)
        .map(({ persistent, name, containerPath }) => ({
            id: "",
            app: asString(definition["id"]),
            role: asString(definition["role"]),
            path: asString(name ?? containerPath),
            sizeMiB: asNumber(asObject(persistent)["size"]),
            count: Math.max(1, instancesOf(definition)),
        }));

export const listExpectedVolumes = ({ items, reservations }: VolumeUse): ExpectedVolume[] => [
    ...items.flatMap(({ definition }) => listItemVolumes(definition)),
    ...reservations.flatMap(({ hostname, role, volumes = {} }) =>
        Object.entries(volumes).map(([id, { containerPath: path, sizeMiB }]) => ({
            id,
            hostname,
            role,
            path,
            sizeMiB,
            count: 1,
        })),
    ),
];
