/** An instance with persistent volumes keeps what was reserved for it (residentUpdateIsValid of apps and pods in Marathon 1.11). */
import { classifyChange, isPod } from "./change";
import { isResident } from "./defaults";
import type { App } from "./normalizeApp";
import { parseApp, type ParsedApp, type PodContainer } from "./parsed";
import { isUnknownAt } from "../parse";

type Numbers = readonly (number | undefined)[];

const formatSum = (amounts: Numbers): string | undefined =>
    amounts.includes(NaN)
        ? undefined
        : String(Number(amounts.reduce<number>((sum, amount = 0) => sum + amount, 0).toFixed(9)));

const formatPorts = (ports: Numbers): string | undefined =>
    ports.includes(NaN)
        ? undefined
        : `[${[...new Set(ports.filter((port) => port !== undefined))].sort((a, b) => a - b).join(", ")}]`;

function listHostPorts({ containers = [], container, portDefinitions = [] }: ParsedApp): Numbers {
    const mappings = [...containers.flatMap(({ endpoints = [] }) => endpoints), ...(container?.portMappings ?? [])];
    return mappings.length > 0 ? mappings.map(({ hostPort }) => hostPort) : portDefinitions.map(({ port }) => port);
}

/** A value is undefined if the preview does not know it yet. Of a pod, only the sums count. */
function describeReservation(definition: App): Record<string, string | undefined> {
    const parsed = parseApp(definition);
    const { executorResources, containers = [], portDefinitions = [], requirePorts = false } = parsed;
    const parts: PodContainer["resources"][] = isPod(definition)
        ? [executorResources, ...containers.map(({ resources }) => resources)]
        : [parsed];
    const sum = (name: "cpus" | "mem" | "disk" | "gpus") => formatSum(parts.map((part) => part?.[name]));
    return {
        cpus: sum("cpus"),
        mem: sum("mem"),
        disk: sum("disk"),
        gpus: sum("gpus"),
        ports: formatPorts(listHostPorts(parsed)),
        // Marathon assigns another number to each port 0 of an app before it compares them.
        "number of ports": String(portDefinitions.length),
        requirePorts: isUnknownAt(definition, "/requirePorts") ? undefined : String(requirePorts),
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
