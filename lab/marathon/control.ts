/**
 * Decides which instances of an app or pod to start and to end. The rules are those of Marathon 1.11, read from its sources
 * (TaskReplaceActor, ScalingProposition), with their faults: an update that finds more instances than declared ends the excess at once,
 * even if only those serve.
 */
import {
    healthChecksOf,
    type Instance,
    isOwnCheck,
    isReady,
    type Replacement,
    type Spec,
    targetOf,
    upgradeOf,
} from "./model";
import { isResident } from "./volumes";

export interface Orders {
    readonly start: number;
    readonly kill: readonly string[];
}

export const isOutdated = (spec: Spec, { config }: Instance): boolean => config !== spec.lastConfigChangeAt;

const KILL_ORDER = ["TASK_UNREACHABLE", "TASK_STAGING", "TASK_STARTING", "TASK_RUNNING", "TASK_KILLING", "Scheduled"];

/** Selects the instances that a scaling ends: by state, then by age. Health does not count, and those that wait for an agent come last. */
function selectVictims(spec: Spec, candidates: readonly Instance[], count: number): string[] {
    const youngest = spec.definition["killSelection"] !== "OLDEST_FIRST";
    const startTimeOf = ({ startedAt = "", stagedAt = "" }: Instance): string => startedAt || stagedAt || "~";
    const rankOf = ({ state }: Instance): number => KILL_ORDER.indexOf(state);
    return [...candidates]
        .sort((a, b) => rankOf(a) - rankOf(b) || (youngest ? 1 : -1) * (startTimeOf(a) < startTimeOf(b) ? 1 : startTimeOf(a) > startTimeOf(b) ? -1 : 0))
        .slice(0, Math.max(0, count))
        .map(({ id }) => id);
}

/** What counts as healthy when an update begins: only results from Mesos do. */
function countsAsHealthy(spec: Spec, { health }: Instance): boolean {
    const checks = healthChecksOf(spec);
    const { check, readinessChecks } = spec.definition;
    if (checks.length === 0) return check === undefined && readinessChecks === undefined;
    return checks.some((one, index) => !isOwnCheck(one) && health[index]?.alive === true);
}

/** Decides how an update replaces the instances of older versions. @param specOf the definition that an instance runs */
export function planReplacement(spec: Spec, all: readonly Instance[], specOf?: (instance: Instance) => Spec | undefined): Replacement {
    const target = targetOf(spec);
    const { minimum, over } = upgradeOf(spec);
    const alive = all.filter(({ goal }) => goal === "Running");
    const healthy = alive.filter((instance) => countsAsHealthy(specOf?.(instance) ?? spec, instance));
    const atLeast = Math.ceil(target * minimum);
    const capacity = Math.floor(target * (1 + over));
    const spare = Math.max(0, healthy.length - atLeast, all.length - target);
    const isTight = capacity === atLeast && capacity <= healthy.length;
    const old = alive.filter((instance) => isOutdated(spec, instance));
    // Those that count as healthy come last, the newest of them first. The others stay in the order in which they were created.
    const ill = old.filter((instance) => !healthy.includes(instance));
    const order = [...ill, ...old.filter((instance) => healthy.includes(instance)).reverse()];
    // An extra instance would get new volumes, so an old one ends first.
    if (isTight && isResident(spec)) return { capacity, old: order.map(({ id }) => id), spare: Math.max(spare, healthy.length - atLeast + 1) };
    return { capacity: capacity + (isTight ? 1 : 0), old: order.map(({ id }) => id), spare };
}

/** @param replacement of the running update; undefined if there is none: only the number of instances counts then, not their version */
export function planInstances(spec: Spec, all: readonly Instance[], replacement?: Replacement): Orders {
    const target = targetOf(spec);
    const alive = all.filter(({ goal }) => goal === "Running");
    if (replacement === undefined) {
        const excess = alive.length - target;
        return { start: Math.max(0, -excess), kill: selectVictims(spec, alive, excess) };
    }
    const current = alive.filter((instance) => !isOutdated(spec, instance));
    const ready = current.filter((instance) => isReady(spec, instance)).length;
    // An instance with volumes keeps its id when it is replaced.
    const kill = replacement.old.slice(0, replacement.spare + ready).filter((id) => alive.some((instance) => instance.id === id && isOutdated(spec, instance)));
    // Instances that are being killed still count until they have ended.
    const old = all.filter((instance) => replacement.old.includes(instance.id) && isOutdated(spec, instance)).length;
    const start = Math.max(0, Math.min(target - current.length, replacement.capacity - old - current.length) - (replacement.lost ?? 0));
    return { start, kill };
}

/** Whether an update is over: all instances run the newest version and are ready. */
export function isReplaced(spec: Spec, all: readonly Instance[]): boolean {
    return all.length === targetOf(spec) && all.every((instance) => !isOutdated(spec, instance) && isReady(spec, instance));
}

/** Whether a scaling is over. Only the instances that it has started must be ready. */
export function isScaled(spec: Spec, all: readonly Instance[]): boolean {
    return all.length === targetOf(spec) && all.every((instance) => instance.version !== spec.version || isReady(spec, instance));
}
