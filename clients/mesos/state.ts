/** What a leading Mesos master reports about agents, roles, frameworks and maintenance, in the terms of this site. */
import type { Capacity, Reserved } from "../../definitions/marathon";
import { roundAmount } from "../../definitions/mesos/amounts";
import { asNumber, asObject, asString, formatValue, isObject, type JsonObject, objectsIn } from "../../common/json";
import { type NumberRange, parseRange, subtractRanges } from "../../common/ranges";

export interface AgentState {
    readonly id: string;
    readonly hostname: string;
    /** `address:port` */
    readonly address: string;
    /** Why it gets no new tasks. @default - it does */
    readonly trouble?: "disconnected" | "deactivated" | "draining" | "drained";
    readonly version: string;
    /** Everything that it has. */
    readonly total: Capacity;
    /** What no task uses. */
    readonly free: Capacity;
    /** The CPUs of its tasks, by their roles. */
    readonly holders?: ReadonlyMap<string, number>;
}

export interface RoleState {
    readonly name: string;
    /** @default 1 */
    readonly weight?: number | undefined;
    /** By the names of Mesos: "cpus", "mem", "disk", "gpus". */
    readonly limits: Readonly<Record<string, number>>;
    readonly guarantees: Readonly<Record<string, number>>;
    /** What the tasks of the role, and of those below it, hold. */
    readonly allocated?: Readonly<Record<string, number>>;
    /** What tasks and reservations of the role use of its quota. */
    readonly consumed: Readonly<Record<string, number>>;
}

export interface FrameworkState {
    readonly id: string;
    readonly name: string;
    readonly principal: string;
    readonly roles: readonly string[];
    /** Whether it gets offers. */
    readonly active: boolean;
    readonly connected: boolean;
    /** Milliseconds since 1970; 0 when it has never disconnected. */
    readonly disconnectedMs: number;
    /** CPUs in offers that it has neither used nor declined. */
    readonly offeredCpus: number;
}

/** A machine that Mesos expects to be away, or that has been taken down. */
export interface MaintenanceState {
    readonly hostname: string;
    readonly isDown: boolean;
    /** Milliseconds since 1970. */
    readonly startMs: number;
    readonly endMs: number;
}

export interface MesosState {
    readonly agents: readonly AgentState[];
    /** The same agents as `/slaves` lists them. */
    readonly registered: readonly JsonObject[];
    readonly roles: readonly RoleState[];
    readonly frameworks: readonly FrameworkState[];
    readonly maintenance: readonly MaintenanceState[];
}

/** Answers of the leader, by where they come from. */
export interface MesosAnswers {
    /** `/slaves` */
    readonly slaves: unknown;
    /** `/roles` */
    readonly roles: unknown;
    /** The operator API's `GET_FRAMEWORKS`. */
    readonly frameworks: unknown;
    /** `/maintenance/schedule` */
    readonly schedule: unknown;
    /** `/maintenance/status` */
    readonly maintenance: unknown;
}

type Amounts = Omit<Reserved, "role"> & { readonly ports: readonly NumberRange[] };

const nothing: Amounts = { cpus: 0, memMiB: 0, diskMiB: 0, gpus: 0, ports: [] };

/** @param text e.g. "[31000-32000, 33000-33000]" */
const parsePorts = (text: string): NumberRange[] => (text.match(/\d+-\d+/g) ?? []).map(parseRange);

/** @param resources a summary such as `{"cpus": 4, "mem": 8192, "ports": "[31000-32000]"}` */
function parseAmounts(resources: unknown): Amounts {
    const { cpus, mem, disk, gpus, ports } = asObject(resources);
    return {
        cpus: roundAmount(asNumber(cpus)),
        memMiB: asNumber(mem),
        diskMiB: asNumber(disk),
        gpus: asNumber(gpus),
        ports: parsePorts(asString(ports)),
    };
}

function subtractAmounts(from: Amounts, used: Amounts): Amounts {
    const rest = (key: "cpus" | "memMiB" | "diskMiB" | "gpus"): number =>
        Math.max(0, roundAmount(from[key] - used[key]));
    return {
        cpus: rest("cpus"),
        memMiB: rest("memMiB"),
        diskMiB: rest("diskMiB"),
        gpus: rest("gpus"),
        ports: subtractRanges(from.ports, used.ports),
    };
}

