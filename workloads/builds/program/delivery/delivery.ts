/** Compares the ledger with each target, and delivers what is missing. One failure holds up nothing else. */
import { selectKept } from "../../../../clients/releases/selection";
import type { Standing } from "../../../../clients/releases/types";
import { groupBy } from "../../../../common/groupBy";
import { LedgerInDoubt, LedgerReader } from "../../../../programs/service/ledgerReader";
import { messageOf } from "../../../../programs/service/process";
import { markPrivate } from "../access";
import { CvmfsTarget } from "./cvmfs";
import { DebFormat } from "./deb";
import { type BuildOrders, Orders, type StoredRun } from "./orders";
import { PackageTarget } from "./packages";
import { candidateBuildOf, countNewer, type Release, type Target, TargetBusy } from "./release";
import { RpmFormat } from "./rpm";
import type { DeliveryConfig } from "./settings";
import { StoreReader } from "./storeReader";
import { TarballTarget } from "./tarballs";
import { Workspace } from "./workspace";

export const STATES = ["delivering", "delivered", "failed", "skipped"] as const;
const MAX_PAUSE_SEC = 900;
const TOO_OLD = "published by an older version that did not record all digests; run the build again";
const LOST = "the store no longer has its packages";

/** One release in one format. */
export interface Item {
    readonly build: string;
    readonly run: string;
    readonly version: string;
    readonly standing: Standing;
    readonly format: Target["format"];
    readonly state: (typeof STATES)[number];
    /** Where the release is, or why it is not. */
    readonly detail: string;
    /** Of a delivered tarball. */
    readonly sha256?: string | undefined;
    /** Failures in a row. */
    readonly failures?: number;
    /** Time of the next attempt, milliseconds since 1970. */
    readonly retryAt?: number;
}

/** What users find of one build in one format. */
export interface Served {
    readonly format: Target["format"];
    readonly build: string;
    readonly runs: readonly string[];
    readonly latest: string | undefined;
    /** The ledger's latest run in the last complete round; empty if it had none. */
    readonly ordered: string | undefined;
}

export interface DeliveryStatus {
    readonly items: readonly Item[];
    /** Undefined until it has looked. */
    readonly served?: readonly Served[] | undefined;
    readonly troubles: readonly string[];
}

export interface DeliveryOptions {
    readonly config: DeliveryConfig;
    readonly signal: AbortSignal;
    readonly log: (line: string) => void;
    /** Milliseconds since 1970. @default Date.now */
    readonly now?: () => number;
}

function createTargets({ cvmfs, tarballs, packages }: DeliveryConfig, workspace: Workspace): Target[] {
    const targets: Target[] = [];
    if (cvmfs !== undefined) targets.push(new CvmfsTarget(cvmfs, workspace));
    if (tarballs) targets.push(new TarballTarget(workspace));
    for (const packer of [new RpmFormat(workspace), new DebFormat(workspace)])
        if (packages?.formats.includes(packer.extension)) targets.push(new PackageTarget(packages, packer, workspace));
    return targets;
}

export class Delivery {
    public readonly ledger: LedgerReader;
    private readonly store: StoreReader;
    private readonly workspace: Workspace;
    private readonly targets: readonly Target[];
    private readonly builds: readonly string[];
    private readonly items = new Map<string, Item>();
    /** Without the targets that cannot be read. */
    private present = new Map<Target, Release[]>();
    private served: readonly Served[] | undefined;
    /** By build. */
    private readonly ordered = new Map<string, string>();
    /** Failures that concern no single release, by step. */
    private readonly troubles = new Map<string, string>();

    public constructor(private readonly options: DeliveryOptions) {
        const { config, signal } = options;
        this.store = new StoreReader(config.store, config.identity?.keyFile, signal);
        this.workspace = new Workspace(config, this.store, signal);
        this.ledger = new LedgerReader(config, this.workspace.pathTo("state", "ledgers"));
        this.targets = createTargets(config, this.workspace);
        this.builds = [...config.builds, ...(config.candidates ? config.builds.map(candidateBuildOf) : [])];
    }

