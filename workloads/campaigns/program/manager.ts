/**
 * The manager of a run: a Python process with Work Queue's library and the record. The library blocks its process while it waits, so the
 * page is served from the progress that the manager last reported.
 */
import { type ChildProcessWithoutNullStreams, execFile, spawn } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import type { Action } from "../../../clients/batch/types";
import { messageOf } from "../../../programs/service/process";
import type { EndedWorker } from "../../../clients/endedWorkers";
import type { Status } from "./api";
import { privateFolder } from "./folder";
import { installManager } from "./managerFiles";
import { type ManagerSettings, toManagerSettings } from "./managerSettings";
import type { Campaign } from "./settings";

const runProgram = promisify(execFile);
/** The record survives a kill, so a long transfer need not delay a stop. */
const STOP_MS = 5000;

/**
 * - `held`: the server has not released it. `probing`, `refused`: the wait for `requires.onWorkers`, and its failure.
 * - `verifying`: no task is left, and the remote storage is being asked for its files. If it does not answer, the phase is `refused`.
 * - `hopeless`: paused because all tasks fail.
 * - `auditing`: no task is left, and the results are being checked.
 */
export type Phase =
    | "held"
    | "probing"
    | "refused"
    | "running"
    | "paused"
    | "cancelled"
    | "hopeless"
    | "verifying"
    | "auditing"
    | "ended";

export interface Progress extends Pick<Status, "tasks" | "stages" | "running" | "failures" | "avoided" | "summary"> {
    readonly phase: Phase;
    readonly refusal?: string;
    /** For how long tasks have been queued while none ran. */
    readonly idleSec: number;
    /** How far into that time a worker was last connected. */
    readonly workersIdleSec: number;
    readonly remainingSec?: number;
    readonly slow: readonly {
        readonly task: string;
        readonly host: string;
        readonly sec: number;
        readonly typicalSec: number;
    }[];
    /** Jobs with the same result as another one. With `isFault`, that cannot be chance. */
    readonly twins?: { readonly count: number; readonly example: readonly string[]; readonly isFault: boolean };
    /** Tasks whose results were removed after the run was complete. */
    readonly moved: number;
    /** Files that a task wrote beside its results. */
    readonly undeclared: readonly string[];
    readonly areFailuresTolerated: boolean;
    /** Finished jobs beyond the declared number. */
    readonly surplus: number;
    /** Starts that have lost their worker, by the reason. The most frequent comes first. */
    readonly losses: readonly { readonly reason: string; readonly count: number; readonly sec: number }[];
    /** Whether a worker has just been lost for an unknown reason. */
    readonly hasUnexplainedLosses: boolean;
    /** A task that loses one worker after another. */
    readonly looping?: { readonly task: string; readonly count: number; readonly reason: string };
    /** The size of a result for which the disk has no room. */
    readonly lackOfRoom?: { readonly freeBytes: number; readonly resultBytes: number };
    /** Set if the results that are still to come will not fit. */
    readonly shortfall?: { readonly freeBytes: number; readonly neededBytes: number };
    /** A task whose inputs need more disk space than the largest worker has. */
    readonly oversized?: { readonly task: string; readonly neededMiB: number; readonly workerMiB: number };
    /** The latest failure to reach the remote storage, while tasks wait for it. */
    readonly outage?: string | undefined;
    /** Hosts whose tasks could not reach the campaign's HTTP server. */
    readonly indirectHosts: readonly string[];
}

export interface Hold {
    /** No task starts. */
    readonly isHeld: boolean;
    /** Failures do not count, because a credential has expired or the disk is full. */
    readonly excuseFailures: boolean;
}

type Request =
    | Hold
    | { readonly workerEnds: readonly EndedWorker[] }
    | { readonly settings: ManagerSettings }
    | ({ readonly action: Action } & Target);

/** Without a task, an action is for the whole campaign. */
export interface Target {
    readonly task?: string | undefined;
    /** One of `TASK_STATES`. If the task is in another, the action does nothing. */
    readonly state?: string | undefined;
}

export interface ActionAnswer {
    /** Of HTTP. */
    readonly status: number;
    readonly text: string;
}

const NO_MANAGER: ActionAnswer = { status: 503, text: "The manager is restarting. Try again." };

