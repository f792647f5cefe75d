/** What an agent offers, and the single tests of which the placement rule consists. */
import { type NumberRange, subtractRanges } from "../../common/ranges";
import { type Constraint, allowsText } from "../marathon/constraints";
import { type ContainerFeature, containerFeatures } from "../marathon/containerFeatures";
import type { ContainerDemand } from "../marathon/demand";
import type { Disk } from "../marathon/disks";
import { roundAmount } from "../mesos/amounts";
import { readAttribute } from "../mesos/attributes";
import { combine, type Resources, subtract, sum } from "./amounts";

/** Resources of an agent that are reserved for a role. */
export interface Reserved extends Resources {
    readonly role: string;
    /** Inclusive ranges. @default - none */
    readonly ports?: readonly NumberRange[];
}

/** The agent's flags `--containerizers` and `--image_providers`. */
export interface ContainerSupport {
    readonly containerizers: readonly string[];
    readonly imageProviders: readonly string[];
    /** Of the Mesos containerizer. @default - unknown */
    readonly features?: readonly ContainerFeature[];
}

/** What an agent offers. */
export interface Capacity extends Resources {
    readonly pool: string;
    readonly hostname: string;
    readonly attributes: Readonly<Record<string, string>>;
    /** The role that its resources are reserved for; "*" for none. */
    readonly role: string;
    /** The part of its resources that is reserved for other roles. @default - none */
    readonly reserved?: readonly Reserved[];
    /** Inclusive ranges. */
    readonly ports: readonly NumberRange[];
    readonly region?: string;
    readonly zone?: string;
    /** It is in another region than the masters. @default - unknown */
    readonly isRemote?: boolean;
    /** What starts its containers. @default - unknown */
    readonly containers?: ContainerSupport;
    /** Its disks besides `diskMiB`. @default - unknown, and `diskMiB` includes them */
    readonly disks?: readonly Disk[];
}

/** The agent with only the resources that these roles may use. Empty when it has none for them. */
export function restrictToRoles<Agent extends Capacity>(agent: Agent, roles: ReadonlySet<string>): Agent[] {
    const { reserved = [] } = agent;
    const usable = reserved.filter((part) => roles.has(part.role));
    const others = reserved.filter((part) => !roles.has(part.role));
    const isOpen = roles.has(agent.role);
    if (!isOpen && usable.length === 0) return [];
    const amounts = isOpen ? subtract(agent, sum(others)) : sum(usable);
    const portsOf = (parts: readonly Reserved[]): NumberRange[] => parts.flatMap(({ ports = [] }) => ports);
    return [
        {
            ...agent,
            ...combine(amounts, amounts, roundAmount),
            disks: isOpen ? agent.disks : agent.disks && [],
            ports: isOpen ? subtractRanges(agent.ports, portsOf(others)) : portsOf(usable),
        },
    ];
}

/** The agent's value for the field of a constraint. */
export function valueOn(agent: Capacity, field: string): string | undefined {
    switch (field) {
        case "hostname":
        case "@hostname":
            return agent.hostname;
        case "@region":
            return agent.region;
        case "@zone":
            return agent.zone;
        default:
            return agent.attributes[field];
    }
}

export const allowsAgent = (constraint: Constraint, agent: Capacity): boolean =>
    allowsValue(constraint, valueOn(agent, constraint.field));

/** @param value of the constraint's field on an agent */
export function allowsValue({ operator, value: expected = "" }: Constraint, value: string | undefined): boolean {
    switch (operator) {
        case "LIKE":
            return value !== undefined && allowsText(operator, expected, value);
        case "UNLIKE":
            return value === undefined || allowsText(operator, expected, value);
        case "IS":
            // Marathon reads a number here as Mesos reads attributes.
            return value === (/^\d+(\.\d+)?$/.test(expected) ? readAttribute(expected) : expected);
        case "CLUSTER":
            return value !== undefined && (expected === "" || value === expected);
        default:
            return value !== undefined;
    }
}

/** Only work with a constraint on its region or zone leaves the masters' region. */
export const isInReach = (constraints: readonly Constraint[], { isRemote }: Capacity): boolean =>
    isRemote !== true || constraints.some(({ field }) => field === "@region" || field === "@zone");

export const formatConstraint = ({ field, operator, value }: Constraint): string =>
    [field, operator, value].filter(Boolean).join(" ");

export function hasPorts({ ports }: Capacity, hostPorts: readonly number[]): boolean {
    return hostPorts.every((port) => ports.some(([low, high]) => port >= low && port <= high));
}

export const hasFeature = ({ containers }: Pick<Capacity, "containers">, feature: ContainerFeature): boolean =>
    containers?.features?.includes(feature) ?? true;

/** Whether the agent's containerizers can start such a task. */
export function canStart(agent: Pick<Capacity, "containers">, container: ContainerDemand | undefined): boolean {
    const { containers } = agent;
    if (containers === undefined || container === undefined) return true;
    const { containerizer, images, features = [] } = container;
    return (
        containers.containerizers.includes(containerizer) &&
        (images === undefined || containers.imageProviders.includes(images)) &&
        features.every((feature) => !containerFeatures[feature].isRequired || hasFeature(agent, feature))
    );
}

/** The number in a constraint's value; 0 if it has none. */
const countIn = (value: string): number => (/^\d+$/.test(value) ? Number(value) : 0);

/**
 * Whether Marathon starts one more instance on an agent, after `Constraints.scala` of Marathon 1.11.
 * @param placed the agents of the instances that have the newest configuration, one entry for each instance
 * @param instances the declared number
 */
export function allowsAnother(
    constraint: Constraint,
    agent: Capacity,
    placed: readonly Capacity[],
    instances: number,
): boolean {
    if (!allowsAgent(constraint, agent)) return false;
    const { field, operator, value = "" } = constraint;
    const here = valueOn(agent, field);
    const groups = new Map<string | undefined, number>();
    for (const other of placed) {
        const group = valueOn(other, field);
        groups.set(group, (groups.get(group) ?? 0) + 1);
    }
    const countHere = groups.get(here) ?? 0;
    switch (operator) {
        case "UNIQUE":
            return countHere === 0;
        case "MAX_PER":
            return countHere < countIn(value);
        case "CLUSTER":
            return value !== "" || placed.length === 0 || countHere > 0;
        case "GROUP_BY": {
            const groupCount = countIn(value);
            // How Marathon spreads instances without a number of groups depends on its version.
            if (groupCount === 0) return true;
            if (countHere === 0) return groups.size < groupCount;
            const share = Math.floor(instances / groupCount);
            const surplus = [...groups.values()].reduce((sum, count) => sum + Math.max(0, count - share), 0);
            return countHere < share || (countHere === share && surplus < instances % groupCount);
        }
        default:
            return true;
    }
}
