/**
 * What a campaign's server answers. Everybody may read `/`, `/status.json`, `/metrics`, `/health`, `/verdicts.json` and the reports at
 * `/runs/RUN/`. The rest needs an owner's login or the campaign's token, as `Authorization: Bearer TOKEN` or as the password of HTTP's basic authentication:
 *
 *     GET  /tasks.json                          a TaskList; the parameters `state` and `after` are optional
 *     GET  /logs/TASK.log                       the output of its running or last attempt, as text
 *     GET  /results/NAME, /failed/NAME, /results.sha256, /summary.json; all take the header `Range`
 *     GET  /run.json, /inputs.txt               what has made the run: a RunRecord, and its inputs with their digests
 *     GET  /runs.json                           a RunEntry for each run, the newest first
 *     GET  /runs/RUN/PATH                       the same for an earlier run, by its id or by the published run that it has validated
 *     POST /ACTION?task=TASK, /new-run          one sentence; only `retry` and `cancel` take a task, also in the body
 *     POST /ACTION?state=STATE&run=RUN          the same, but only if RUN is current, and the task or else the campaign is still in that state
 *
 * Each action takes a `reason` for the history. With its ticket, the build store reads a run's differences below `/comparisons/RUN/`.
 *
 * Errors are one sentence too: 401 for a wrong token, 404 for an unknown task or file, 409 for an action that does not apply.
 */
import type { StageCommand } from "../../../clients/batch/runs";
import type { Action, TaskReport } from "../../../clients/batch/types";
import type { Verdict } from "../../../clients/releases/types";
import type { RecordedRequest } from "../../../programs/pages/requestLog";
import type { UsedRelease } from "./settings";

export const STATES = ["checking", "running", "paused", "cancelled", "passed", "failed"] as const;
export type State = (typeof STATES)[number];

export interface Counts {
    readonly total: number;
    readonly done: number;
    /** Failed after all retries. */
    readonly failed: number;
    /** On a worker. */
    readonly running: number;
    /** Queued, or waiting for the results of other tasks. */
    readonly waiting: number;
    /** Done after a failure. */
    readonly retried: number;
}

export interface StageStatus extends Counts {
    readonly name: string;
    /** The most that one of its tasks was seen to use. @default - unknown */
    readonly peakMemMiB?: number;
    readonly peakDiskMiB?: number;
}

/** Tasks whose last attempt has failed for the same reason. */
export interface FailureGroup {
    /** E.g. "exit status 9: no field map". */
    readonly cause: string;
    readonly count: number;
    /** Those of them that have no retry left. */
    readonly failed: number;
    /** The first few. */
    readonly tasks: readonly string[];
    readonly hosts: readonly string[];
}

export interface ResultFile {
    /** Below the run's folder. */
    readonly path: string;
    readonly bytes: number;
    readonly sha256: string;
    /** Where an uploaded result is. The run's folder then has only its receipt. */
    readonly url?: string;
}

export interface StageSummary extends Counts {
    readonly name: string;
    /** Sum of the tasks' durations on their workers. */
    readonly taskSec: number;
    /** From the start of the first task to the end of the last one. */
    readonly wallSec: number;
    /** Ends of tasks in order, in seconds since the campaign's start. */
    readonly ends: readonly number[];
}

/** Written to `summary.json`. */
export interface Summary {
    readonly passed: boolean;
    /** Of a campaign that names a release. */
    readonly release?: UsedRelease;
    /** Of a validation that has a stage with `verdict`. Failed tasks can leave it without one, and in the status also a changed input. */
    readonly verdict?: "agrees" | "differs";
    /** Tasks with a negative verdict, and their reports. */
    readonly differences?: readonly Pick<TaskReport, "task" | "files">[];
    readonly tasks: Counts;
    readonly stages: readonly StageSummary[];
    readonly wallSec: number;
    /** Number of finished tasks by host. */
    readonly hosts: Readonly<Record<string, number>>;
    readonly failures: readonly { readonly task: string; readonly log: string; readonly lastLines: string }[];
    /** Always empty: a task whose result is lost runs again. */
    readonly lost: readonly string[];
    /** Files in `results` that no task has made. */
    readonly strays: readonly string[];
    /** Of a production's jobs, or of a validation's last stage. */
    readonly results: readonly ResultFile[];
    /** Of the last step of a production's merge. */
    readonly merged?: readonly ResultFile[];
    /** Set if jobs have identical results that cannot be chance. */
    readonly repeatsEvents?: true;
    readonly production?: {
        readonly jobs: number;
        readonly eventsAsked: number;
        /** Finished jobs times `eventsPerJob`; nothing counts the events in their files. */
        readonly eventsAskedOfDoneJobs: number;
        readonly seeds: readonly [first: number, last: number];
    };
}