/**
 * Installs the manager's code, and finds a Python that can run it.
 * @throws {Error} if none can load the library
 */
export async function prepareManager(campaign: Campaign): Promise<string> {
    const cwd = privateFolder(campaign);
    mkdirSync(cwd, { recursive: true, mode: 0o700 });
    installManager(cwd);
    let failure = "";
    for (const python of campaign.python === undefined ? ["python3", "/usr/bin/python3"] : [campaign.python]) {
        try {
            await runProgram(python, ["-B", "-c", "import campaign_manager.engine"], { cwd });
            return python;
        } catch (error) {
            const cause = messageOf(error).trim().split("\n").at(-1) ?? "";
            failure = `${python} cannot load Work Queue's library (${cause})`;
        }
    }
    throw new Error(`${failure}; install python3-workqueue, or set workloads.workQueue.cctools`);
}

/** Reads a run's record in a process of its own; see query.py. */
export async function queryRecord<T>(
    { campaign, python, runFolder }: Pick<ManagerOptions, "campaign" | "python" | "runFolder">,
    question: readonly string[],
): Promise<T | undefined> {
    const args = ["-B", "-m", "campaign_manager.query", runFolder, ...question];
    const { stdout } = await runProgram(python, args, { cwd: privateFolder(campaign), maxBuffer: 2 ** 25 });
    return (JSON.parse(stdout) as T | null) ?? undefined;
}

export interface ManagerOptions {
    readonly campaign: Campaign;
    readonly python: string;
    readonly runFolder: string;
    readonly log: (line: string) => void;
    /** Called when its phase changes, and when it ends. */
    readonly onChange: () => void;
}

export class Manager {
    public progress: Progress | undefined;
    /** Why the process has ended. */
    public failure: string | undefined;
    private readonly child: ChildProcessWithoutNullStreams;
    private readonly ended: Promise<void>;
    /** In the order of their requests. */
    private readonly waiting: ((answer: ActionAnswer) => void)[] = [];

    public constructor(private readonly options: ManagerOptions) {
        const { campaign, python, runFolder, log, onChange } = options;
        const home = privateFolder(campaign);
        // Python imports from its working folder first, and that of the run has the user's files.
        const processOptions = { cwd: home, env: { ...process.env, CATALOG_HOST: campaign.catalogs.join(",") } };
        this.child = spawn(python, ["-B", "-m", "campaign_manager", runFolder, join(home, "lock")], processOptions);
        let lastLine = "";
        createInterface(this.child.stderr).on("line", (line) => {
            lastLine = line;
            log(line);
        });
        createInterface(this.child.stdout).on("line", (line) => this.receive(line));
        // The end of the process reports the cause.
        this.child.stdin.on("error", () => undefined);
        this.child.on("error", (error) => (lastLine = error.message));
        this.ended = new Promise((resolve) =>
            this.child.once("close", (_, signal) => {
                this.failure = `the manager has ended: ${signal ?? lastLine}`;
                this.waiting.splice(0).forEach((answer) => answer(NO_MANAGER));
                resolve();
                onChange();
            }),
        );
        this.child.stdin.write(`${JSON.stringify({ settings: toManagerSettings(campaign, runFolder) })}\n`);
    }

    private receive(line: string): void {
        let message: { progress: Progress; answers: ActionAnswer[] };
        try {
            message = JSON.parse(line) as typeof message;
        } catch {
            // The process was killed in the middle of a line.
            return;
        }
        const hasChanged = message.progress.phase !== this.progress?.phase;
        this.progress = message.progress;
        message.answers.forEach((answer) => this.waiting.shift()?.(answer));
        if (hasChanged) this.options.onChange();
    }

    /** Resolves when {@link progress} reflects the request. */
    public send(request: Request): Promise<ActionAnswer> {
        if (this.failure !== undefined) return Promise.resolve(NO_MANAGER);
        this.child.stdin.write(`${JSON.stringify(request)}\n`);
        return new Promise((resolve) => this.waiting.push(resolve));
    }

    public async stop(): Promise<void> {
        this.child.stdin.end();
        const timer = setTimeout(() => this.child.kill("SIGKILL"), STOP_MS);
        await this.ended;
        clearTimeout(timer);
    }
}
