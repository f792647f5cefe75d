/**
 * The store keeps packages for aliBuild, copies of the sources' repositories, and the results of all runs. Builders upload to `incoming`.
 * Only this program moves packages to where others see them, one run after the other.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statfsSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatJson } from "../service/statusServer";
import { updateCopy } from "./git";
import { isPublicSource, MirrorLinks } from "./mirror";
import { findRefusal, publishRun, type Refusal } from "./publish";
import {
    detailsSchema,
    progressSchema,
    resultSchema,
    type RunDetails,
    type RunProgress,
    type RunRecord,
    type RunResult,
    separateOldRuns,
} from "./runs";
import type { StoreConfig } from "./settings";

export interface SourceState {
    readonly name: string;
    /** When the source was last fetched, milliseconds since 1970. */
    readonly freshAt?: number;
    /** Why the last attempt failed. */
    readonly trouble?: string;
}

export interface StoreStatus {
    readonly version: string;
    /** Newest first. */
    readonly runs: readonly RunRecord[];
    readonly mirror: readonly SourceState[];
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
}

const FOLDERS = ["store", "incoming", "publishing", "results"] as const;

/** The parsed file; undefined when it is missing or incomplete. */
function readJson(path: string): unknown {
    try {
        return JSON.parse(readFileSync(path, "utf8")) as unknown;
    } catch {
        return undefined;
    }
}

const readDetails = (folder: string): Partial<RunDetails> =>
    detailsSchema.safeParse(readJson(join(folder, "details.json"))).data ?? {};

export class Store {
    public deliveryTroubles: readonly string[] = [];
    private readonly runs = new Map<string, RunRecord>();
    private readonly mirror = new Map<string, SourceState>();
    private readonly startMs: number;
    private readonly links: MirrorLinks;
    private isBusy = false;

    public constructor(private readonly options: StoreOptions) {
        for (const folder of FOLDERS) mkdirSync(this.pathTo(folder), { recursive: true });
        this.links = new MirrorLinks(options.config);
        this.startMs = this.currentMs();
        for (const name of readdirSync(this.pathTo("results"))) {
            const run = readJson(this.pathTo("results", name, "run.json"));
            if (run !== undefined) this.runs.set(name, run as RunRecord);
        }
        Object.keys(options.config.mirror.sources).forEach((name) => this.mirror.set(name, { name }));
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
        const mirror = [...this.mirror.values()];
        const troubles = mirror
            .filter(({ trouble }) => trouble !== undefined)
            .map(({ name, trouble }) => `cannot fetch ${name}: ${trouble}`);
        troubles.push(...this.deliveryTroubles);
        if (freeMiB < config.freeMiB) troubles.unshift(`only ${freeMiB} MiB are free: nothing is published`);
        return {
            version,
            runs: separateOldRuns([...this.runs.values()], config.keepRuns).kept,
            mirror,
            freeMiB,
            troubles,
        };
    }

    public findRun(name: string): RunRecord | undefined {
        return this.runs.get(name);
    }

    /** @param id Metronome's id of the run, which is part of the Mesos task's id */
    public findMetronomeRun(build: string, id: string): RunRecord | undefined {
        return [...this.runs.values()].find((run) => run.build === build && run.task?.includes(id) === true);
    }

    /** Handles what builders have uploaded, and a new password. Does nothing while an earlier call is running. */
    public async processRuns(): Promise<void> {
        if (this.isBusy) return;
        this.isBusy = true;
        try {
            this.links.refresh();
            // An earlier process may have been interrupted.
            for (const name of readdirSync(this.pathTo("publishing"))) await this.publishAccepted(name);
            for (const name of readdirSync(this.pathTo("incoming"))) await this.checkIncoming(name);
            this.removeOldRuns();
        } finally {
            this.isBusy = false;
        }
    }

    private async checkIncoming(name: string): Promise<void> {
        const folder = this.pathTo("incoming", name);
        const result = resultSchema.safeParse(readJson(join(folder, "result.json")));
        if (result.success && result.data.run === name) {
            await this.handleResult({ ...result.data, ...readDetails(folder) }, folder);
            return;
        }
        const progress = progressSchema.safeParse(readJson(join(folder, "state.json")));
        const isKnown = progress.success && progress.data.run === name;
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
        const refusal = await this.findRefusal(result, folder);
        if (refusal !== undefined) {
            this.closeRun(result, folder, { state: "refused", ...refusal });
            return;
        }
        renameSync(folder, this.pathTo("publishing", result.run));
        await this.publishAccepted(result.run);
    }

    private async findRefusal(result: RunResult, folder: string): Promise<Refusal | undefined> {
        const required = this.options.config.freeMiB;
        const free = this.freeMiB();
        if (free < required)
            return { message: `the store has ${free} MiB of free space, and needs ${required}`, again: false };
        return findRefusal(result, folder, this.pathTo("store"));
    }

    private async publishAccepted(name: string): Promise<void> {
        const folder = this.pathTo("publishing", name);
        const result = resultSchema.parse(readJson(join(folder, "result.json")));
        await publishRun({ ...result, ...readDetails(folder) }, folder, this.pathTo("store"));
        this.closeRun(result, folder, { state: "published", message: "" });
    }

    /** Keeps the run's record and logs, and deletes its tarballs. */
    private closeRun(
        run: RunProgress | RunResult,
        folder: string,
        verdict: Pick<RunRecord, "state" | "message" | "again">,
    ): void {
        const { build, run: name, architecture, host, task, stage, startedAt } = run;
        const { packages = [], recipes, endedAt = this.currentMs() } = run as Partial<RunResult>;
        const record: RunRecord = {
            build,
            run: name,
            architecture,
            host,
            task,
            stage,
            startedAt,
            packages,
            recipes,
            endedAt,
            ...readDetails(folder),
            ...verdict,
        };
        rmSync(join(folder, "tars"), { recursive: true, force: true });
        writeFileSync(join(folder, "run.json"), formatJson(record));
        const target = this.pathTo("results", name);
        // A run that was lost may still send its result.
        rmSync(target, { recursive: true, force: true });
        renameSync(folder, target);
        this.runs.set(name, record);
        this.options.log(`${name}: ${record.state}${record.message === "" ? "" : `: ${record.message}`}`);
    }

    private removeOldRuns(): void {
        for (const { run } of separateOldRuns([...this.runs.values()], this.options.config.keepRuns).old) {
            this.runs.delete(run);
            rmSync(this.pathTo("results", run), { recursive: true, force: true });
        }
    }

    public async fetchSources(signal?: AbortSignal): Promise<void> {
        const { sources, credentialFile } = this.options.config.mirror;
        for (const [name, url] of Object.entries(sources)) {
            const isPublic = await isPublicSource(url, credentialFile, signal);
            if (!isPublic) this.links.withdraw(name);
            const { code, text } = await updateCopy(url, this.pathTo("mirror"), name, { credentialFile, signal });
            const before = this.mirror.get(name);
            if (code === 0) {
                // Not earlier: the copy may be from a time when the store had credentials.
                if (isPublic) this.links.publish(name);
                this.mirror.set(name, { name, freshAt: this.currentMs() });
                if (before?.freshAt === undefined) this.options.log(`${name} fetched`);
            } else {
                const lastLine = text.trim().split("\n").at(-1) ?? "";
                this.mirror.set(name, { ...before, name, trouble: `${lastLine} (${code})` });
                this.options.log(`cannot fetch ${name}: ${text.trim()}`);
            }
        }
    }
}
