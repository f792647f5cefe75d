/** Runs a campaign: checks its requirements, runs its chunks one after the other with makeflow, and writes the summary. */
import { type ChildProcess, spawn } from "node:child_process";
import { createWriteStream, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { sha256OfFile, writeText } from "../../../programs/service/files";
import { formatJson } from "../../../programs/service/statusServer";
import { computeProgress, countTask, sumCounts, summarizeRun, type Summary } from "./accounting";
import { checkRequirements } from "./checks";
import { CredentialCopies } from "./credentials";
import { makeflowName, RunFolder } from "./folder";
import { isBlocked } from "./makeflow";
import { type Chunk, identifyRun, type Plan, planCampaign } from "./plan";
import { formatCampaignPage, plotProgress, type State, type Status } from "./report";
import type { Campaign } from "./settings";
import { prepareProbe, PROBE, readProbe } from "./workerPaths";

/** Starts of makeflow in a row that finish no task, after which a chunk is given up. */
const MAX_FRUITLESS_STARTS = 3;
const PROGRESS_INTERVAL_MS = 5000;
const CHECK_INTERVAL_MS = 2000;

/** Name of the campaign's Work Queue project. */
export const projectOf = ({ name, work }: Pick<Campaign, "name" | "work">): string => `${work.kind}-${name}`;

export const makeflowArguments = (campaign: Campaign, chunk: Pick<Chunk, "name">): string[] => [
    ...["-T", "wq"],
    ...["-N", projectOf(campaign)],
    ...["-C", campaign.catalogs.join(",")],
    ...["-p", String(campaign.port)],
    ...["-r", String(campaign.work.retries)],
    ...(campaign.passwordFile === undefined ? [] : ["--password", campaign.passwordFile]),
    // The tasks of an unresponsive worker are reassigned after 60 s. The default is 150 s.
    ...["-u", "30", "-t", "30"],
    // Workers would keep using their cached copy of a renewed credential.
    ...((campaign.work.credentials ?? []).length > 0 ? ["--disable-cache"] : []),
    "--skip-file-check",
    makeflowName(chunk),
];

export interface CampaignOptions {
    readonly campaign: Campaign;
    readonly version: string;
    /** Program to run. @default "makeflow" */
    readonly makeflow?: string;
    /** Pause before makeflow is restarted, doubled after each fruitless start. @default 1000 */
    readonly pauseMs?: number;
    /** Interval at which progress and credentials are read. @default 5000 */
    readonly intervalMs?: number;
    readonly log: (line: string) => void;
}

export class CampaignRun {
    private readonly plan: Plan;
    private state: State = "checking";
    private troubles: readonly string[] = [];
    /** Ids of tasks. */
    private outOfMemory: readonly string[] = [];
    private folder: RunFolder | undefined;
    private credentials: CredentialCopies | undefined;
    /** Whether makeflow has been stopped because a credential has expired. */
    private isInterrupted = false;
    private summary: Summary | undefined;
    private child: ChildProcess | undefined;
    private stopped = false;
    private progress: Pick<Status, "tasks" | "stages">;

    public constructor(private readonly options: CampaignOptions) {
        this.plan = planCampaign(options.campaign.work);
        this.progress = computeProgress(this.plan, new Map());
    }

    public status(): Status {
        const { campaign, version } = this.options;
        return {
            name: campaign.name,
            kind: campaign.work.kind,
            version,
            state: this.state,
            run: this.folder?.path ?? campaign.dir,
            troubles: [
                ...this.troubles,
                ...describeOutOfMemory(this.outOfMemory),
                ...(this.credentials?.troubles ?? []),
            ],
            ...this.progress,
            summary: this.summary,
        };
    }

    /** Stops makeflow. Another run continues from the finished tasks. */
    public async stopRun(): Promise<void> {
        this.stopped = true;
        const { child } = this;
        if (child !== undefined && child.exitCode === null && child.signalCode === null) {
            const ended = new Promise((resolve) => child.once("exit", resolve));
            child.kill("SIGTERM");
            await ended;
        }
        this.credentials?.remove();
    }

    /** Resolves when the campaign has passed or failed, or is stopped. */
    public async runCampaign(): Promise<void> {
        const { campaign, log } = this.options;
        mkdirSync(campaign.dir, { recursive: true });
        if (!(await this.waitForRequirements())) {
            this.refuseStart();
            return;
        }
        const folder = await this.openFolder();
        this.folder = folder;
        this.updateProgress(folder);
        if (!(await this.waitOnWorker(folder))) {
            this.refuseStart();
            return;
        }
        this.state = "running";
        log(`${campaign.work.kind} ${campaign.name}: ${this.progress.tasks.total} tasks in ${folder.path}`);
        const credentials = new CredentialCopies(campaign.work.credentials ?? [], folder.path);
        this.credentials = credentials;
        const timer = setInterval(() => {
            this.updateProgress(folder);
            this.refreshCredentials(credentials);
        }, this.options.intervalMs ?? PROGRESS_INTERVAL_MS);
        try {
            for (const chunk of this.plan.chunks) {
                await this.runChunk(chunk, folder, credentials);
                this.updateProgress(folder);
                if (this.isStopped()) return;
            }
        } finally {
            clearInterval(timer);
            credentials.remove();
        }
        await this.finishCampaign(folder);
    }

    private refuseStart(): void {
        this.state = "failed";
        this.troubles.forEach((text) => this.options.log(`not started: ${text}`));
    }

    /** @returns whether a worker sees the paths of `requires.onWorkers`, or no task is left that needs them */
    private async waitOnWorker(folder: RunFolder): Promise<boolean> {
        const { campaign, log, pauseMs = 1000 } = this.options;
        const { onWorkers } = campaign.work.requires;
        const { done, total } = this.progress.tasks;
        if (onWorkers === undefined || done === total) return true;
        const waiting = `waiting up to ${onWorkers.waitSec} s for a worker to see ${onWorkers.paths.join(", ")}`;
        log(waiting);
        for (let starts = 0; starts < MAX_FRUITLESS_STARTS && !this.isStopped(); starts += 1) {
            this.troubles = [waiting];
            prepareProbe(onWorkers, folder.path);
            const status = await this.runMakeflow(PROBE, folder);
            const missing = readProbe(folder.path);
            this.troubles = missing ?? [`makeflow has ended (${status}); see ${folder.pathTo(`${PROBE.name}.output`)}`];
            if (missing !== undefined) return missing.length === 0;
            await sleep(pauseMs * 2 ** starts);
        }
        return false;
    }

    /** Waits for missing files up to `waitSec`. @returns whether all requirements are met */
    private async waitForRequirements(): Promise<boolean> {
        const { work, dir } = this.options.campaign;
        const deadline = Date.now() + work.requires.waitSec * 1000;
        for (;;) {
            const { missing, faults } = await checkRequirements(work, dir);
            this.troubles = [...faults, ...missing];
            if (this.troubles.length === 0) return true;
            const remainingMs = deadline - Date.now();
            if (faults.length > 0 || remainingMs <= 0 || this.isStopped()) return false;
            await sleep(Math.min(CHECK_INTERVAL_MS, remainingMs));
        }
    }

    private refreshCredentials(credentials: CredentialCopies): void {
        const before = credentials.troubles;
        credentials.refresh(Date.now());
        credentials.troubles.filter((text) => !before.includes(text)).forEach((text) => this.options.log(text));
        // Otherwise all remaining tasks would use up their retries.
        if (credentials.hasExpired(Date.now()) && !this.isInterrupted) {
            this.isInterrupted = true;
            this.child?.kill("SIGTERM");
        }
    }

    /** @returns false if the run has been stopped */
    private async waitForCredentials(credentials: CredentialCopies): Promise<boolean> {
        while (!this.isStopped()) {
            this.refreshCredentials(credentials);
            if (credentials.troubles.length === 0) {
                this.state = "running";
                this.isInterrupted = false;
                return true;
            }
            this.state = "checking";
            await sleep(this.options.intervalMs ?? CHECK_INTERVAL_MS);
        }
        return false;
    }

    /** Prepares the run's folder, and makes it the target of the link `current`. */
    private async openFolder(): Promise<RunFolder> {
        const { work, dir } = this.options.campaign;
        const name = `run-${identifyRun(work, await Promise.all(work.files.map(sha256OfFile)))}`;
        const folder = new RunFolder(join(dir, name), work, this.plan);
        mkdirSync(folder.path, { recursive: true });
        rmSync(join(dir, "current.new"), { force: true });
        symlinkSync(name, join(dir, "current.new"));
        renameSync(join(dir, "current.new"), join(dir, "current"));
        folder.prepareFiles();
        return folder;
    }

    /** TypeScript assumes that a field keeps its value during `await`, but not the result of a method. */
    private isStopped(): boolean {
        return this.stopped;
    }

    private updateProgress(folder: RunFolder): void {
        const histories = folder.readHistories();
        this.progress = computeProgress(this.plan, histories);
        this.outOfMemory = folder.listOutOfMemory(histories);
    }

    /** @returns `isSettled`: makeflow has nothing left to do, because all other tasks depend on failed ones */
    private checkChunk(chunk: Chunk, folder: RunFolder): { done: number; isSettled: boolean } {
        const history = folder.readHistory(chunk);
        const counts = chunk.tasks.map((_, position) => countTask(history.get(position)));
        const { done, total, failed, running } = sumCounts(counts);
        return { done, isSettled: done === total || (failed > 0 && running === 0) };
    }

    private async runChunk(chunk: Chunk, folder: RunFolder, credentials: CredentialCopies): Promise<void> {
        const { log, pauseMs = 1000, intervalMs = PROGRESS_INTERVAL_MS } = this.options;
        const total = chunk.tasks.length;
        let doneBefore = this.checkChunk(chunk, folder).done;
        if (doneBefore === total) return;
        let fruitlessStarts = 0;
        while (fruitlessStarts < MAX_FRUITLESS_STARTS && (await this.waitForCredentials(credentials))) {
            const startUs = Date.now() * 1000;
            const isChunkBlocked = (): boolean => isBlocked(chunk, folder.readHistory(chunk), startUs);
            const timer = setInterval(() => {
                if (isChunkBlocked()) this.child?.kill("SIGTERM");
            }, intervalMs);
            const status = await this.runMakeflow(chunk, folder).finally(() => clearInterval(timer));
            folder.collectFailures(chunk);
            const { done, isSettled } = this.checkChunk(chunk, folder);
            if (this.isInterrupted && done < total) continue;
            // The status is 0 even if tasks have failed.
            if ((status === 0 && isSettled) || isChunkBlocked() || this.isStopped()) return;
            fruitlessStarts = done > doneBefore ? 0 : fruitlessStarts + 1;
            doneBefore = done;
            log(`${chunk.name}: makeflow has ended (${status}) after ${done} of ${total} tasks; restarting`);
            this.troubles = [`makeflow has ended (${status}); see ${folder.pathTo(`${chunk.name}.output`)}`];
            await sleep(pauseMs * 2 ** fruitlessStarts);
        }
    }

    /** @returns exit status, name of a signal, or the reason why makeflow could not be started */
    private runMakeflow(chunk: Pick<Chunk, "name">, folder: RunFolder): Promise<number | string> {
        const { campaign, makeflow = "makeflow" } = this.options;
        const output = createWriteStream(folder.pathTo(`${chunk.name}.output`), { flags: "a" });
        return new Promise((resolve) => {
            const child = spawn(makeflow, makeflowArguments(campaign, chunk), {
                cwd: folder.path,
                // Debian's makeflow initializes MPI, and otherwise exits if MPI is only partly installed.
                env: { ...process.env, OMPI_MCA_ess_singleton_isolated: "1" },
                stdio: ["ignore", "pipe", "pipe"],
            });
            this.child = child;
            child.stdout.pipe(output, { end: false });
            child.stderr.pipe(output, { end: false });
            child.once("error", (error) => resolve(error.message));
            child.once("close", (code, signal) => {
                output.end();
                resolve(code ?? signal ?? "unknown");
            });
        });
    }

    private async finishCampaign(folder: RunFolder): Promise<void> {
        const { campaign, log } = this.options;
        const summary = summarizeRun(campaign.work, this.plan, await folder.readFiles());
        this.summary = summary;
        this.state = summary.passed ? "passed" : "failed";
        this.troubles = describeTroubles(summary);
        const { tasks, results, wallSec } = summary;
        const digests = results.map(({ path, sha256 }) => `${sha256}  ${path}\n`);
        writeText(folder.pathTo("results.sha256"), digests.join(""));
        const text = formatJson({ name: campaign.name, kind: campaign.work.kind, ...summary });
        writeText(folder.pathTo("summary.json"), text);
        writeText(folder.pathTo("summary.svg"), plotProgress(summary).source);
        writeText(folder.pathTo("summary.html"), formatCampaignPage(this.status()));
        log(
            `${this.state}: ${tasks.done} of ${tasks.total} tasks done, ${tasks.failed} failed, ${tasks.retried} done after a retry; ${wallSec} s`,
        );
    }
}

function describeOutOfMemory(ids: readonly string[]): string[] {
    if (ids.length === 0) return [];
    const fix = "raise resources.memMiB, and add a larger size of workers if none has room";
    return [`${ids.length} tasks have run out of memory (${ids.slice(0, 5).join(", ")}); ${fix}`];
}

function describeTroubles({ tasks, lost, strays }: Summary): string[] {
    const troubles: string[] = [];
    if (tasks.failed > 0) troubles.push(`${tasks.failed} tasks have failed; a restart of the service retries them`);
    if (tasks.waiting > 0) troubles.push(`${tasks.waiting} tasks were not run because they depend on failed tasks`);
    if (lost.length > 0)
        troubles.push(`the results of ${lost.length} tasks are missing: ${lost.slice(0, 5).join(", ")}`);
    if (strays.length > 0)
        troubles.push(`${strays.length} unexpected files among the results: ${strays.slice(0, 5).join(", ")}`);
    return troubles;
}