    public get config(): DeliveryConfig {
        return this.options.config;
    }

    public status(): DeliveryStatus {
        const items = [...this.items.values()].sort((a, b) => b.run.localeCompare(a.run));
        const failed = items.filter(({ state }) => state === "failed");
        const failures = failed.map(({ run, format, detail }) => `${run} (${format}): ${detail}`);
        return { items, served: this.served, troubles: [...this.troubles.values(), ...failures] };
    }

    /** Of its own builds, each run once. */
    public listReleases(): Release[] {
        const own = [...this.present.values()].flat().filter(({ build }) => this.builds.includes(build));
        return [...new Map(own.map((release) => [release.run, release])).values()];
    }

    /** Failures become part of the status. */
    public async deliverAll(): Promise<void> {
        await this.clearScratch();
        // Before the store is read: this also ends an interrupted transaction.
        await this.survey();
        const orders = await this.readOrders();
        const wanted = this.listWanted(orders);
        const runs = new Set(wanted.map(({ run }) => run));
        for (const [key, { build, run }] of this.items)
            if (orders.trusted.has(build) ? !runs.has(run) : orders.isBarred(run)) this.items.delete(key);
        for (const run of wanted) {
            for (const [target, releases] of this.present) await this.deliver(run, target, releases, orders);
            await this.clearScratch();
        }
        for (const target of this.present.keys())
            await this.attempt(`updating ${target.format}`, () => this.settle(target, runs, orders));
        for (const [build, { succession }] of orders.trusted) this.ordered.set(build, succession[0] ?? "");
        await this.survey();
        await this.attempt("store's history", () => Promise.resolve(this.requireKnownLatest(orders)));
        await this.clearScratch();
    }

    private clearScratch(): Promise<void> {
        return this.attempt("scratch folder", () => this.workspace.clearScratch());
    }

    private async attempt<T>(step: string, action: () => Promise<T>): Promise<T | undefined> {
        if (this.options.signal.aborted) return undefined;
        try {
            const result = await action();
            this.troubles.delete(step);
            return result;
        } catch (error) {
            const trouble = `${step}: ${messageOf(error)}`;
            if (this.troubles.get(step) !== trouble) this.options.log(trouble);
            this.troubles.set(step, trouble);
            return undefined;
        }
    }

    /** Looks at what users get. */
    private async survey(): Promise<void> {
        const present = new Map<Target, Release[]>();
        for (const target of this.targets) {
            const releases = await this.attempt(target.format, () => target.list());
            if (releases !== undefined) present.set(target, releases);
        }
        if (this.options.signal.aborted) return;
        this.present = present;
        this.served = [...present].flatMap(([target, releases]) =>
            this.builds.map((build) => {
                const own = releases
                    .filter((release) => release.build === build)
                    .sort((a, b) => (a.run < b.run ? 1 : -1));
                const [runs, ordered] = [own.map(({ run }) => run), this.ordered.get(build)];
                const place = own.find(({ run }) => run === ordered) ?? own[0];
                const link = place && target.readLatest(place, releases);
                return { format: target.format, build, runs, latest: runs.find((run) => run === link), ordered };
            }),
        );
    }

    private async readLedger(build: string): Promise<BuildOrders> {
        const { config } = this.options;
        try {
            const ledger = await this.ledger.read(build);
            if (ledger.isPrivate === true) markPrivate(config, "the store is private");
            return ledger;
        } catch (error) {
            if (error instanceof LedgerInDoubt) throw error;
            throw new Error(`cannot read the ledger from ${config.store}: ${messageOf(error)}`, { cause: error });
        }
    }

    private async readOrders(): Promise<Orders> {
        const trusted = new Map<string, BuildOrders>();
        await this.attempt("store", async () => {
            const errors: unknown[] = [];
            for (const build of this.builds)
                await this.readLedger(build).then(
                    (orders) => trusted.set(build, orders),
                    (error: unknown) => errors.push(error),
                );
            if (errors.length > 0) throw errors[0];
        });
        const withdrawn = await this.attempt("list of withdrawals", () =>
            Promise.resolve(this.builds.flatMap((build) => this.ledger.listWithdrawn(build))),
        );
        return new Orders(this.builds, trusted, withdrawn ?? []);
    }

