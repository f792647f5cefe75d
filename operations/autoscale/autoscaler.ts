/** The rounds of the autoscaler: read, decide, and make at most one change. */
import { firstLine } from "../../common/errors";
import type { PoolCloud } from "../../provider/functions/poolCloud";
import { SiteLocked } from "../../provider/lock/siteLock";
import type { SitePlan } from "../../site";
import { type ElasticPool, listElasticPools, placeOf } from "../../site/plan/elastic";
import { type AutoscalerStatus, type PoolStatus, summarizePool } from "../observe/pools/status";
import { decide, describeResize, type PoolTimers } from "./decide";
import { type RecordedState, type ResizeEngine, RunKilled, StackLocked, UpdateFailed } from "./engine";
import { type Journal, type PoolChange, recordCores, sumCoreDays } from "./journal";
import { type connectToSite, listFree, listSlots } from "./observe";

export interface AutoscalerParts {
    readonly connect: () => ReturnType<typeof connectToSite>;
    readonly readCloud: (
        plan: SitePlan,
        pool: ElasticPool,
        resources: RecordedState["resources"],
    ) => Promise<PoolCloud>;
    readonly engine: Pick<ResizeEngine, "readState" | "clearPendingCreates" | "apply">;
    readonly updateCheckout: () => Promise<void>;
    /** @throws {SiteLocked} when another command has the site's lock */
    readonly holdLock: (work: () => Promise<void>) => Promise<void>;
    readonly journal: Journal;
    readonly saveJournal: () => void;
    readonly log: (line: string) => void;
    /** Milliseconds since 1970. */
    readonly now: () => number;
}

/** What changes rarely and is slow to read. */
interface Snapshot extends Awaited<ReturnType<typeof connectToSite>> {
    readonly atMs: number;
    readonly state: RecordedState;
    readonly pools: readonly { readonly pool: ElasticPool; readonly cloud: PoolCloud }[];
    readonly poolsAtMs: number;
}

const SNAPSHOT_MS = 300_000;
/** How old the cloud's answer may be while something is about to change, or is wrong. */
const UNSETTLED_MS = 30_000;
/** How long a zone counts as full, after its failed machine is gone. */
const FULL_ZONE_MS = 1_800_000;

export class Autoscaler {
    public status: AutoscalerStatus = { pools: [], waiting: [], troubles: [] };
    private snapshot: Snapshot | undefined;
    private isUnsettled = false;
    private readonly timers = new Map<string, PoolTimers>();
    /** Why the last attempt failed, by pool. */
    private readonly failures = new Map<string, string>();
    /** Until when each place is avoided. */
    private readonly fullUntilMs = new Map<string, number>();

    public constructor(private readonly parts: AutoscalerParts) {}

    private async readPools(
        plan: SitePlan,
        { resources }: RecordedState,
    ): Promise<Pick<Snapshot, "pools" | "poolsAtMs">> {
        const { readCloud, now } = this.parts;
        const pools = await Promise.all(
            listElasticPools(plan).map(async (pool) => ({ pool, cloud: await readCloud(plan, pool, resources) })),
        );
        for (const place of pools.flatMap(({ cloud }) => cloud.listFailedPlaces()))
            this.fullUntilMs.set(place, now() + FULL_ZONE_MS);
        return { pools, poolsAtMs: now() };
    }

    private async readSnapshot(): Promise<Snapshot> {
        const { connect, engine, now } = this.parts;
        const last = this.snapshot;
        if (last !== undefined && now() - last.atMs < SNAPSHOT_MS) {
            if (!this.isUnsettled || now() - last.poolsAtMs < UNSETTLED_MS) return last;
            this.snapshot = { ...last, ...(await this.readPools(last.plan, last.state)) };
            return this.snapshot;
        }
        const state = await engine.readState();
        if (state.resources.length === 0)
            throw new Error("the stack has no resources in this backend; use the backend of the site's administrators");
        const connected = await connect();
        this.snapshot = { ...connected, state, ...(await this.readPools(connected.plan, state)), atMs: now() };
        return this.snapshot;
    }

