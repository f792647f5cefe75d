/** The capacity of the agents before and after, and without one zone. */
import { roundAmount } from "../../definitions/mesos/amounts";
import { groupBy } from "../../common/groupBy";
import { compareNames } from "../../common/wording";
import { Headroom, type Misfit } from "../../site/deployed/headroom";
import { findGpuPolicy } from "../../site/plan/gpuPolicy";
import type { Preview } from "../../stack/preview/steps";
import { hostConfigType, knownInputs } from "./hostChanges";

export interface Amount {
    readonly agents: number;
    readonly cpus: number;
    readonly memMiB: number;
}

export interface Capacity {
    readonly pools: Readonly<Record<string, Amount>>;
    readonly total: Amount;
    /** Agents in unknown zones are in `?`. */
    readonly zones: Readonly<Record<string, Amount>>;
    /** What remains without each zone; empty for a single zone. */
    readonly without: Readonly<Record<string, Amount>>;
    /** What the declared apps and pods need. */
    readonly declared: Omit<Amount, "agents">;
    /** @default - all instances have room, with any one zone lost too */
    readonly misfits?: readonly Misfit[];
}

interface Agent extends Amount {
    readonly pool: string;
    readonly zone: string;
}

type Side = "before" | "after";

export const noCapacity: Amount = { agents: 0, cpus: 0, memMiB: 0 };

const sumAmounts = (amounts: readonly Amount[]): Amount =>
    amounts.reduce(
        (sum, { agents, cpus, memMiB }) => ({
            agents: sum.agents + agents,
            cpus: roundAmount(sum.cpus + cpus),
            memMiB: roundAmount(sum.memMiB + memMiB),
        }),
        noCapacity,
    );

function sumByKey(agents: readonly Agent[], key: "pool" | "zone"): Record<string, Amount> {
    const groups = [...groupBy(agents, (agent) => agent[key])].sort(([a], [b]) => compareNames(a, b));
    return Object.fromEntries(groups.map(([name, group]) => [name, sumAmounts(group)]));
}

/** The zone of each agent, from the stack's outputs. */
function readZones(outputs: unknown): [string, string][] {
    const { endpoints } = (outputs ?? {}) as { endpoints?: { agents?: { name: string; zone?: string }[] } };
    const agents = Array.isArray(endpoints?.agents) ? endpoints.agents : [];
    return agents.flatMap(({ name, zone }) => (zone === undefined ? [] : [[name, zone] as [string, string]]));
}

/** False for a stack without pools, whose apps run on agents of unknown capacity. */
export const hasOwnAgents = ({ steps }: Preview): boolean =>
    steps.some(
        ({ type, before, after }) =>
            type === hostConfigType && knownInputs((after ?? before)?.inputs)?.service.kind === "mesosAgent",
    );

export function capacityOf({ steps, outputs, site }: Preview, side: Side): Capacity {
    const other = side === "before" ? "after" : "before";
    // Hosts that join or leave are in the outputs of one side only.
    const zoneOfHost = new Map([...readZones(outputs[other]), ...readZones(outputs[side])]);
    const resources = steps.flatMap(({ type, [side]: state }) =>
        state?.inputs ? [{ type, inputs: state.inputs }] : [],
    );
    const headroom = new Headroom(resources, zoneOfHost, findGpuPolicy(site ?? {}, "marathon"));
    const agents = headroom.agents.map(({ zone, capacity: { pool, cpus, memMiB } }) => ({
        pool,
        zone,
        agents: 1,
        cpus,
        memMiB,
    }));
    const total = sumAmounts(agents);
    const zones = sumByKey(agents, "zone");
    const known = Object.entries(zones).filter(([zone]) => zone !== "?");
    const remaining = known.map(([zone, lost]) => [
        zone,
        {
            agents: total.agents - lost.agents,
            cpus: roundAmount(total.cpus - lost.cpus),
            memMiB: roundAmount(total.memMiB - lost.memMiB),
        },
    ]);
    const misfits = headroom.findMisfits();
    return {
        pools: sumByKey(agents, "pool"),
        total,
        zones,
        without: known.length < 2 ? {} : (Object.fromEntries(remaining) as Capacity["without"]),
        declared: headroom.declared,
        misfits: misfits.length === 0 ? undefined : misfits,
    };
}

/** The zones without which the fewest CPUs and the least memory remain: one zone, or two where the machines differ. */
export function worstZones({ without }: Pick<Capacity, "without">): string[] {
    const zones = (["cpus", "memMiB"] as const).map(
        (resource) => Object.entries(without).sort(([, a], [, b]) => a[resource] - b[resource])[0]?.[0],
    );
    return [...new Set(zones.filter((zone) => zone !== undefined))];
}
