/** The order in which services restart, how long it takes, and what it does to tasks. */
import { groupBy } from "../../common/groupBy";
import { compareNames, formatDuration } from "../../common/wording";
import { agentPaths } from "../../site/plan/paths";
import { hasLeader, serviceKinds } from "../../site/serviceKinds";
import type { HostChange } from "./hostChanges";

export interface RolloutStep {
    readonly tier: string;
    /** Hosts of a wave restart at the same time, waves one after the other. */
    readonly waves: readonly (readonly string[])[];
    /** False when only the rule is known: followers first, the leader last. */
    readonly orderKnown: boolean;
    readonly note: string;
    /** Usual duration, without the time that tasks need to end. */
    readonly expectedSec: number;
    /** Sum of all time-outs. */
    readonly atMostSec: number;
    /** Whether tasks must end first. */
    readonly drains: boolean;
}

/** Time to replace a virtual machine; the maximum is the time-out of provider/resources/machine.ts. */
const newMachineSec = { usual: 180, most: 900 } as const;

/** Time that the provider gives the master to notice the end of the last task. */
const drainMarginSec = 60;

const isMoved = ({ action }: Pick<HostChange, "action">): boolean => action === "moves to another machine";

const changesFile = ({ files }: Pick<HostChange, "files">, path: string): boolean =>
    files.some((file) => file.path === path && file.change === "changed");

export const isNewAgent = ({ agent }: Pick<HostChange, "agent">): boolean =>
    agent?.kind === "newAgentId" || agent?.kind === "replaceHost";

/** Whether the tasks of an agent end before the change. */
export function isDrained(change: Pick<HostChange, "kind" | "action" | "agent" | "files" | "startsDrain">): boolean {
    if (change.kind !== "mesosAgent") return false;
    if (change.startsDrain || change.action === "leaves" || isMoved(change) || isNewAgent(change)) return true;
    return change.agent?.kind === "drains" || changesFile(change, agentPaths.executorKey);
}

/** Members may all report the first turn, when the provider heard of them one by one. The leader is the last all the same. */
function compareTurns(a: HostChange, b: HostChange): number {
    const isLeader = ({ role }: HostChange): number => Number(role === "leader");
    return isLeader(a) - isLeader(b) || (a.turn ?? 0) - (b.turn ?? 0);
}

function splitIntoWaves(hosts: readonly HostChange[], size: number): HostChange[][] {
    const count = Math.ceil(hosts.length / size);
    return Array.from({ length: count }, (_, wave) => hosts.slice(wave * size, (wave + 1) * size));
}

const sumOfLongest = (waves: readonly (readonly HostChange[])[], secondsOf: (host: HostChange) => number): number =>
    waves.reduce((sum, wave) => sum + Math.max(...wave.map(secondsOf)), 0);

const expectedSecOf = (host: HostChange): number =>
    serviceKinds()[host.kind].restartSec + (isMoved(host) ? newMachineSec.usual : 0);

const atMostSecOf = (host: HostChange): number =>
    host.healthTimeoutSec +
    (isDrained(host) ? host.drainGraceSec + drainMarginSec : 0) +
    (isMoved(host) ? newMachineSec.most : 0);

function describeTasks(hosts: readonly HostChange[]): string {
    const drained = hosts.filter(isDrained);
    if (drained.length === 0) return "tasks keep running";
    return `drained first, up to ${formatDuration(Math.max(...drained.map(({ drainGraceSec }) => drainGraceSec)))} each`;
}

function planTier(tier: string, hosts: readonly [HostChange, ...HostChange[]]): RolloutStep {
    const { kind, maxUnavailable } = hosts[0];
    const isQuorum = hasLeader(kind);
    const hasTurns = hosts.every(({ turn }) => turn !== undefined);
    // The masters refuse all agents without the new credential, so waiting spares none of them.
    const isAllAtOnce = hosts.some((host) => changesFile(host, agentPaths.credential));
    const hasOutage = hosts.some((host) => host.hasOutage);
    const notes: string[] = [];
    if (hasOutage) notes.push("together, with a short outage");
    else if (isQuorum)
        notes.push(hasTurns ? "one at a time, the leader last" : "one at a time, followers first, the leader last");
    else notes.push(isAllAtOnce ? "all at once" : `${maxUnavailable} at a time`);
    if (isQuorum && !hasTurns && !hasOutage) notes.push("the leader is unknown");
    if (kind === "mesosAgent") notes.push(describeTasks(hosts));
    if (hosts.some(isMoved)) notes.push("on new machines");
    const sorted = [...hosts].sort(isQuorum && hasTurns ? compareTurns : (a, b) => compareNames(a.host, b.host));
    const batchSize = isAllAtOnce || hasOutage ? hosts.length : Math.max(1, maxUnavailable);
    const waves = splitIntoWaves(sorted, isQuorum && !hasOutage ? 1 : batchSize);
    return {
        tier,
        waves: waves.map((wave) => wave.map(({ host }) => host)),
        orderKnown: !isQuorum || hasTurns || hasOutage,
        note: notes.join("; "),
        expectedSec: sumOfLongest(waves, expectedSecOf),
        atMostSec: sumOfLongest(waves, atMostSecOf),
        drains: hosts.some(isDrained),
    };
}

/** @returns tiers whose services restart, in the order of the rollout. A host that joins or leaves restarts nothing. */
export function planRollout(changes: readonly HostChange[]): RolloutStep[] {
    const restarting = changes.filter(
        (change) =>
            isMoved(change) ||
            (change.action === "changes" &&
                (change.restarts.length > 0 || isNewAgent(change) || change.startsDrain === true)),
    );
    const kinds = Object.keys(serviceKinds());
    return [...groupBy(restarting, ({ tier }) => tier)]
        .sort(([a, [x]], [b, [y]]) => kinds.indexOf(x.kind) - kinds.indexOf(y.kind) || a.localeCompare(b))
        .map(([tier, hosts]) => planTier(tier, hosts));
}