    /**
     * Updates `status`, and changes nothing on the site.
     * @returns the changes that are due
     */
    public async assess(): Promise<PoolChange[]> {
        const snapshot = await this.readSnapshot();
        const { mesos, waiting: all, unread } = await snapshot.observer.observe();
        const { journal, now } = this.parts;
        const troubles = [...unread];
        const changes: PoolChange[] = [];
        const pools: PoolStatus[] = [];
        const full = snapshot.plan.instances.filter((one) => (this.fullUntilMs.get(placeOf(one)) ?? 0) > now());
        const avoided = new Set(full.map(({ host }) => host));
        const refused = [...avoided];
        let waiting = all;
        for (const { pool, cloud } of snapshot.pools) {
            const { name, autoscale: limits } = pool;
            const slots = listSlots(snapshot, pool, snapshot.state, mesos, cloud);
            const members = new Set(
                slots.filter(({ state }) => state !== "absent" && state !== "lost").map(({ host }) => host),
            );
            const refusedHere = new Set(slots.map(({ host }) => host).filter((host) => cloud.isRefused(host)));
            const { resize, reason, shortfall, timers, left } = decide(
                {
                    limits,
                    slots,
                    waiting,
                    avoided,
                    refused: refusedHere,
                    isComplete: unread.length === 0,
                    findShortfall: (hosts) => cloud.findShortfall(hosts),
                },
                { idleSince: {}, ...this.timers.get(name), changedAt: journal.changedAt[name] },
                now(),
            );
            this.timers.set(name, timers);
            const absent = slots.filter(
                ({ host, state }) => state === "absent" && !avoided.has(host) && !refusedHere.has(host),
            );
            refused.push(...refusedHere, ...cloud.listBeyondQuota(absent.map(({ host }) => host)));
            // A failure no longer matters once the pool needs no change.
            if (waiting.length === 0 && Object.keys(timers.idleSince).length === 0) this.failures.delete(name);
            // While a pool fails to grow, the next one may take its work.
            if (!this.failures.has(name)) waiting = left;
            if (resize !== undefined) changes.push({ pool: name, ...resize });
            if (shortfall !== undefined) troubles.push(`pool ${name} is limited by the quota of ${shortfall}`);
            for (const { host, state } of journal.running === undefined ? slots : [])
                if (state === "unavailable") troubles.push(`pool ${name}: the agent on ${host} takes no tasks`);
                else if (state === "lost")
                    troubles.push(
                        `pool ${name} has lost ${host}: ${cloud.findLoss(host) ?? "its zone is not available"}`,
                    );
            const limit = cloud.describeLimit(members);
            if (limit !== undefined) troubles.push(limit);
            const summary = summarizePool(pool, members, cloud);
            const samples = recordCores(journal.cores[name] ?? [], summary.cores?.now ?? 0, now());
            journal.cores[name] = samples;
            pools.push({ ...summary, activity: reason, coreDays: sumCoreDays(samples, now()) });
        }
        this.status = {
            pools,
            waiting: all.map(({ name, count }) => ({ name, count })),
            troubles: [...troubles, ...this.failures.values()],
            room: { free: listFree(mesos), refused },
        };
        const isAgentDown = mesos.agents.some(({ trouble }) => trouble !== undefined);
        this.isUnsettled = all.length > 0 || troubles.length > 0 || isAgentDown;
        return changes;
    }

