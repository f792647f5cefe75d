/** Decides whether a pool grows or shrinks. The result depends only on the arguments. */
import { formatCount, formatNames } from "../../common/wording";
import type { Waiting } from "../../programs/sharing/waiting";
import type { Resize } from "../../site/plan/elastic";
import { type EmptyAgent, packTasks } from "../../definitions/placement/packing";
import type { AutoscaleLimits } from "../../site/services/autoscaler/schema";

/** A declared host of an elastic pool. */
export interface Slot extends EmptyAgent {
    /**
     * - `absent`: it has no machine;
     * - `incomplete`: a failed run has left a machine without a working agent;
     * - `lost`: its agent is down, and the cloud has no usable machine, or has it in a zone that is down;
     * - `unavailable`: its agent is down or deactivated, which is for an administrator to resolve;
     * - `drained`: the stack file says so.
     */
    readonly state: "absent" | "incomplete" | "lost" | "unavailable" | "drained" | "idle" | "busy";
}

/** Moments, in milliseconds since 1970. */
export interface PoolTimers {
    /** By host. */
    readonly idleSince: Readonly<Record<string, number>>;
    readonly waitingSince?: number;
    /** End of the last change or attempt. */
    readonly changedAt?: number;
}

export interface PoolFacts {
    readonly limits: AutoscaleLimits;
    readonly slots: readonly Slot[];
    readonly waiting: readonly Waiting[];
    /** False if a queue could not be read, so that more work may wait. */
    readonly isComplete: boolean;
    /** Hosts in zones where Nova has recently failed to create a machine. @default - none */
    readonly avoided?: ReadonlySet<string>;
    /** Hosts that the cloud is known to refuse. @default - none */
    readonly refused?: ReadonlySet<string>;
    /** Why the cloud has no room for these machines; undefined if it has. */
    readonly findShortfall: (hosts: readonly string[]) => string | undefined;
}

export interface Decision {
    readonly resize?: Resize;
    readonly reason: string;
    /** The cloud's quota that keeps the pool smaller than the work needs. */
    readonly shortfall?: string;
    readonly timers: PoolTimers;
    /** Work for other pools. */
    readonly left: readonly Waiting[];
}

const selectSlots = ({ slots }: PoolFacts, state: Slot["state"]): Slot[] =>
    slots.filter((slot) => slot.state === state);
const countMachines = (facts: PoolFacts): number => facts.slots.length - selectSlots(facts, "absent").length;

export const describeResize = ({ add, remove }: Resize): string =>
    add.length > 0 ? `adding ${formatNames(add)}` : `removing ${formatNames(remove)}`;

/** Idle agents are filled first. Work that refuses agents for an unknown reason therefore does not make the pool grow again and again. */
function planGrowth(facts: PoolFacts) {
    const onIdle = packTasks(facts.waiting, selectSlots(facts, "idle"));
    // One machine that fails ends the whole run, so a full zone is tried only when no other can help.
    const all = selectSlots(facts, "absent").filter(({ host }) => facts.refused?.has(host) !== true);
    const preferred = all.filter(({ host }) => facts.avoided?.has(host) !== true);
    const absent = packTasks(onIdle.left, preferred).hosts.length > 0 ? preferred : all;
    const size = countMachines(facts);
    const forWork = packTasks(onIdle.left, absent).hosts;
    const add = [...new Set([...forWork, ...[...preferred, ...all].map(({ host }) => host)])].slice(
        0,
        Math.max(0, Math.min(Math.max(forWork.length, facts.limits.min - size), facts.limits.max - size)),
    );
    const shortfall = add.length === 0 ? undefined : facts.findShortfall(add);
    while (add.length > 0 && facts.findShortfall(add) !== undefined) add.pop();
    const { left } = packTasks(
        onIdle.left,
        all.filter(({ host }) => add.includes(host)),
    );
    return { add, needed: onIdle.hosts, shortfall, left };
}

function explainNoChange(facts: PoolFacts, left: readonly Waiting[]): string {
    if (!facts.isComplete) return "keeps its size, because not all queues can be read";
    if (facts.waiting.length === 0) return "no work waits";
    if (left.length === 0) return "idle agents have room for the waiting work";
    if (packTasks(left, facts.slots).hosts.length === 0) return "the waiting work does not fit its agents";
    return countMachines(facts) >= facts.limits.max
        ? "work waits, but the pool is at its maximum"
        : "work waits, but no machine can be added";
}

export function decide(facts: PoolFacts, before: PoolTimers, nowMs: number): Decision {
    const { min, idleSec, waitSec, cooldownSec } = facts.limits;
    const secondsLeft = (sinceMs: number | undefined, durationSec: number): number =>
        sinceMs === undefined ? 0 : Math.max(0, Math.ceil(durationSec - (nowMs - sinceMs) / 1000));
    const { add, needed, shortfall, left } = planGrowth(facts);
    const incomplete = selectSlots(facts, "incomplete").map(({ host }) => host);
    const idle = selectSlots(facts, "idle")
        .map(({ host }) => host)
        .filter((host) => facts.isComplete && !needed.includes(host));
    const lost = selectSlots(facts, "lost").map(({ host }) => host);
    const since = (hosts: readonly string[], firstMs: number) =>
        hosts.map((host) => [host, before.idleSince[host] ?? firstMs] as const);
    const timers = {
        idleSince: Object.fromEntries([...since([...incomplete, ...idle], nowMs), ...since(lost, 0)]),
        waitingSince: add.length === 0 ? undefined : (before.waitingSince ?? nowMs),
        changedAt: before.changedAt,
    };
    const result = { timers, left, shortfall };
    const propose = (resize: Resize, delaySec: number): Decision => {
        const cooldownLeft = secondsLeft(before.changedAt, cooldownSec);
        const action = describeResize(resize);
        if (cooldownLeft > delaySec) return { ...result, reason: `${action} in ${cooldownLeft} s, after the cooldown` };
        return delaySec > 0
            ? { ...result, reason: `${action} in ${delaySec} s` }
            : { ...result, resize, reason: action };
    };
    // A failed removal is put off, so that the pool can grow in between.
    const due = lost.filter((host) => secondsLeft(timers.idleSince[host], cooldownSec) === 0);
    if (due.length > 0) return propose({ add: [], remove: due, lost: due }, 0);
    const surplus = Math.max(0, countMachines(facts) - min);
    const idleLeft = (host: string): number => secondsLeft(timers.idleSince[host], idleSec);
    const remove = [...incomplete, ...[...idle].reverse()].filter((host) => idleLeft(host) === 0).slice(0, surplus);
    if (remove.length > 0) return propose({ add: [], remove }, 0);
    if (add.length > 0) return propose({ add, remove: [] }, secondsLeft(timers.waitingSince, waitSec));
    if (surplus === 0 || idle.length === 0) return { ...result, reason: explainNoChange(facts, left) };
    const nextSec = Math.min(...idle.map(idleLeft));
    return { ...result, reason: `${formatCount(idle.length, "idle agent")}; the next is removed in ${nextSec} s` };
}
