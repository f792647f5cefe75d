/** Placement constraints of apps and jobs. */
import type { Constraint } from "../../definitions/marathon/constraints";
import type { Agent } from "./model";

function valueOf({ hostname, attributes }: Agent, field: string): string | undefined {
    return field === "hostname" || field === "@hostname" ? hostname : attributes[field];
}

/** The whole value must match, as in Java. */
const matchesPattern = (value: string, pattern: string): boolean => new RegExp(`^(?:${pattern})$`).test(value);

/** Whether the agent may run another instance. @param placed agents of the existing instances, one entry for each instance */
export function isSatisfied({ field, operator, value = "" }: Constraint, agent: Agent, placed: readonly Agent[]): boolean {
    const here = valueOf(agent, field);
    if (here === undefined) {
        return operator === "UNLIKE";
    }
    const there = placed.map((neighbour) => valueOf(neighbour, field));
    const count = there.filter((place) => place === here).length;
    switch (operator) {
        case "UNIQUE":
            return count === 0;
        case "CLUSTER":
            return (value === "" || here === value) && count === there.length;
        case "GROUP_BY": {
            const groups = new Map<string, number>();
            there.forEach((place) => place !== undefined && groups.set(place, (groups.get(place) ?? 0) + 1));
            const minimum = Number(value || 0);
            // As in Marathon 1.11, the groups are full at the number that the other instances were started with.
            if (placed.length >= Math.max(minimum, placed[0]?.target ?? Infinity)) return false;
            if (groups.size < minimum) {
                return !groups.has(here);
            }
            return count <= Math.min(...groups.values(), groups.has(here) ? Infinity : 0);
        }
        case "LIKE":
            return matchesPattern(here, value);
        case "UNLIKE":
            return !matchesPattern(here, value);
        case "MAX_PER":
            return count < Number(value);
        case "IS":
            return here === value;
    }
}