    /** Never throws: errors become troubles in `status`, and the next round tries again. */
    public async runRound(): Promise<void> {
        const { journal, saveJournal, log, now } = this.parts;
        const known = this.status.troubles;
        try {
            const changedAt = ({ pool }: PoolChange): number => journal.changedAt[pool] ?? 0;
            const [due] = (await this.assess()).sort((a, b) => changedAt(a) - changedAt(b));
            const change = journal.running ?? due;
            // An interrupted change comes first, but repeated attempts also keep the cooldown.
            if (change !== undefined && now() >= changedAt(change) + this.cooldownMs(change))
                await this.changeUnderLock(change, await this.readSnapshot());
            saveJournal();
        } catch (error) {
            // Credentials may have been renewed, and agents may have been busy unseen.
            this.snapshot = undefined;
            this.timers.clear();
            this.status = { pools: [], waiting: [], troubles: [firstLine(error)] };
        }
        for (const trouble of this.status.troubles) if (!known.includes(trouble)) log(trouble);
    }

    private cooldownMs({ pool }: PoolChange): number {
        return (this.status.pools.find(({ name }) => name === pool)?.cooldownSec ?? 0) * 1000;
    }

    private async changeUnderLock(change: PoolChange, snapshot: Snapshot): Promise<void> {
        const { holdLock, journal, now } = this.parts;
        const { pool } = change;
        try {
            await holdLock(() => this.change(change, snapshot));
        } catch (error) {
            if (!(error instanceof SiteLocked)) throw error;
            const { verb, user } = error.holder;
            this.failures.set(pool, `pool ${pool}: ${describeResize(change)} waits for "${verb}" of ${user}`);
            // That command may change the pool.
            this.snapshot = undefined;
            journal.changedAt[pool] = now();
        }
    }

    private async change(change: PoolChange, { plan, observer }: Snapshot): Promise<void> {
        const { engine, journal, saveJournal, updateCheckout, log, now } = this.parts;
        const { pool, add, remove, lost = [] } = change;
        const working = remove.filter((host) => !lost.includes(host));
        const isResumed = journal.running !== undefined;
        const activity = `${describeResize(change)}${isResumed ? ", after an interrupted run" : ""}`;
        this.status = {
            ...this.status,
            pools: this.status.pools.map((one) => (one.name === pool ? { ...one, activity } : one)),
        };
        log(`pool ${pool}: ${activity}`);
        this.snapshot = undefined;
        let isDone = false;
        try {
            if (isResumed) await engine.clearPendingCreates(plan, add);
            await updateCheckout();
            isDone = await engine.apply(plan, change, () => {
                journal.running = change;
                saveJournal();
                return observer.closeAgents(working);
            });
            this.failures.delete(pool);
            log(`pool ${pool}: ${isDone ? "done" : "called off, because a task has started"}`);
        } catch (error) {
            this.noteFailure(change, error as Error);
            journal.changedAt[pool] = now();
            // Only an `up` that ends by itself removes what a killed one has left in the cloud.
            if (error instanceof RunKilled || (isResumed && !(error instanceof UpdateFailed))) return;
        }
        if (!isDone && journal.running !== undefined) await observer.reopenAgents(working);
        journal.running = undefined;
        journal.changedAt[pool] = now();
    }

    private noteFailure(change: PoolChange, error: Error): void {
        const { pool, add, remove } = change;
        this.parts.log(error.message);
        const isLocked = error instanceof StackLocked;
        const holder = /created by (.*)/.exec(error.message)?.[1] ?? "another run";
        const reason = isLocked ? `waits for the stack's lock, held by ${holder}` : `failed: ${firstLine(error)}`;
        this.failures.set(pool, `pool ${pool}: ${describeResize(change)} ${reason}`);
        if (isLocked || error instanceof RunKilled) return;
        const timers = this.timers.get(pool);
        const idleSince = { ...timers?.idleSince };
        // What is left of new hosts is removed right after the cooldown.
        for (const host of add) idleSince[host] = 0;
        // A host that cannot be removed must not keep the pool from growing.
        for (const host of remove) idleSince[host] = this.parts.now() + this.cooldownMs(change);
        this.timers.set(pool, { ...timers, idleSince });
    }
}
