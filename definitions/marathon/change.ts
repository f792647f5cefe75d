/** Predicts what a change of an app or pod does to its tasks, from the two normal forms. */
import { isObject, type JsonObject } from "../../common/json";
import { changedFields, stableText } from "../compare";
import { isResident, volumesOf } from "./defaults";
import type { App } from "./normalizeApp";

export interface Change {
    /** "none" may still change settings that take effect later; "replace" deletes the app or pod with its volumes. */
    readonly kind: "none" | "scale" | "restart" | "replace";
    /** Number of tasks that are killed. */
    readonly tasks: number;
    /** The changed fields, e.g. `container.docker.image`. */
    readonly causes: readonly string[];
    /** One line for the preview. */
    readonly text: string;
}

/** Lists of an app whose order the server does not keep. */
export const unorderedAppFields = ["acceptedResourceRoles", "constraints", "dependencies", "healthChecks"] as const;

/** The declared number of instances of an app or pod. */
export function instancesOf(definition: JsonObject): number {
    return Number((isObject(definition["scaling"]) ? definition["scaling"] : definition)["instances"] ?? 1);
}

export const isPod = (definition: JsonObject): boolean => Array.isArray(definition["containers"]);

/** Fields that change without a restart. */
const quietFields = new Set([
    "instances",
    "scaling.instances",
    "executorResources.cpus",
    "executorResources.mem",
    "executorResources.disk",
    "executorResources",
]);

function formatPersistentVolumes(definition: JsonObject): string {
    return stableText(volumesOf(definition).filter(({ persistent }) => persistent !== undefined));
}

/** The field for which the server must delete and recreate an app or pod; undefined when it can update it. */
function findReplaceCause(before: App, after: App): string | undefined {
    if (before.id !== after.id) return "id";
    if (!isResident(before) && !isResident(after)) return undefined;
    if (formatPersistentVolumes(before) !== formatPersistentVolumes(after))
        return isPod(after) ? "volumes" : "container.volumes";
    return before["role"] === after["role"] ? undefined : "role";
}

const formatTasks = (count: number): string => `${count} task${count === 1 ? "" : "s"}`;

/**
 * Predicts the effect of a change.
 * @param before normal form of the live definition
 * @param after normal form of the declared one, with the ports that the server has assigned
 */
export function classifyChange(before: App, after: App): Change {
    const causes = changedFields(before, after, isPod(after) ? [] : unorderedAppFields);
    if (causes.length === 0) return { kind: "none", tasks: 0, causes, text: "no change" };
    const [from, to] = [instancesOf(before), instancesOf(after)];
    const replaceCause = findReplaceCause(before, after);
    if (replaceCause !== undefined) {
        const killed = `${formatTasks(from)}${isResident(before) ? " and their volumes" : ""}`;
        const text = `replaces it: kills ${killed}: ${replaceCause}`;
        return { kind: "replace", tasks: from, causes: [replaceCause], text };
    }
    const restartCauses = causes.filter((cause) => !quietFields.has(cause));
    const scaling = `scales ${from} → ${to}`;
    if (restartCauses.length > 0) {
        const restart = from === 0 ? "restarts nothing: no task runs" : `restarts ${formatTasks(from)}`;
        const isMoved = isResident(before) && restartCauses.some((cause) => cause.includes("constraints"));
        const caution = isMoved
            ? "; the agents with its volumes must meet the new constraints, or it cannot start again"
            : "";
        const text = `${restart}${from === to ? "" : ` and ${scaling}`}: ${formatCauses(restartCauses)}${caution}`;
        return { kind: "restart", tasks: from, causes: restartCauses, text };
    }
    if (from !== to) return { kind: "scale", tasks: Math.max(0, from - to), causes, text: scaling };
    return { kind: "none", tasks: 0, causes, text: `restarts nothing: ${causes.join(", ")}` };
}

function formatCauses(causes: readonly string[]): string {
    const shown = causes.slice(0, 5).join(", ");
    return causes.length > 5 ? `${shown} and ${causes.length - 5} more` : shown;
}