    private requireKnownLatest(orders: Orders): void {
        const ahead = this.served?.find(({ build, latest }) => latest !== undefined && orders.isAhead(build, latest));
        if (ahead !== undefined)
            throw new Error(
                `the store's ledger lacks ${ahead.latest}, which stays the latest here until a newer run is released`,
            );
    }

    /** The newest run of every build comes first. */
    private listWanted({ trusted }: Orders): StoredRun[] {
        const here = new Set(this.listReleases().map(({ run }) => run));
        const isAvailable = ({ run, isStored, isLatest, isNeeded }: StoredRun): boolean =>
            isStored !== false || here.has(run) || isLatest || isNeeded;
        return [...trusted.values()]
            .flatMap(({ runs }) =>
                selectKept(runs.filter(isAvailable), this.options.config.keep).map((run, age) => ({ ...run, age })),
            )
            .sort((a, b) => a.age - b.age);
    }

    private async deliver(
        stored: StoredRun,
        target: Target,
        present: readonly Release[],
        orders: Orders,
    ): Promise<void> {
        const { config, log, signal, now = Date.now } = this.options;
        const { build, run, version, standing } = stored;
        const { format } = target;
        const key = `${run} (${format})`;
        if (standing !== "released" && !target.takesUnreleased) {
            this.items.delete(key);
            return;
        }
        const before = this.items.get(key);
        const record = (outcome: Omit<Item, keyof StoredRun | "format">): void => {
            this.items.set(key, { build, run, version, standing, format, ...outcome });
            if (outcome.detail !== before?.detail) log(`${key}: ${outcome.state} ${outcome.detail}`.trim());
        };
        let release = present.find((other) => other.run === run);
        try {
            if (release === undefined && stored.isStored !== false) {
                if (signal.aborted || before?.detail === TOO_OLD || now() < (before?.retryAt ?? 0)) return;
                // A failure stays visible during further attempts.
                if (before?.state !== "failed") record({ state: "delivering", detail: "" });
                release = await this.store.readRelease(stored);
                if (release !== undefined) await target.add(release, orders);
            }
            record(
                release
                    ? { state: "delivered", detail: target.locate(release), sha256: target.readDigest?.(release) }
                    : { state: "skipped", detail: stored.isStored === false ? LOST : TOO_OLD },
            );
        } catch (error) {
            const failures = error instanceof TargetBusy ? 0 : (before?.failures ?? 0) + 1;
            const pauseSec = Math.min(config.everySec * (2 ** failures - 1), MAX_PAUSE_SEC);
            record({ state: "failed", detail: messageOf(error), failures, retryAt: now() + pauseSec * 1000 });
        }
    }

    /** Only delivered releases displace older ones, so neither failures nor an emptied store remove anything. */
    private async settle(target: Target, wanted: ReadonlySet<string>, orders: Orders): Promise<void> {
        const all = await target.list();
        const released = all.filter(({ run }) => orders.standingOf(run) === "released");
        const latest = Array.from(
            groupBy(all, ({ build, architecture }) => `${build} ${architecture}`).values(),
            (present) => orders.chooseLatest(present, target.readLatest(present[0], all)),
        );
        const isOld = (release: Release): boolean => {
            const { build, run } = release;
            const isBarred = orders.isBarred(run);
            if (orders.standingOf(run) === "withdrawn" || (isBarred && !target.takesUnreleased)) return true;
            if (!orders.trusted.has(build) || wanted.has(run) || latest.includes(run)) return false;
            return countNewer(release, isBarred ? all : released) >= this.options.config.keep;
        };
        const old = all.filter(isOld);
        await target.settle(
            all.filter((release) => !old.includes(release)),
            old,
            orders,
        );
    }
}
