/** Assigns missing tasks to offers, and decides how long other resources are refused. */
import { type Offer, type Resource, takeResources } from "../../clients/scheduler";
import { type HostRecords, remainingAvoidanceMs } from "./hosts";

/** How long Mesos does not offer refused resources again, seconds. */
export const REFUSE_SEC = {
    /** No task is missing. A revive ends all refusals, so this may be long. */
    notNeeded: 3600,
    /** Too small for the missing tasks. Mesos offers them earlier when more resources of the agent become free. */
    tooSmall: 60,
    /** Left over from a used offer. */
    remainder: 5,
} as const;

/** Tasks of one kind that are to be started. */
export interface MissingTasks {
    /** Distinguishes this kind from others. */
    readonly key: string;
    readonly count: number;
    readonly role: string;
}

export interface PlacedTask<M> {
    readonly kind: M;
    readonly resources: readonly Resource[];
}

export interface Launch<M> {
    readonly offer: Offer;
    readonly tasks: readonly PlacedTask<M>[];
    readonly refuseSec: number;
}

export interface Placement<M> {
    readonly launches: readonly Launch<M>[];
    readonly declines: readonly { readonly offerIds: readonly string[]; readonly refuseSec: number }[];
}

export interface PlacementRules<M> {
    /** Resources of one task by name. */
    readonly resourcesOf: (kind: M) => Readonly<Record<string, number>>;
    /** Ports of one task; 0 for any port. @default none */
    readonly ports?: readonly number[];
    /** Whether the offer's agent may run one more task of this kind. */
    readonly isAllowed: (kind: M, offer: Offer) => boolean;
    /** The kind with the lowest value gets the next task. @default - kinds take turns on each offer */
    readonly shareOf?: (kind: M) => number;
    readonly onPlaced?: (kind: M, offer: Offer) => void;
}

interface OpenKind<M> {
    readonly kind: M;
    readonly resources: Readonly<Record<string, number>>;
    /** The same for kinds that need the same resources. */
    readonly resourcesKey: string;
    left: number;
}

/** An offer that names no role suits every role. */
const isForRole = ({ role }: MissingTasks, { allocation_info: allocation }: Offer): boolean =>
    allocation?.role === undefined || allocation.role === role;

/**
 * Fills each offer with as many tasks as possible, kinds in turn, so that they share hosts as they share the cluster. Offers of avoided
 * hosts are declined until the avoidance ends.
 * @param missing in order of preference
 */
export function placeTasks<M extends MissingTasks>(
    missing: readonly M[],
    offers: readonly Offer[],
    hosts: HostRecords,
    nowMs: number,
    rules: PlacementRules<M>,
): Placement<M> {
    const kinds = missing.map((kind): OpenKind<M> => {
        const resources = rules.resourcesOf(kind);
        return { kind, resources, resourcesKey: JSON.stringify(resources), left: kind.count };
    });
    const launches: Launch<M>[] = [];
    const declines = new Map<number, string[]>();
    for (const offer of offers) {
        const open = kinds.filter(({ kind, left }) => left > 0 && isForRole(kind, offer));
        const avoidanceMs = remainingAvoidanceMs(hosts, offer.hostname, nowMs);
        const tasks = avoidanceMs > 0 ? [] : fillOffer(offer, open, rules);
        const isComplete = open.every(({ left }) => left === 0);
        if (tasks.length > 0) {
            launches.push({ offer, tasks, refuseSec: isComplete ? REFUSE_SEC.notNeeded : REFUSE_SEC.remainder });
            continue;
        }
        const refuseSec = isComplete ? REFUSE_SEC.notNeeded : Math.ceil(avoidanceMs / 1000) || REFUSE_SEC.tooSmall;
        const offerIds = declines.get(refuseSec) ?? [];
        offerIds.push(offer.id.value);
        declines.set(refuseSec, offerIds);
    }
    return { launches, declines: [...declines].map(([refuseSec, offerIds]) => ({ refuseSec, offerIds })) };
}

/** Counts down `left` of the kinds whose tasks are placed. */
function fillOffer<M>(offer: Offer, kinds: readonly OpenKind<M>[], rules: PlacementRules<M>): PlacedTask<M>[] {
    const tasks: PlacedTask<M>[] = [];
    let rest = offer.resources;
    let line = [...kinds];
    for (let open = takeNext(line, rules); open !== undefined; open = takeNext(line, rules)) {
        const { kind, resources, resourcesKey } = open;
        if (!rules.isAllowed(kind, offer)) continue;
        const result = takeResources(rest, { scalars: resources, ports: rules.ports });
        if ("lacking" in result) {
            line = line.filter((other) => other.resourcesKey !== resourcesKey);
            continue;
        }
        rest = result.rest;
        open.left -= 1;
        rules.onPlaced?.(kind, offer);
        tasks.push({ kind, resources: result.taken });
        if (open.left > 0) line.push(open);
    }
    return tasks;
}

function takeNext<M>(line: OpenKind<M>[], { shareOf }: PlacementRules<M>): OpenKind<M> | undefined {
    if (shareOf === undefined) return line.shift();
    const shares = line.map(({ kind }) => shareOf(kind));
    return line.splice(shares.indexOf(Math.min(...shares)), 1)[0];
}