function addAmounts(parts: readonly Amounts[]): Amounts {
    return parts.reduce(
        (sum, part) => ({
            cpus: roundAmount(sum.cpus + part.cpus),
            memMiB: sum.memMiB + part.memMiB,
            diskMiB: sum.diskMiB + part.diskMiB,
            gpus: sum.gpus + part.gpus,
            ports: [...sum.ports, ...part.ports],
        }),
        nothing,
    );
}

/** The role that a resource is reserved for; "*" for none. Refined reservations have no `role` of their own. */
const roleOf = ({ role, reservations }: JsonObject): string =>
    asString(role) || asString(objectsIn(reservations).at(-1)?.["role"]) || "*";

/** One element of a list such as `used_resources_full` or the resources of an offer. */
function parseResource({ name, scalar, ranges }: JsonObject): Amounts {
    // The operator's endpoints have {"value": 1} and {"range": […]}, Marathon has 1 and […].
    const amount = isObject(scalar) ? scalar["value"] : scalar;
    const list = isObject(ranges) ? ranges["range"] : ranges;
    const ports = objectsIn(list).map(({ begin, end }): NumberRange => [asNumber(begin), asNumber(end)]);
    return name === "ports" ? { ...nothing, ports } : parseAmounts({ [asString(name)]: amount ?? 0 });
}

/** Adds up a list of resources for each role that they are reserved for. */
export function sumByRole(resources: unknown): ReadonlyMap<string, Amounts> {
    const sums = new Map<string, Amounts>();
    for (const resource of objectsIn(resources)) {
        const role = roleOf(resource);
        sums.set(role, addAmounts([sums.get(role) ?? nothing, parseResource(resource)]));
    }
    return sums;
}

/** @param byRole amounts that are reserved for each role; those of "*" are not reserved */
export function makeCapacity(
    agent: Pick<Capacity, "hostname" | "attributes" | "pool" | "region" | "zone">,
    byRole: ReadonlyMap<string, Amounts>,
): Capacity {
    const reserved = [...byRole].flatMap(([role, amounts]) => (role === "*" ? [] : [{ role, ...amounts }]));
    return { ...agent, ...addAmounts([...byRole.values()]), role: "*", reserved };
}

/**
 * Attributes as constraints see them.
 * @param attributes an object, as in `/slaves`, or a list, as in Marathon's offers
 */
export function parseAttributes(attributes: unknown): Record<string, string> {
    if (isObject(attributes))
        return Object.fromEntries(Object.entries(attributes).map(([name, value]) => [name, formatValue(value)]));
    return Object.fromEntries(
        objectsIn(attributes).map(({ name, text, scalar, set }) => [
            asString(name),
            Array.isArray(set) ? `{${set.map(formatValue).join(",")}}` : formatValue(text ?? scalar),
        ]),
    );
}

function sumCpusByHolder(resources: unknown): Map<string, number> {
    const sums = new Map<string, number>();
    for (const resource of objectsIn(resources).filter(({ name }) => name === "cpus")) {
        const role = asString(asObject(resource["allocation_info"])["role"]);
        if (role !== "") sums.set(role, roundAmount((sums.get(role) ?? 0) + parseResource(resource).cpus));
    }
    return sums;
}

function findTrouble({ active, deactivated, drain_info: drain }: JsonObject): AgentState["trouble"] {
    if (isObject(drain)) return drain["state"] === "DRAINED" ? "drained" : "draining";
    if (deactivated === true) return "deactivated";
    return active === true ? undefined : "disconnected";
}

