/** What changes on a machine while it runs: its properties in Nova, and the size of the file system on its data volume. */
import type { OpenStack, Server } from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import type { Connection } from "../../clients/ssh/connection";
import type { Ssh } from "../../clients/ssh/ssh";
import { HostUnreachableError } from "../../common/errors";
import { growVolume, measureVolume, type SizedVolume } from "../host/volume";
import { type CheckFailure, checkThat, type Context, warnKeptAsRecorded } from "./resource";

export interface MachineInputs {
    readonly host: string;
    /** Nova's id of the instance. */
    readonly instance: string;
    readonly cloud: CloudRef;
    readonly connection: Connection;
    readonly metadata?: Readonly<Record<string, string>>;
    readonly volume?: SizedVolume;
    readonly offline?: boolean;
}

export const checkVolumeSize = ({ volume: before }: MachineInputs, { host, volume }: MachineInputs): CheckFailure[] =>
    before === undefined || volume?.id !== before.id
        ? []
        : checkThat(
              !(volume.sizeGiB < before.sizeGiB),
              "",
              `${host}: its data volume has ${before.sizeGiB} GiB, and cannot shrink to ${volume.sizeGiB}\n  fix: set dataVolume.sizeGiB to ${before.sizeGiB} or more`,
          );

/** Properties that were never declared stay: the cloud and other tools set some. */
export async function updateMetadata(
    connect: (cloud: CloudRef) => OpenStack,
    { cloud, instance, metadata = {} }: MachineInputs,
    before: MachineInputs["metadata"] = {},
): Promise<void> {
    const removed = Object.keys(before).filter((name) => !Object.hasOwn(metadata, name));
    const isChanged = Object.entries(metadata).some(([name, value]) => before[name] !== value);
    if (isChanged || removed.length > 0) await connect(cloud).updateMetadata(instance, metadata, removed);
}

/** @returns why it has to wait, if the host is out of reach */
export async function growFileSystem(ssh: Ssh, inputs: MachineInputs, context: Context): Promise<string | undefined> {
    const { host, connection, volume, offline } = inputs;
    if (volume === undefined) return undefined;
    try {
        if (offline === true) throw new HostUnreachableError(host, "data volume", "it is declared offline");
        for (const change of await growVolume(ssh, host, connection, volume)) context.log("info", `${host}: ${change}`);
        return undefined;
    } catch (error) {
        if (!(error instanceof HostUnreachableError)) throw error;
        const message = `${host}: growing the file system on ${volume.mount} stays pending: ${error.reason}\n  fix: when the host is back, run up`;
        context.log("warning", message, { kind: "pending" });
        return error.reason;
    }
}

/** Logs the drift. @returns the inputs that describe the machine as it is */
export async function observeMachine(
    ssh: Ssh,
    { host, connection, metadata, volume, offline }: MachineInputs,
    server: Server,
    context: Context,
): Promise<Pick<MachineInputs, "metadata" | "volume">> {
    const present: Record<string, string> = {};
    for (const [name, declared] of Object.entries(metadata ?? {})) {
        const value = server.metadata[name];
        if (value !== undefined) present[name] = value;
        if (value !== declared)
            context.log(
                "warning",
                `${host}: its property ${name} is ${value === undefined ? "missing" : `"${value}"`}`,
            );
    }
    const observed = { metadata: metadata && present, volume };
    if (volume === undefined || server.status !== "ACTIVE" || offline === true) return observed;
    const sizeGiB = await measureVolume(ssh, host, connection, volume).catch((error: unknown) => {
        warnKeptAsRecorded(context, error);
        return undefined;
    });
    if (sizeGiB === undefined || sizeGiB >= volume.sizeGiB) return observed;
    context.log(
        "warning",
        `${host}: the file system on ${volume.mount} has only ${sizeGiB} of the volume's ${volume.sizeGiB} GiB`,
    );
    return { ...observed, volume: { ...volume, sizeGiB } };
}
