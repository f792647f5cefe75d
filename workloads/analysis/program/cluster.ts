import { avoidedHosts, type HostRecords } from "../../../programs/service/hosts";
import type { Lease } from "./requests";
import type { UserConfig } from "./settings";

/** A cluster that has been silent for longer gets no new workers: its kernel has probably ended. */
const ACTIVE_MS = 10_000;
/** How long the failure of a worker is reported. */
const FAILURE_MS = 60_000;

export const clusterKey = (user: string, id: string): string => `${user}.${id}`;

/** A Dask cluster in a user's kernel. Nothing of it is stored: after a restart, the next lease brings it back. */
export class Cluster {
    public readonly key: string;
    /** Names of the lease's workers whose tasks have ended. */
    public readonly ended = new Set<number>();
    /** What workers have reported before their end, by name. */
    public readonly reports = new Map<number, string>();
    /** Each cluster has its own, so that one user's broken environment costs the others no host. */
    public hosts: HostRecords = new Map();
    /** Since when workers have been missing. */
    public waitingSinceMs: number | undefined;
    /** How often other users' workers were retired for it since it last got one, and when that may happen again. */
    public claims = { count: 0, nextMs: 0 };
    private wanted = new Set<number>();
    private failure: { readonly text: string; readonly atMs: number } | undefined;

    public constructor(
        public readonly user: string,
        public readonly owner: UserConfig,
        public lease: Lease,
        public renewedMs: number,
    ) {
        this.key = clusterKey(user, lease.cluster);
        this.renew(lease, renewedMs);
    }

    /** The size stays that of the first lease, which was checked against agents and quota. */
    public renew({ sentMs, waiting, connected }: Lease, nowMs: number): void {
        this.lease = { ...this.lease, sentMs, waiting, connected };
        this.renewedMs = nowMs;
        this.wanted = new Set([...waiting, ...connected]);
        for (const names of [this.ended, this.reports])
            for (const name of names.keys()) if (!this.wanted.has(name)) names.delete(name);
    }

    public wants(name: number): boolean {
        return this.wanted.has(name) && !this.ended.has(name);
    }

    /** Connected workers notice a dead kernel themselves. The others would keep trying to reach it. */
    public keeps(name: number, nowMs: number): boolean {
        return this.wants(name) && (this.isActive(nowMs) || this.lease.connected.includes(name));
    }

    public isActive(nowMs: number): boolean {
        return nowMs - this.renewedMs < ACTIVE_MS;
    }

    public waitedMs(nowMs: number): number {
        return nowMs - (this.waitingSinceMs ?? nowMs);
    }

    public noteFailure(text: string, nowMs: number): void {
        this.failure = { text, atMs: nowMs };
    }

    public describeFailures(nowMs: number): string[] {
        const { failure } = this;
        return [
            ...(failure !== undefined && nowMs - failure.atMs < FAILURE_MS ? [failure.text] : []),
            ...avoidedHosts(this.hosts, nowMs).map(({ host, reason }) => `${host} is avoided for now: ${reason}`),
        ];
    }
}
