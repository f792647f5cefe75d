/** The agents that the leading master knows, from `/slaves` (`SlavesWriter` in src/master/readonly_handler.cpp of Mesos). */
import * as z from "zod";
import { groupBy } from "../../common/groupBy";
import { type NumberRange, parseRange, subtractRanges } from "../../common/ranges";
import { listOf, parseAnswer } from "../answer";
import type { Capacity, Reserved } from "../../definitions/marathon";
import { roundAmount } from "../../definitions/mesos/amounts";
import {
    domainSchema,
    listPorts,
    type MasterPages,
    pidSchema,
    type Resource,
    resourceSchema,
    roleOf,
    sumScalars,
} from "./messages";

export interface AgentState {
    readonly id: string;
    readonly hostname: string;
    /** Without the port. */
    readonly address: string;
    /** Why it gets no new tasks. @default - it does */
    readonly trouble?: "disconnected" | "deactivated" | "draining" | "drained";
    /** Everything that it has. */
    readonly total: Capacity;
    /** What no task uses. */
    readonly free: Capacity;
    /** The CPUs of its tasks, by their roles. */
    readonly holders?: ReadonlyMap<string, number>;
}

export interface AgentDescription {
    readonly id: string;
    readonly hostname: string;
    readonly region?: string;
    readonly zone?: string;
    readonly attributes: Readonly<Record<string, string | number>>;
}

type Amounts = Omit<Reserved, "role"> & { readonly ports: readonly NumberRange[] };

export interface RegisteredAgent extends AgentState, AgentDescription {
    readonly port: number;
    readonly version: string | undefined;
    readonly isActive: boolean;
    /** Of all roles, also of those that the reader may not view. */
    readonly load: { readonly total: Amounts; readonly used: Amounts };
    /** With reservations and volumes. */
    readonly resources: Readonly<Record<"reserved" | "unreserved" | "used", readonly Resource[]>>;
}

export interface AgentList {
    readonly agents: readonly RegisteredAgent[];
    /** A new leader knows these only from its registry. Their tasks count as running while it waits for them. */
    readonly awaited: readonly Pick<AgentState, "id" | "hostname">[];
}

const NOTHING: Amounts = { cpus: 0, memMiB: 0, diskMiB: 0, gpus: 0, ports: [] };

/** E.g. `{"cpus": 4, "mem": 8192, "ports": "[31000-32000]"}`. A resource that is not named has no amount. */
const summarySchema = z
    .object({ cpus: z.number(), mem: z.number(), disk: z.number(), gpus: z.number(), ports: z.string() })
    .partial()
    .transform(({ cpus = 0, mem = 0, disk = 0, gpus = 0, ports }): Amounts => ({
        cpus: roundAmount(cpus),
        memMiB: mem,
        diskMiB: disk,
        gpus,
        ports: ports?.match(/\d+-\d+/g)?.map(parseRange) ?? [],
    }));

/** The fields that an agent's own `/state` has too. */
export const agentFields = {
    id: z.string(),
    hostname: z.string(),
    domain: domainSchema,
    attributes: z.record(z.string(), z.union([z.string(), z.number()])).default({}),
    reserved_resources_full: z.record(z.string(), z.array(resourceSchema)).default({}),
};

const agentSchema = z.object({
    ...agentFields,
    pid: pidSchema,
    version: z.string().optional(),
    active: z.boolean(),
    // Mesos 1.9 has added these two.
    deactivated: z.boolean().optional(),
    drain_info: z.object({ state: z.string() }).optional(),
    resources: summarySchema,
    used_resources: summarySchema,
    unreserved_resources: summarySchema.optional(),
    reserved_resources: z.record(z.string(), summarySchema).default({}),
    unreserved_resources_full: listOf(resourceSchema),
    used_resources_full: z.array(resourceSchema).optional(),
});

const listSchema = z.object({
    slaves: z.array(agentSchema),
    recovered_slaves: listOf(z.object({ id: z.string(), hostname: z.string() })),
});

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

const addAmounts = (sum: Amounts, part: Amounts): Amounts => ({
    cpus: roundAmount(sum.cpus + part.cpus),
    memMiB: sum.memMiB + part.memMiB,
    diskMiB: sum.diskMiB + part.diskMiB,
    gpus: sum.gpus + part.gpus,
    ports: [...sum.ports, ...part.ports],
});

