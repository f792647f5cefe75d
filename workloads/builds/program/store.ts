/**
 * The store keeps packages for aliBuild, copies of the sources' repositories, and the results of all runs. Builders upload to `incoming`.
 * Only this program moves packages to where others see them, one run after the other.
 */
import { mkdirSync, readdirSync, rmSync, statfsSync, statSync } from "node:fs";
import { join } from "node:path";
import { isOfInterest, type PublishedRun } from "../../../clients/releases/types";
import { type RecordedRequest, RequestLog } from "../../../programs/pages/requestLog";
import { flushTree, renameDurably, tryReadJson, writeText } from "../../../programs/service/files";
import { messageOf } from "../../../programs/service/process";
import { formatJson } from "../../../programs/service/statusServer";
import { Decisions } from "./chain/decisions";
import { Ledger } from "./chain/ledger";
import { listProblems, type ReleaseProblem } from "./chain/problems";
import { connectByFile, type InZooKeeper, LedgerReplica } from "./chain/replica";
import { type QueuedTag, TagFollower } from "./chain/tags";
import { ChainWatcher } from "./chain/watch";
import { Checker, type TokenStatus } from "./checks/checker";
import type { Check } from "./checks/queue";
import { type LauncherStatus, StoreLauncher } from "./launcher/storeLauncher";
import { findRefusal, publishRun, type Refusal } from "./publish";
import { Retention } from "./retention";
import {
    detailsSchema,
    progressSchema,
    resultSchema,
    type RunDetails,
    type RunProgress,
    type RunRecord,
    runRecordSchema,
    type RunResult,
    separateOldRuns,
} from "./runs";
import { CHECK_PREFIX, CHECK_UPLOADS, type StoreConfig } from "./settings";
import { SourceMirror, type SourceState } from "./sourceMirror";

export interface StoreStatus {
    readonly version: string;
    /** Newest first. */
    readonly runs: readonly RunRecord[];
    /** The newest published runs of each build and its latest one, newest first. */
    readonly releases: readonly PublishedRun[];
    /** Followed tags that have not been built yet. */
    readonly tags: readonly QueuedTag[];
    /** Followed tags that could not be built, with their last runs. */
    readonly failedTags: readonly { readonly build: string; readonly tag: string; readonly run: string }[];
    readonly problems: readonly ReleaseProblem[];
    /** Why the store holds the chain, and which parts it cannot ask. These are among the `troubles` too. */
    readonly chain: { readonly hold?: string | undefined; readonly troubles: readonly string[] };
    /** The latest decisions, and who asked for them. */
    readonly requests: readonly RecordedRequest[];
    readonly mirror: readonly SourceState[];
    /** Of open pull requests. */
    readonly checks: readonly Check[];
    readonly tokens: readonly TokenStatus[];
    /** Set if there are releases or checks. */
    readonly launcher?: LauncherStatus | undefined;
    readonly freeMiB: number;
    readonly troubles: readonly string[];
}

export interface StoreOptions {
    readonly config: StoreConfig;
    readonly version: string;
    readonly log: (line: string) => void;
    /** Milliseconds since 1970. @default Date.now */
    readonly now?: () => number;
    /** @default asks the file system */
    readonly freeMiB?: () => number;
    /** Memory of the store's task. @default no limit */
    readonly memMiB?: number;
    /** @default - by the settings */
    readonly inZooKeeper?: InZooKeeper;
}

const FOLDERS = ["store", "incoming", "publishing", "results", CHECK_UPLOADS] as const;

const readDetails = (folder: string): Partial<RunDetails> =>
    detailsSchema.safeParse(tryReadJson(join(folder, "details.json"))).data ?? {};

export class Store {
    public readonly ledger: Ledger;
    public readonly watcher: ChainWatcher;
    public readonly decisions: Decisions;
    public readonly requests: RequestLog;
    public readonly followers: readonly TagFollower[];
    public readonly mirror: SourceMirror;
    public readonly checkers: readonly Checker[];
    /** Undefined if there are neither releases nor checks. */
    public readonly launcher: StoreLauncher | undefined;
    private readonly retention: Retention;
    private readonly runs = new Map<string, RunRecord>();
    private readonly startMs: number;
    private isBusy = false;

