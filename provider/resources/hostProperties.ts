/** The inputs and outputs of a HostConfig as the engine sees them, where a preview may not know a value. */
import { asObject, type Json, UNKNOWN } from "../../common/json";
import type { HostConfigInputs } from "../host/config";
import type { Observation } from "../host/inspect";
import type { Difference, Path, Properties } from "../wire";

/**
 * A value that a preview does not know yet is usually the old one, because secrets are generated once. Files are the exception: what
 * changes in them must be shown.
 */
export function ignoreUnknown(changes: readonly Difference[], after: Properties): Difference[] {
    return changes.filter(({ path }) => {
        const value = path.reduce<unknown>((inner, key) => (inner as Properties | undefined)?.[key], after);
        return value !== UNKNOWN || path[0] === "files";
    });
}

/** Outputs before the host was inspected: unknown in a preview, empty after a failed creation. */
export function outputsBefore({ host, connection }: HostConfigInputs, preview: boolean): Properties {
    const unseen = preview ? UNKNOWN : "";
    // In a preview of a new machine the whole connection is unknown.
    const { address = unseen } = connection as Partial<HostConfigInputs["connection"]>;
    return { host, address, system: unseen, packages: preview ? UNKNOWN : {} };
}

export const outputsAfter = (config: HostConfigInputs, seen: Observation | undefined): Properties =>
    seen === undefined
        ? outputsBefore(config, true)
        : {
              host: config.host,
              address: config.connection.address,
              system: seen.osName,
              packages: { ...seen.packages },
          };

/** Whether the machine is about to be replaced: the new instance is unknown until the old one is deleted. */
export function isMachineReplaced(before: Properties, after: Properties): boolean {
    const instanceOf = ({ machine }: Properties): Json | undefined =>
        machine === UNKNOWN ? UNKNOWN : (machine as Properties | undefined)?.["instance"];
    const old = instanceOf(before);
    return old !== undefined && old !== UNKNOWN && instanceOf(after) === UNKNOWN;
}

/** Released versions recorded all hosts with each node exporter. Its own address is in its unit too. */
export const isExporterList = ([input, field]: Path, { service }: Properties): boolean =>
    input === "service" && field === "members" && asObject(service)["kind"] === "nodeExporter";