export const sumResources = (resources: readonly Omit<Resource, "type">[]): Amounts => ({
    cpus: sumScalars(resources, "cpus"),
    memMiB: sumScalars(resources, "mem"),
    diskMiB: sumScalars(resources, "disk"),
    gpus: sumScalars(resources, "gpus"),
    ports: listPorts(resources),
});

/** Adds up resources for each role that they are reserved for. */
export const sumByRole = (resources: readonly Omit<Resource, "type">[]): ReadonlyMap<string, Amounts> =>
    new Map(Array.from(groupBy(resources, roleOf), ([role, same]) => [role, sumResources(same)]));

/** @param byRole amounts that are reserved for each role; those of "*" are not reserved */
export function makeCapacity(
    agent: Pick<Capacity, "hostname" | "attributes" | "pool" | "region" | "zone">,
    byRole: ReadonlyMap<string, Amounts>,
): Capacity {
    const reserved = [...byRole].flatMap(([role, amounts]) => (role === "*" ? [] : [{ role, ...amounts }]));
    return { ...agent, ...[...byRole.values()].reduce(addAmounts, NOTHING), role: "*", reserved };
}

function sumCpusByHolder(resources: readonly Resource[]): Map<string, number> {
    const sums = new Map<string, number>();
    for (const [role, held] of groupBy(resources, ({ allocation_info: holder }) => holder?.role))
        if (role !== undefined && held.some(({ name }) => name === "cpus")) sums.set(role, sumScalars(held, "cpus"));
    return sums;
}

/** Mesos also calls a drained agent inactive. */
function findTrouble({ active, deactivated, drain_info: drain }: z.infer<typeof agentSchema>): AgentState["trouble"] {
    if (drain !== undefined) return drain.state === "DRAINED" ? "drained" : "draining";
    if (deactivated === true) return "deactivated";
    return active ? undefined : "disconnected";
}

function toAgent(agent: z.infer<typeof agentSchema>, pool = ""): RegisteredAgent {
    const { id, hostname, domain, attributes, used_resources_full: held } = agent;
    const texts = Object.entries(attributes).map(([name, value]) => [name, String(value)] as const);
    const place = { hostname, attributes: Object.fromEntries(texts), pool, ...domain };
    const total = new Map([
        ["*", agent.unreserved_resources ?? agent.resources],
        ...Object.entries(agent.reserved_resources),
    ]);
    const used = held === undefined ? new Map([["*", agent.used_resources]]) : sumByRole(held);
    const free = new Map([...total].map(([role, all]) => [role, subtractAmounts(all, used.get(role) ?? NOTHING)]));
    return {
        id,
        hostname,
        attributes,
        ...domain,
        ...agent.pid,
        version: agent.version,
        isActive: agent.active,
        trouble: findTrouble(agent),
        total: makeCapacity(place, total),
        free: makeCapacity(place, free),
        holders: sumCpusByHolder(held ?? []),
        load: { total: agent.resources, used: agent.used_resources },
        resources: {
            reserved: Object.values(agent.reserved_resources_full).flat(),
            unreserved: agent.unreserved_resources_full,
            used: held ?? [],
        },
    };
}

/** @param poolOf the pool of the agent with a host name. @default - none is known */
export function parseAgentList(answer: unknown, poolOf?: (hostname: string) => string | undefined): AgentList {
    const { slaves, recovered_slaves: awaited } = parseAnswer(listSchema, answer, "the master's list of agents");
    return { agents: slaves.map((agent) => toAgent(agent, poolOf?.(agent.hostname))), awaited };
}

/** @param id of the only agent to list. @default - all */
export async function readAgentList(
    master: MasterPages,
    { id, poolOf }: { readonly id?: string; readonly poolOf?: (hostname: string) => string | undefined } = {},
): Promise<AgentList> {
    const query = id === undefined ? "" : `?slave_id=${encodeURIComponent(id)}`;
    return parseAgentList(await master.readPath(`/slaves${query}`), poolOf);
}

/** @returns undefined when it is not registered */
export const readAgent = async (master: MasterPages, id: string): Promise<RegisteredAgent | undefined> =>
    (await readAgentList(master, { id })).agents.find((agent) => agent.id === id);