    public constructor(private readonly options: StoreOptions) {
        for (const folder of FOLDERS) mkdirSync(this.pathTo(folder), { recursive: true });
        const { config, version, log, memMiB } = options;
        const now = (): number => this.currentMs();
        this.mirror = new SourceMirror({ config, log, now, memMiB, freeMiB: () => this.freeMiB() });
        const { repositories = [], url = "" } = config.checks ?? {};
        this.checkers = repositories.map((check) => {
            const file = this.pathTo("checks", `${check.name}.json`);
            return new Checker({ config: check, file, url, lostSec: config.lostSec, runs: this, now, log });
        });
        const ledger = new Ledger(config, log);
        this.ledger = ledger;
        this.retention = new Retention(ledger, config, () => this.freeMiB());
        const { inZooKeeper = config.zookeeperFile === undefined ? undefined : connectByFile(config.zookeeperFile) } =
            options;
        this.watcher = new ChainWatcher(ledger, inZooKeeper && new LedgerReplica(ledger, inZooKeeper), config);
        this.followers = (config.follow?.builds ?? []).map((follow) => {
            const file = this.pathTo("tags", `${follow.build}.json`);
            const readRefs = (): Promise<string> => this.mirror.readDeclaredRefs(follow.source);
            return new TagFollower({
                config: follow,
                file,
                lostSec: config.lostSec,
                readRefs,
                runs: this,
                ledger,
                now,
                log,
            });
        });
        this.decisions = new Decisions(ledger, this.followers);
        this.requests = new RequestLog(this.pathTo("requests.json"), log);
        const listRecords = (): RunRecord[] => [...this.runs.values()];
        this.launcher =
            config.launcher &&
            new StoreLauncher({ ...config.launcher, dir: this.pathTo("launcher"), version, listRecords, now, log });
        this.startMs = this.currentMs();
        for (const name of readdirSync(this.pathTo("results"))) {
            const run = tryReadJson(this.pathTo("results", name, "run.json"));
            if (run !== undefined) this.runs.set(name, run as RunRecord);
        }
    }

    public get config(): StoreConfig {
        return this.options.config;
    }

    public get tokenFile(): string | undefined {
        return this.options.config.tokenFile;
    }

    public pathTo(...names: string[]): string {
        return join(this.options.config.dir, ...names);
    }

    private currentMs(): number {
        return (this.options.now ?? Date.now)();
    }

    private freeMiB(): number {
        if (this.options.freeMiB !== undefined) return this.options.freeMiB();
        const { bavail, bsize } = statfsSync(this.options.config.dir);
        return Math.floor((bavail * bsize) / 1_048_576);
    }

    public status(): StoreStatus {
        const { version, config } = this.options;
        const freeMiB = this.freeMiB();
        const mirror = this.mirror.status();
        const troubles = mirror
            .filter(({ trouble, isAutomatic }) => trouble !== undefined && isAutomatic !== true)
            .map(({ name, trouble }) => `cannot fetch ${name}: ${trouble}`);
        const launcher = this.launcher?.status();
        const { ledger, watcher } = this;
        const { hold } = ledger;
        troubles.push(...(launcher?.troubles ?? []), ...watcher.troubles, ...this.retention.troubles);
        for (const [name, report] of watcher.reports)
            troubles.push(...report.troubles.map((trouble) => `delivery ${name}: ${trouble}`));
        troubles.push(...[...this.checkers, ...this.followers].flatMap((part) => part.troubles));
        if (freeMiB < config.freeMiB) troubles.unshift(`only ${freeMiB} MiB are free: nothing is published`);
        if (hold !== undefined) troubles.unshift(hold);
        const builds = ledger.listBuilds().map((build) => ({ build, runs: ledger.list(build) }));
        const tags = this.followers.flatMap(({ queue }) => queue);
        return {
            version,
            runs: separateOldRuns([...this.runs.values()], config.keepRuns).kept,
            releases: builds.flatMap(({ runs }) =>
                runs.filter((run, age) => run.isLatest || (age < config.keepRuns && isOfInterest(run))),
            ),
            tags,
            failedTags: builds.flatMap(({ build }) =>
                ledger
                    .listFailedTags(build)
                    .filter(({ tag }) => !tags.some((queued) => queued.build === build && queued.tag === tag))
                    .map(({ tag, failedRun = "" }) => ({ build, tag, run: failedRun })),
            ),
            problems: builds.flatMap(({ build, runs }) => listProblems(build, runs, watcher.reports)),
            chain: { hold, troubles: watcher.troubles },
            requests: this.requests.latest,
            mirror,
            checks: this.checkers.flatMap(({ checks }) => checks),
            tokens: this.checkers.map(({ token }) => token),
            launcher,
            freeMiB,
            troubles,
        };
    }

