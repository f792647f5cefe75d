/** An instance with persistent volumes keeps what was reserved for it (residentUpdateIsValid of apps and pods in Marathon 1.11). */
import { asObject, formatValue, type Json, objectsIn, UNKNOWN } from "../../common/json";
import { classifyChange, isPod } from "./change";
import { isResident } from "./defaults";
import type { App } from "./normalizeApp";

type Values = readonly (Json | undefined)[];

const formatSum = (amounts: Values): string | undefined =>
    amounts.includes(UNKNOWN)
        ? undefined
        : String(Number(amounts.reduce<number>((sum, amount) => sum + Number(amount ?? 0), 0).toFixed(9)));

const formatPorts = (ports: Values): string | undefined =>
    ports.includes(UNKNOWN)
        ? undefined
        : `[${[...new Set(ports.filter((port) => typeof port === "number"))].sort((a, b) => a - b).join(", ")}]`;

function listHostPorts({ containers, container, portDefinitions }: App): Values {
    const endpoints = objectsIn(containers).flatMap((part) => objectsIn(part["endpoints"]));
    const mappings = [...endpoints, ...objectsIn(asObject(container)["portMappings"])];
    return mappings.length > 0
        ? mappings.map(({ hostPort }) => hostPort)
        : objectsIn(portDefinitions).map(({ port }) => port);
}

/** A value is undefined if the preview does not know it yet. Of a pod, only the sums count. */
function describeReservation(definition: App): Record<string, string | undefined> {
    const { executorResources, containers, requirePorts = false } = definition;
    const parts = isPod(definition)
        ? [executorResources, ...objectsIn(containers).map(({ resources }) => resources)]
        : [definition];
    const sum = (name: string): string | undefined => formatSum(parts.map((part) => asObject(part)[name]));
    return {
        cpus: sum("cpus"),
        mem: sum("mem"),
        disk: sum("disk"),
        gpus: sum("gpus"),
        ports: formatPorts(listHostPorts(definition)),
        // Marathon assigns another number to each port 0 of an app before it compares them.
        "number of ports": String(objectsIn(definition["portDefinitions"]).length),
        requirePorts: requirePorts === UNKNOWN ? undefined : formatValue(requirePorts),
    };
}

/**
 * The changes that Marathon refuses because of persistent volumes, e.g. `mem 64 → 128`.
 * @param after with the ports that the server has assigned
 */
export function findReservationChanges(before: App, after: App): string[] {
    if (!isResident(before) || classifyChange(before, after).kind === "replace") return [];
    const reserved = describeReservation(before);
    return Object.entries(describeReservation(after)).flatMap(([name, value]) =>
        value === undefined || value === reserved[name] ? [] : `${name} ${reserved[name] ?? ""} → ${value}`,
    );
}
