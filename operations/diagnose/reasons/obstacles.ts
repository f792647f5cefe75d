/** Why a single agent does not take an instance. */
import { type Capacity, type Demand, formatConstraint } from "../../../definitions/marathon";
import type { QueueEntry, RefusedOffer } from "../../../clients/marathon/queue";
import type { AgentState, MaintenanceState, MesosState } from "../../../clients/mesos/state";
import { findExclusion, findLacking, findUsable, type Lacking, rolesOf } from "../../../definitions/placement/rule";
import { resourceKinds } from "../../observe/amounts";

export interface Waiting {
    readonly demand: Demand;
    /** The role whose quota the scheduler keeps to. @default - that of the demand */
    readonly quotaRole?: string;
    /** How many of them wait. */
    readonly count: number;
    /** What they are called. @default "instance" */
    readonly noun?: string;
    /** The start of a sentence about them. @default - e.g. "2 instances wait" */
    readonly subject?: string;
    /** Host names of the agents of the instances that run the newest configuration, one for each. */
    readonly placedOn: readonly string[];
    /** Host names of the agents that the scheduler uses. @default all */
    readonly hosts?: readonly string[] | undefined;
    /** @default - the scheduler does not report offers */
    readonly queue?: QueueEntry;
    /** The scheduler's id in Mesos. @default - unknown */
    readonly frameworkId?: string;
}

export type LackingResource = Lacking;

export interface Exclusion {
    readonly kind: "unavailable" | "maintenance" | "role" | "constraint" | "gpuAgent" | "reservation" | "region";
    /** The same for agents that are excluded for the same reason. */
    readonly detail: string;
}

export interface Judgement {
    readonly hostname: string;
    readonly pool: string;
    /** What the instance may use of the agent. */
    readonly free: Capacity;
    /** The same without any tasks. @default - unknown */
    readonly total?: Capacity;
    readonly holders?: AgentState["holders"];
    /** Why it is ruled out, whatever its resources. */
    readonly exclusion?: Exclusion;
    readonly lacking: readonly LackingResource[];
    /** The refused offer that shows it. */
    readonly refusedAt?: string;
}

const isInMaintenance = ({ isDown, startMs, endMs }: MaintenanceState, nowMs: number): boolean =>
    isDown || (startMs <= nowMs && nowMs < endMs);

function explainExclusion(
    { demand, placedOn }: Waiting,
    agent: AgentState,
    { agents, maintenance, region }: MesosState,
    nowMs: number,
): Exclusion | undefined {
    const { hostname, trouble, free } = agent;
    if (trouble !== undefined) return { kind: "unavailable", detail: trouble };
    if (maintenance.some((machine) => machine.hostname === hostname && isInMaintenance(machine, nowMs)))
        return { kind: "maintenance", detail: "" };
    const placed = placedOn.flatMap((host) => agents.find((other) => other.hostname === host)?.free ?? []);
    const isRemote = region !== undefined && (free.region ?? region) !== region;
    // Where the policy for agents with GPUs is unknown, Marathon's refusals tell.
    const found = findExclusion(
        { ...demand, usesGpuAgents: demand.usesGpuAgents ?? true },
        { ...free, isRemote },
        placed,
    );
    if (found?.kind === "constraint") return { kind: "constraint", detail: formatConstraint(found.constraint) };
    if (found?.kind === "role") return { kind: "role", detail: [...rolesOf(demand)].join(" or ") };
    return found?.kind === "gpuAgent" || found?.kind === "region" ? { kind: found.kind, detail: "" } : undefined;
}

/** The most telling of the reasons for which Marathon refused an offer, apart from missing resources. */
function readExclusion(reasons: readonly string[], demand: Demand): Exclusion | undefined {
    // With this reason, Marathon also reports an unfulfilled constraint.
    if (reasons.includes("AgentMaintenance")) return { kind: "maintenance", detail: "" };
    if (reasons.includes("UnfulfilledRole")) return { kind: "role", detail: [...rolesOf(demand)].join(" or ") };
    if (reasons.includes("UnfulfilledConstraint")) {
        const detail = demand.constraints.map(formatConstraint).join(" or ");
        return { kind: detail === "" ? "region" : "constraint", detail };
    }
    if (reasons.includes("NoCorrespondingReservationFound")) return { kind: "reservation", detail: "" };
    return reasons.includes("DeclinedScarceResources") ? { kind: "gpuAgent", detail: "" } : undefined;
}

function readLacking(reasons: readonly string[]): LackingResource[] {
    const lacking: LackingResource[] = resourceKinds
        .filter(({ refusal }) => reasons.includes(refusal))
        .map(({ key }) => key);
    return reasons.includes("InsufficientPorts") ? [...lacking, "ports"] : lacking;
}

const restrict = (agent: Capacity, demand: Demand): Capacity =>
    findUsable(demand, agent) ?? { ...agent, cpus: 0, memMiB: 0, diskMiB: 0, gpus: 0, ports: [] };

/** Mesos knows what is free now; Marathon knows rules that Mesos does not, and has applied them to the agent's last offer. */
function judgeAgent(waiting: Waiting, agent: AgentState, mesos: MesosState, nowMs: number): Judgement {
    const { demand, queue } = waiting;
    const { hostname, total } = agent;
    const refused = queue?.refusedOffers.find((offer) => offer.agent.hostname === hostname);
    const free = restrict(agent.free, demand);
    return {
        hostname,
        pool: free.pool,
        free,
        total: restrict(total, demand),
        holders: agent.holders,
        exclusion: explainExclusion(waiting, agent, mesos, nowMs) ?? readExclusion(refused?.reasons ?? [], demand),
        lacking: findLacking(demand, free),
        refusedAt: refused?.time,
    };
}

const judgeOffer = ({ agent, reasons, time }: RefusedOffer, demand: Demand): Judgement => ({
    hostname: agent.hostname,
    pool: agent.pool,
    free: restrict(agent, demand),
    exclusion: readExclusion(reasons, demand),
    lacking: readLacking(reasons),
    refusedAt: time,
});

/** Judges every agent; without Mesos' answers, those of the refused offers. */
export function judgeAgents(waiting: Waiting, mesos: MesosState | undefined, nowMs: number): Judgement[] {
    const { demand, queue } = waiting;
    const hosts = waiting.hosts && new Set(waiting.hosts);
    if (mesos !== undefined)
        return mesos.agents
            .filter(({ hostname }) => hosts?.has(hostname) ?? true)
            .map((agent) => judgeAgent(waiting, agent, mesos, nowMs));
    return (queue?.refusedOffers ?? []).map((offer) => judgeOffer(offer, demand));
}