    public findRun(name: string): RunRecord | undefined {
        return this.runs.get(name);
    }

    /** Has the run's logs. */
    public folderOf({ run, state }: RunRecord): string {
        if (state !== "running") return this.pathTo("results", run);
        return this.pathTo(run.startsWith(CHECK_PREFIX) ? CHECK_UPLOADS : "incoming", run);
    }

    /** @param id the launcher's id of the run, which is part of the Mesos task's id */
    public findLaunchedRun(build: string, id: string): RunRecord | undefined {
        return [...this.runs.values()].find((run) => run.build === build && run.task?.includes(id) === true);
    }

    /** Handles what builders have uploaded, and a new password. Does nothing while an earlier call is running. */
    public async processRuns(): Promise<void> {
        if (this.isBusy) return;
        this.isBusy = true;
        try {
            // An earlier process may have been interrupted.
            if (this.ledger.hold === undefined)
                for (const name of readdirSync(this.pathTo("publishing"))) await this.publishAccepted(name);
            for (const name of readdirSync(this.pathTo("incoming"))) await this.checkIncoming("incoming", name);
            for (const name of readdirSync(this.pathTo(CHECK_UPLOADS)))
                await this.checkIncoming(CHECK_UPLOADS, name).catch((error: unknown) =>
                    this.discardCheckUpload(name, error),
                );
            this.removeOldRuns();
            this.retention.apply();
        } finally {
            this.isBusy = false;
        }
    }

    /** The code of a pull request can upload anything, which must not end the store. */
    private discardCheckUpload(name: string, error: unknown): void {
        this.options.log(`${name} is discarded: ${messageOf(error)}`);
        rmSync(this.pathTo(CHECK_UPLOADS, name), { recursive: true, force: true, maxRetries: 3 });
        if (name.startsWith(CHECK_PREFIX)) this.runs.delete(name);
    }

    private async checkIncoming(uploads: "incoming" | typeof CHECK_UPLOADS, name: string): Promise<void> {
        const folder = this.pathTo(uploads, name);
        // A check cannot pass itself off as a release.
        const belongsHere = ({ run, build }: RunProgress): boolean =>
            run === name && [run, build].every((text) => text.startsWith(CHECK_PREFIX) === (uploads === CHECK_UPLOADS));
        const result = resultSchema.safeParse(tryReadJson(join(folder, "result.json")));
        if (result.success && belongsHere(result.data)) {
            await this.handleResult({ ...result.data, ...readDetails(folder) }, folder);
            return;
        }
        const progress = progressSchema.safeParse(tryReadJson(join(folder, "state.json")));
        const isKnown = progress.success && belongsHere(progress.data);
        // Builders could not report while the store was down.
        const lastMs = Math.max(this.lastUploadMs(folder), this.startMs);
        const isLost = this.currentMs() - lastMs > this.options.config.lostSec * 1000;
        if (isKnown && isLost) {
            this.closeRun(progress.data, folder, { state: "lost", message: "the builder no longer reports" });
        } else if (isKnown) {
            this.runs.set(name, { ...progress.data, state: "running", message: "", packages: [] });
        } else if (isLost) {
            rmSync(folder, { recursive: true, force: true });
        }
    }

