/**
 * Mesos counts the tasks of `analysis/alice` towards the quota of `analysis`, but limits offers only by the quota of the very role
 * that gets them (`getQuota` in its hierarchical.cpp). So the framework keeps the limits itself.
 */
import type { UserConfig } from "./settings";
import { fitsInto, NOTHING, type Size, subtractSize, sumSizes } from "./sizes";

interface Use {
    readonly user: string;
    readonly size: Size;
}

/** What workers use of the quotas of top-level roles. */
export class QuotaUse {
    private readonly used = new Map<string, Size>();

    public constructor(
        private readonly users: Readonly<Record<string, Pick<UserConfig, "role" | "limits">>>,
        workers: Iterable<Use>,
    ) {
        for (const worker of workers) this.add(worker);
    }

    private roleOf({ user }: Use): string {
        return this.users[user]?.role.split("/")[0] ?? "";
    }

    private usedBeside(worker: Use): Size {
        return this.used.get(this.roleOf(worker)) ?? NOTHING;
    }

    public add(worker: Use): void {
        this.used.set(this.roleOf(worker), sumSizes([this.usedBeside(worker), worker.size]));
    }

    public remove(worker: Use): void {
        this.used.set(this.roleOf(worker), subtractSize(this.usedBeside(worker), worker.size));
    }

    /** @param retired workers that end before this one starts */
    public allows(worker: Use, retired: readonly Use[] = []): boolean {
        const freed = sumSizes(
            retired.filter((one) => this.roleOf(one) === this.roleOf(worker)).map(({ size }) => size),
        );
        const used = subtractSize(sumSizes([this.usedBeside(worker), worker.size]), freed);
        return fitsInto(used, this.users[worker.user]?.limits ?? {});
    }
}
