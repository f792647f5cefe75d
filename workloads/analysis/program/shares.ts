/** Mesos divides free resources by weight, but takes none back. This chooses the workers that make room for a user who comes later. */
import { groupBy } from "../../../common/groupBy";
import { QuotaUse } from "./quotas";
import type { UserConfig } from "./settings";
import { dominantShare, fitsInto, NOTHING, type Size, subtractSize, sumSizes } from "./sizes";

export interface HeldWorker {
    readonly id: string;
    readonly user: string;
    readonly cluster: string;
    readonly agentId: string;
    readonly size: Size;
}

/** Workers that a cluster has been waiting for. */
export interface Claim {
    readonly user: string;
    readonly cluster: string;
    readonly size: Size;
    readonly count: number;
    readonly allowsAgent: (agentId: string) => boolean;
}

export interface Pool {
    readonly users: Readonly<Record<string, Pick<UserConfig, "role" | "weight" | "limits">>>;
    readonly total: Size;
    /** Of two equal workers, the earlier in this list is retired. */
    readonly workers: readonly HeldWorker[];
    /** Unused resources by agent id. */
    readonly spare: ReadonlyMap<string, Size>;
}

/** Room for one worker of a claim. */
export interface Transfer {
    readonly claim: Claim;
    readonly agentId: string;
    readonly retired: readonly HeldWorker[];
}

const sizeOfAll = (workers: readonly HeldWorker[]): Size => sumSizes(workers.map(({ size }) => size));

/** The pool as it will be after the transfers so far. */
class Ledger {
    private readonly used = new Map<string, Size>();
    private readonly clusterSizes = new Map<string, number>();
    private readonly byAgent: Map<string, readonly HeldWorker[]>;
    private readonly spare: Map<string, Size>;
    private readonly quotas: QuotaUse;
    private readonly changedAgents = new Set<string>();

    public constructor(private readonly pool: Pool) {
        for (const [user, workers] of groupBy(pool.workers, (one) => one.user)) this.used.set(user, sizeOfAll(workers));
        for (const [key, { length }] of groupBy(pool.workers, (one) => one.cluster)) this.clusterSizes.set(key, length);
        this.byAgent = new Map(groupBy(pool.workers, ({ agentId }) => agentId));
        this.quotas = new QuotaUse(pool.users, pool.workers);
        this.spare = new Map(pool.spare);
    }

    private usedBy(user: string): Size {
        return this.used.get(user) ?? NOTHING;
    }

    public shareOf(user: string, without: readonly HeldWorker[] = []): number {
        const rest = subtractSize(this.usedBy(user), sizeOfAll(without.filter((worker) => worker.user === user)));
        return dominantShare(rest, this.pool.total) / (this.pool.users[user]?.weight ?? 1);
    }

    /** Takes from the users with the largest shares. */
    public findTransfer(claim: Claim): Transfer | undefined {
        const options = [...this.byAgent.keys()].filter(claim.allowsAgent).flatMap((agentId) => {
            const retired = this.makeRoom(claim, agentId);
            if (retired === undefined) return [];
            const lowestShare = Math.min(Number.MAX_VALUE, ...retired.map(({ user }) => this.shareOf(user, retired)));
            return [{ claim, agentId, retired, lowestShare }];
        });
        return options.sort((a, b) => b.lowestShare - a.lowestShare)[0];
    }

    private spareFor({ size }: Claim, agentId: string): Size {
        const spare = this.spare.get(agentId) ?? NOTHING;
        // If the worker has been waiting beside enough room, a quota withholds that room.
        return !this.changedAgents.has(agentId) && fitsInto(size, spare) ? NOTHING : spare;
    }

    private makeRoom(claim: Claim, agentId: string): HeldWorker[] | undefined {
        const retired: HeldWorker[] = [];
        const hasRoom = (): boolean =>
            this.quotas.allows(claim, retired) &&
            fitsInto(claim.size, sumSizes([this.spareFor(claim, agentId), sizeOfAll(retired)]));
        const candidates = [...groupBy(this.byAgent.get(agentId) ?? [], ({ user }) => user)]
            .sort(([a], [b]) => this.shareOf(b) - this.shareOf(a))
            .flatMap(([, workers]) => workers);
        for (const worker of candidates) {
            if (hasRoom()) break;
            if (this.mayRetire(worker, [...retired, worker], claim)) retired.push(worker);
        }
        return hasRoom() ? retired : undefined;
    }

    /**
     * The giver must keep more than the taker has had, so no worker is ever claimed back. A cluster keeps one worker, to which the
     * results move.
     */
    private mayRetire({ user, cluster }: HeldWorker, retired: readonly HeldWorker[], claim: Claim): boolean {
        const left = (this.clusterSizes.get(cluster) ?? 0) - retired.filter((one) => one.cluster === cluster).length;
        return left > 0 && this.shareOf(user, retired) > this.shareOf(claim.user) * (1 + 1e-9);
    }

    public apply({ claim, agentId, retired }: Transfer): void {
        for (const { user, cluster, size } of retired) {
            this.quotas.remove({ user, size });
            this.used.set(user, subtractSize(this.usedBy(user), size));
            this.clusterSizes.set(cluster, (this.clusterSizes.get(cluster) ?? 0) - 1);
        }
        this.quotas.add(claim);
        this.used.set(claim.user, sumSizes([this.usedBy(claim.user), claim.size]));
        this.spare.set(
            agentId,
            subtractSize(sumSizes([this.spareFor(claim, agentId), sizeOfAll(retired)]), claim.size),
        );
        this.changedAgents.add(agentId);
        this.byAgent.set(agentId, this.byAgent.get(agentId)?.filter((worker) => !retired.includes(worker)) ?? []);
    }
}

/** Limits the results that move at the same time, and the time that planning takes. */
const MAX_TRANSFERS = 100;

/** Serves the user with the smallest weighted share, worker by worker. */
export function planTransfers(pool: Pool, claims: readonly Claim[]): Transfer[] {
    const ledger = new Ledger(pool);
    const open = claims.map((claim) => ({ claim, left: claim.count }));
    const transfers: Transfer[] = [];
    while (transfers.length < MAX_TRANSFERS) {
        const [next] = open.sort((a, b) => ledger.shareOf(a.claim.user) - ledger.shareOf(b.claim.user));
        if (next === undefined) break;
        const transfer = next.left > 0 ? ledger.findTransfer(next.claim) : undefined;
        if (transfer === undefined) {
            open.shift();
            continue;
        }
        ledger.apply(transfer);
        transfers.push(transfer);
        next.left -= 1;
    }
    return transfers;
}
