/** The parts of a site that persistent volumes depend on, in one form for the state and for the program. */
import * as z from "zod";
import { instancesOf } from "../../../definitions/marathon/change";
import { volumesOf } from "../../../definitions/marathon/defaults";
import type { PersistentVolume } from "../../../clients/mesos/volumes";
import type { RecordedResource } from "../../../clients/pulumiState";
import { formatValue, type JsonObject } from "../../../common/json";
import { isProgramWork } from "../../deployed/record";
import { type DeployedService, RESERVATIONS, SERVICES, WORK } from "../../deployed/resources";
import type { ReservationPlan } from "../../plan/reservations";
import type { HostSpec } from "../../plan/types";

export interface VolumeService extends Pick<HostSpec, "host" | "service" | "mount"> {
    /** In the state, a file with secrets has no content. */
    readonly files: NonNullable<DeployedService["files"]>;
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
    readonly operator?: { readonly principal?: string };
    /** The engine refuses to delete it. */
    readonly isProtected?: boolean;
}

export interface VolumeUse {
    readonly services: VolumeService[];
    readonly items: DeployedItem[];
    readonly reservations: DeployedReservation[];
}

export const emptyVolumeUse = (): VolumeUse => ({ services: [], items: [], reservations: [] });

/** Without the resources of a program that its site does not plan: nothing tells whether it still registers those. */
export function readVolumeUse(resources: readonly RecordedResource[]): VolumeUse {
    const planned = resources.filter(
        (resource) =>
            (/pulumi-mesos:\w+:\w+\$mesos:/.test(resource.urn) && !isProgramWork(resource)) ||
            // A site gives this input to each app and pod with volumes.
            resource.inputs?.["volumeApps"] !== undefined,
    );
    return {
        services: SERVICES.list(planned).map(({ host, service, files = {}, volume }) => ({
            host,
            service,
            files,
            mount: volume?.mount,
        })),
        items: WORK.list(planned).flatMap(({ resource: { type, protect: isProtected }, definition }) =>
            type.endsWith("Job") ? [] : { kind: type.endsWith("App") ? "app" : "pod", definition, isProtected },
        ),
        reservations: RESERVATIONS.list(planned).map(({ hostname, role, labels, volumes, operator, resource }) => ({
            hostname,
            role,
            labels,
            volumes,
            operator,
            isProtected: resource.protect,
        })),
    };
}

/** A volume that should exist. */
export interface ExpectedVolume extends PersistentVolume {
    /** One for each instance of an app, and at least one: a suspended app keeps its volumes. */
    readonly count: number;
}

const persistentSchema = z.object({ size: z.number() });

export const listItemVolumes = (definition: JsonObject): ExpectedVolume[] =>
    volumesOf(definition)
        .filter(({ persistent }) => persistent !== undefined)
        .map(({ persistent, name, containerPath }) => ({
            id: "",
            app: formatValue(definition["id"]),
            role: formatValue(definition["role"]),
            path: formatValue(name ?? containerPath),
            // A preview may not know it.
            sizeMiB: persistentSchema.safeParse(persistent).data?.size ?? 0,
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