/** @param poolOf the pool of the agent with a host name */
function parseAgent(agent: JsonObject, poolOf: (hostname: string) => string | undefined): AgentState {
    const hostname = asString(agent["hostname"]);
    const fault = asObject(asObject(agent["domain"])["fault_domain"]);
    const base = {
        hostname,
        attributes: parseAttributes(agent["attributes"]),
        pool: poolOf(hostname) ?? "",
        region: asString(asObject(fault["region"])["name"]) || undefined,
        zone: asString(asObject(fault["zone"])["name"]) || undefined,
    };
    const reserved = Object.entries(asObject(agent["reserved_resources"]));
    const total = new Map([
        ["*", parseAmounts(agent["unreserved_resources"] ?? agent["resources"])],
        ...reserved.map(([role, amounts]) => [role, parseAmounts(amounts)] as const),
    ]);
    const used = Array.isArray(agent["used_resources_full"])
        ? sumByRole(agent["used_resources_full"])
        : new Map([["*", parseAmounts(agent["used_resources"])]]);
    const free = new Map([...total].map(([role, all]) => [role, subtractAmounts(all, used.get(role) ?? nothing)]));
    return {
        id: asString(agent["id"]),
        hostname,
        address: asString(agent["pid"]).split("@").at(-1) ?? "",
        trouble: findTrouble(agent),
        version: asString(agent["version"]),
        total: makeCapacity(base, total),
        free: makeCapacity(base, free),
        holders: sumCpusByHolder(agent["used_resources_full"]),
    };
}

/** @param answer of `/slaves` */
export const parseAgents = (answer: unknown, poolOf: (hostname: string) => string | undefined): AgentState[] =>
    objectsIn(asObject(answer)["slaves"]).map((agent) => parseAgent(agent, poolOf));

const numbersIn = (amounts: unknown): Record<string, number> =>
    Object.fromEntries(
        Object.entries(asObject(amounts)).flatMap(([name, value]) =>
            typeof value === "number" ? [[name, value]] : [],
        ),
    );

function parseRole(role: JsonObject): RoleState {
    const quota = asObject(role["quota"]);
    return {
        name: asString(role["name"]),
        weight: asNumber(role["weight"]) || undefined,
        limits: numbersIn(quota["limit"]),
        guarantees: numbersIn(quota["guarantee"]),
        allocated: numbersIn(role["allocated"] ?? role["resources"]),
        consumed: numbersIn(quota["consumed"] ?? role["resources"]),
    };
}

/** @param answer of `/roles` */
export const parseRoles = (answer: unknown): RoleState[] => objectsIn(asObject(answer)["roles"]).map(parseRole);

const toMs = (time: unknown): number => Math.round(asNumber(asObject(time)["nanoseconds"]) / 1e6);

function parseFramework(framework: JsonObject): FrameworkState {
    const info = asObject(framework["framework_info"]);
    const { id, name, principal, role, roles } = info;
    return {
        id: asString(asObject(id)["value"]),
        name: asString(name),
        principal: asString(principal),
        roles: Array.isArray(roles) ? roles.map(String) : [asString(role) || "*"],
        active: framework["active"] === true,
        connected: framework["connected"] === true,
        disconnectedMs: toMs(framework["unregistered_time"]),
        offeredCpus: addAmounts([...sumByRole(framework["offered_resources"]).values()]).cpus,
    };
}

function parseMaintenance(schedule: unknown, status: unknown): MaintenanceState[] {
    const down = new Set(objectsIn(asObject(status)["down_machines"]).map(({ hostname }) => asString(hostname)));
    const scheduled = objectsIn(asObject(schedule)["windows"]).flatMap((window) => {
        const { start, duration } = asObject(window["unavailability"]);
        const startMs = toMs(start);
        const endMs = duration === undefined ? Infinity : startMs + toMs(duration);
        return objectsIn(window["machine_ids"]).map(({ hostname }) => ({
            hostname: asString(hostname),
            startMs,
            endMs,
        }));
    });
    return scheduled.map((machine) => ({ ...machine, isDown: down.has(machine.hostname) }));
}

export function parseMesosState(
    { slaves, roles, frameworks, schedule, maintenance }: MesosAnswers,
    poolOf: (hostname: string) => string | undefined,
): MesosState {
    return {
        agents: parseAgents(slaves, poolOf),
        registered: objectsIn(asObject(slaves)["slaves"]),
        roles: parseRoles(roles),
        frameworks: objectsIn(asObject(asObject(frameworks)["get_frameworks"])["frameworks"]).map(parseFramework),
        maintenance: parseMaintenance(schedule, maintenance),
    };
}
