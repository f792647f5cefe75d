/** Compares the store's newest releases with each target, and delivers what is missing. One failure holds up nothing else. */
import { selectKept } from "../../../../clients/releases/types";
import { messageOf } from "../../../../programs/service/process";
import { CvmfsTarget } from "./cvmfs";
import { DebFormat } from "./deb";
import { PackageTarget } from "./packages";
import {
    candidateBuildOf,
    countNewer,
    isWithdrawn,
    type ReleaseName,
    type StoredRun,
    type StoredRuns,
    type Target,
    TargetBusy,
} from "./release";
import { RpmFormat } from "./rpm";
import type { DeliveryConfig } from "./settings";
import { StoreReader } from "./storeReader";
import { TarballTarget } from "./tarballs";
import { Workspace } from "./workspace";

export const STATES = ["delivering", "delivered", "failed", "skipped"] as const;
const MAX_PAUSE_SEC = 900;
const TOO_OLD = "published by an older version without all digests; run the build again";

/** One release in one format. */
export interface Item {
    readonly build: string;
    readonly run: string;
    /** Empty from a store up to version 1.2. */
    readonly version: string;
    readonly format: Target["format"];
    readonly state: (typeof STATES)[number];
    /** Where the release is, or why it is not. */
    readonly detail: string;
    /** Failures in a row. */
    readonly failures?: number;
    /** Time of the next attempt, milliseconds since 1970. */
    readonly retryAt?: number;
}

export interface DeliveryStatus {
    readonly items: readonly Item[];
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
    private readonly store: StoreReader;
    private readonly workspace: Workspace;
    private readonly targets: readonly Target[];
    private readonly builds: readonly string[];
    private readonly items = new Map<string, Item>();
    private stored: StoredRuns = new Map();
    /** Failures that concern no single release, by step. */
    private readonly troubles = new Map<string, string>();

    public constructor(private readonly options: DeliveryOptions) {
        const { config, signal } = options;
        this.store = new StoreReader(config.store, signal);
        this.workspace = new Workspace(config, this.store, signal);
        this.targets = createTargets(config, this.workspace);
        this.builds = [...config.builds, ...(config.candidates ? config.builds.map(candidateBuildOf) : [])];
    }

    public status(): DeliveryStatus {
        const items = [...this.items.values()].sort((a, b) => b.run.localeCompare(a.run));
        const failed = items.filter(({ state }) => state === "failed");
        const failures = failed.map(({ run, format, detail }) => `${run} (${format}): ${detail}`);
        return { items, troubles: [...this.troubles.values(), ...failures] };
    }

    /** Failures become part of the status. */
    public async deliverAll(): Promise<void> {
        await this.clearScratch();
        // Before the store is read: this also ends an interrupted transaction.
        const present = new Map<Target, ReleaseName[]>();
        for (const target of this.targets) {
            const releases = await this.attempt(target.format, () => target.list());
            if (releases !== undefined) present.set(target, releases);
        }
        const wanted = await this.attempt("store", () => this.listWanted());
        if (wanted === undefined) return;
        const runs = new Set(wanted.map(({ run }) => run));
        for (const [key, { run }] of this.items) if (!runs.has(run)) this.items.delete(key);
        for (const run of wanted) {
            for (const [target, releases] of present)
                if (run.standing === "released" || target.takesUnreleased) await this.deliver(run, target, releases);
            await this.clearScratch();
        }
        for (const target of present.keys())
            await this.attempt(`updating ${target.format}`, () => this.settle(target, runs));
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

    /** The newest run of every build comes first. */
    private async listWanted(): Promise<StoredRun[]> {
        const lists: StoredRun[][] = [];
        for (const build of this.builds) lists.push(await this.store.listRuns(build));
        this.stored = new Map(lists.flat().map((run) => [run.run, run]));
        return lists
            .flatMap((runs) => selectKept(runs, this.options.config.keep).map((run, age) => ({ ...run, age })))
            .sort((a, b) => a.age - b.age);
    }

    private async deliver(
        { build, run, version }: StoredRun,
        target: Target,
        present: readonly ReleaseName[],
    ): Promise<void> {
        const { config, log, signal, now = Date.now } = this.options;
        const { format } = target;
        const key = `${run} (${format})`;
        const before = this.items.get(key);
        const record = (outcome: Omit<Item, keyof StoredRun | "format">): void => {
            this.items.set(key, { build, run, version, format, ...outcome });
            if (outcome.detail !== before?.detail) log(`${key}: ${outcome.state} ${outcome.detail}`.trim());
        };
        let release = present.find((other) => other.run === run);
        try {
            if (release === undefined) {
                if (signal.aborted || before?.state === "skipped" || now() < (before?.retryAt ?? 0)) return;
                // A failure stays visible during further attempts.
                if (before?.state !== "failed") record({ state: "delivering", detail: "" });
                const stored = await this.store.readRelease(build, run);
                if (stored !== undefined) await target.add(stored, this.stored);
                release = stored;
            }
            record(
                release
                    ? { state: "delivered", detail: target.locate(release) }
                    : { state: "skipped", detail: TOO_OLD },
            );
        } catch (error) {
            const failures = error instanceof TargetBusy ? 0 : (before?.failures ?? 0) + 1;
            const pauseSec = Math.min(config.everySec * (2 ** failures - 1), MAX_PAUSE_SEC);
            record({ state: "failed", detail: messageOf(error), failures, retryAt: now() + pauseSec * 1000 });
        }
    }

    /** Only delivered releases displace older ones, so neither failures nor an emptied store remove anything. */
    private async settle(target: Target, wanted: ReadonlySet<string>): Promise<void> {
        const all = await target.list();
        const { stored } = this;
        const released = all.filter(({ run }) => (stored.get(run)?.standing ?? "released") === "released");
        const isDisplaced = (release: ReleaseName): boolean =>
            countNewer(release, released.includes(release) ? released : all) >= this.options.config.keep;
        const isOld = (release: ReleaseName): boolean =>
            isWithdrawn(release.run, stored) ||
            (this.builds.includes(release.build) && !wanted.has(release.run) && isDisplaced(release));
        const kept = all.filter((release) => !isOld(release));
        await target.settle(kept, all.filter(isOld), stored);
    }
}