    /** By this host's clock, regardless of the builder's. */
    private lastUploadMs(folder: string): number {
        const times = ["state.json", "result.json", "."].map(
            (name) => statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0,
        );
        return Math.max(...times);
    }

    private async handleResult(result: RunResult, folder: string): Promise<void> {
        if (result.outcome !== "built") {
            this.closeRun(result, folder, { state: result.outcome, message: result.message });
            return;
        }
        if (result.run.startsWith(CHECK_PREFIX)) {
            this.closeRun(result, folder, { state: "passed", message: "" });
            return;
        }
        if (this.ledger.hold !== undefined) {
            this.runs.set(result.run, {
                ...progressSchema.strip().parse(result),
                state: "running",
                message: "",
                packages: [],
            });
            return;
        }
        const refusal = await this.findRefusal(result, folder);
        if (refusal !== undefined) {
            this.closeRun(result, folder, { state: "refused", ...refusal });
            return;
        }
        // Nothing in `publishing` is checked again.
        await flushTree(folder);
        renameDurably(folder, this.pathTo("publishing", result.run));
        await this.publishAccepted(result.run);
    }

    private async findRefusal(result: RunResult, folder: string): Promise<Refusal | undefined> {
        const required = this.options.config.freeMiB;
        this.retention.isDue ||= this.freeMiB() < required;
        this.retention.apply();
        const free = this.freeMiB();
        if (free < required)
            return { message: `the store has ${free} MiB of free space, and needs ${required}`, again: false };
        const message = this.ledger.findRefusal(result);
        if (message !== undefined) return { message, again: false };
        return findRefusal(result, folder, this.pathTo("store"));
    }

    private async publishAccepted(name: string): Promise<void> {
        const folder = this.pathTo("publishing", name);
        const result = resultSchema.safeParse(tryReadJson(join(folder, "result.json"))).data;
        if (result === undefined) {
            this.options.log(`${name} is discarded: its result is damaged`);
            rmSync(folder, { recursive: true });
            return;
        }
        const release = { ...result, ...readDetails(folder) };
        await publishRun(release, folder, this.pathTo("store"));
        this.ledger.add(release);
        this.closeRun(result, folder, { state: "published", message: "" });
        this.retention.isDue = true;
    }

    /** Keeps the run's record and logs, and deletes its tarballs. */
    private closeRun(
        run: RunProgress | RunResult,
        folder: string,
        verdict: Pick<RunRecord, "state" | "message" | "again">,
    ): void {
        const name = run.run;
        const record = runRecordSchema.parse({
            packages: [],
            endedAt: this.currentMs(),
            ...run,
            ...readDetails(folder),
            ...verdict,
            isQueuedTag: this.followers.some(({ queue }) => queue[0]?.run === name) || undefined,
        });
        rmSync(join(folder, "tars"), { recursive: true, force: true });
        writeText(join(folder, "run.json"), formatJson(record));
        const target = this.pathTo("results", name);
        // A run that was lost may still send its result.
        rmSync(target, { recursive: true, force: true });
        renameDurably(folder, target);
        this.runs.set(name, record);
        this.options.log(`${name}: ${record.state}${record.message === "" ? "" : `: ${record.message}`}`);
    }

    private removeOldRuns(): void {
        // The statuses of open pull requests, and the tags that have failed, link to these.
        const linked = new Set([
            ...this.checkers.flatMap(({ checks }) => checks.map(({ run }) => run)),
            ...this.followers.flatMap(({ build }) =>
                this.ledger.listFailedTags(build).map(({ failedRun }) => failedRun),
            ),
        ]);
        for (const { run } of separateOldRuns([...this.runs.values()], this.options.config.keepRuns).old) {
            if (linked.has(run)) continue;
            this.runs.delete(run);
            rmSync(this.pathTo("results", run), { recursive: true, force: true });
        }
    }
}