/** The part of a run's record that the page shows. */
export interface Origin {
    /** ISO 8601. */
    readonly began: string;
    /** @default - the request lacks the token */
    readonly commands?: readonly StageCommand[] | undefined;
    readonly files: readonly { readonly path: string; readonly sha256: string }[];
    readonly inputCount: number;
    readonly image?: string | undefined;
    /** Names of the workers' environment variables. */
    readonly variables: readonly string[];
    /** Paths on the agents. */
    readonly volumes: readonly string[];
    /** Set if a version up to 1.3 began the run. */
    readonly firstRecorded?: string | undefined;
}

export type RunVerdict = Pick<UsedRelease, "run" | "version"> & Omit<Verdict, "url">;

/** Served as `/status.json`. Versions up to 1.2 lack `isWaiting`, `warnings`, `running`, `failures`, `avoided` and `expectedEnd`. */
export interface Status {
    readonly name: string;
    readonly kind: string;
    readonly version: string;
    /** A negative verdict is `failed`. A production with tolerated failures is `passed`. */
    readonly state: State;
    /** Folder of the run. */
    readonly run: string;
    /** What has made the run. Versions up to 1.3 lack it. */
    readonly origin?: Origin | undefined;
    /** Its files, inputs or workers have changed since the run began. */
    readonly offersNewRun?: boolean | undefined;
    /** That change is among its `troubles`. */
    readonly needsNewRun?: boolean | undefined;
    /** The file or input whose digest is being taken, before the run begins. */
    readonly reading?: string | undefined;
    /** The published run that it works on, if it names a release. */
    readonly release?: UsedRelease | undefined;
    /** Of a validation that follows a release, newest first. */
    readonly verdicts?: readonly RunVerdict[] | undefined;
    /** Set while such a validation has given all its verdicts. Its `state` is then `checking`. */
    readonly idle?: { readonly lastGood?: string | undefined } | undefined;
    /** Where release managers decide on the run that it validates. */
    readonly decisionUrl?: string | undefined;
    /** Those that apply to the whole campaign at present. Versions up to 1.4 lack it. */
    readonly actions?: readonly Action[] | undefined;
    /** The latest actions, and who asked for them. Versions up to 1.3 lack it. */
    readonly requests?: readonly RecordedRequest[] | undefined;
    /** Problems that need attention, such as tasks that cannot start, a task that seems to hang, or a pause because all tasks fail. */
    readonly troubles: readonly string[];
    /** Its only trouble is a wait that its settings allow, such as for a release. */
    readonly isWaiting: boolean;
    /** What the campaign copes with, such as an avoided host or tolerated failures. */
    readonly warnings: readonly string[];
    readonly tasks: Counts;
    readonly stages: readonly StageStatus[];
    /** All running tasks, the oldest first. */
    readonly running: readonly TaskReport[];
    /** The most frequent causes first. */
    readonly failures: readonly FailureGroup[];
    readonly avoided: readonly { readonly host: string; readonly reason: string }[];
    /** ISO 8601. Undefined until some tasks have finished. */
    readonly expectedEnd?: string | undefined;
    /** Undefined until the campaign has ended. Its lists are cut to 10,000 entries (`failures` to 100), and `ends` is thinned out. */
    readonly summary?: Summary | undefined;
}

/** For those without the token, because a command may hold a secret. */
export const hideCommands = (status: Status): Status => ({
    ...status,
    origin: status.origin && { ...status.origin, commands: undefined },
});
