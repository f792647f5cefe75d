/** Running agents as the masters report them: a preview checks apps against them where the stack declares no agents. */
import type { Capacity, Demand } from "../../definitions/marathon";
import { formatAttribute } from "../../definitions/mesos/attributes";
import type { Agent, OperatorApi } from "../../clients/mesos/client";
import { allowsAgent, allowsAnother } from "../../definitions/placement/agents";
import { rolesOf } from "../../definitions/placement/rule";
import { asNumber, asString, type JsonObject, asObject, objectsIn } from "../../common/json";
import type { NumberRange } from "../../common/ranges";

/** An agent in an answer of the operator API. */
export type LiveAgent = JsonObject;

const rangesOf = (ranges: unknown): NumberRange[] =>
    objectsIn(asObject(ranges)["range"]).map(({ begin, end }) => [asNumber(begin), asNumber(end)]);

/** The last reservation counts; older answers have a role instead. */
const roleOf = ({ reservations, role }: JsonObject): string =>
    asString(objectsIn(reservations).at(-1)?.["role"]) || asString(role) || "*";

/** An attribute's value as constraints see it. */
function attributeOf({ text, scalar, ranges }: JsonObject): string {
    if (text !== undefined) return asString(asObject(text)["value"]);
    if (scalar !== undefined) return formatAttribute({ type: "scalar", scalar: asNumber(asObject(scalar)["value"]) });
    return formatAttribute({ type: "ranges", ranges: rangesOf(ranges) });
}

/** What an agent offers to a framework with these roles. */
function capacityOf(agent: LiveAgent, roles: ReadonlySet<string>): Capacity {
    const info = asObject(agent["agent_info"]);
    const domain = asObject(asObject(info["domain"])["fault_domain"]);
    const usable = objectsIn(agent["total_resources"]).filter((resource) => roles.has(roleOf(resource)));
    const sumOf = (wanted: string): number =>
        usable
            .filter(({ name }) => name === wanted)
            .reduce((total, { scalar }) => total + asNumber(asObject(scalar)["value"]), 0);
    return {
        pool: "running agents",
        hostname: asString(info["hostname"]),
        attributes: Object.fromEntries(
            objectsIn(info["attributes"]).map((attribute) => [asString(attribute["name"]), attributeOf(attribute)]),
        ),
        cpus: sumOf("cpus"),
        memMiB: sumOf("mem"),
        diskMiB: sumOf("disk"),
        gpus: sumOf("gpus"),
        role: [...roles][0] ?? "*",
        ports: usable.filter(({ name }) => name === "ports").flatMap(({ ranges }) => rangesOf(ranges)),
        region: asString(asObject(domain["region"])["name"]) || undefined,
        zone: asString(asObject(domain["zone"])["name"]) || undefined,
    };
}

/** The agents in the form that `checkFit` takes. */
export const capacitiesFor = (agents: readonly LiveAgent[], demand: Demand): Capacity[] =>
    agents.map((agent) => capacityOf(agent, rolesOf(demand)));

/** Whether the constraints allow one more instance on one of the other agents, while one runs on this agent. */
export function allowsElsewhere({ constraints }: Demand, own: Agent, others: readonly Agent[]): boolean {
    const describe = ({ info = {} }: Agent): Capacity => capacityOf({ agent_info: info }, new Set());
    const placed = [describe(own)];
    return others.map(describe).some((other) =>
        // The room in a group depends on all instances.
        constraints.every((one) =>
            one.operator === "GROUP_BY" ? allowsAgent(one, other) : allowsAnother(one, other, placed, 1),
        ),
    );
}

/** Agents that accept tasks now; undefined when no master answers in time. */
export async function readLiveAgents(api: OperatorApi, timeoutMs: number): Promise<readonly LiveAgent[] | undefined> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<undefined>((resolve) => (timer = setTimeout(() => resolve(undefined), timeoutMs)));
    try {
        const answer = await Promise.race([api.callOperatorApi("GET_AGENTS", {}), late]);
        if (answer === undefined) return undefined;
        return objectsIn(asObject(answer["get_agents"])["agents"]).filter(
            ({ active, deactivated, drain_info: drain }) =>
                active === true && deactivated !== true && drain === undefined,
        );
    } catch {
        return undefined;
    } finally {
        clearTimeout(timer);
    }
}
