/** The output of a changing set of tasks. `logs`, `run --wait` and the status page read it. */
import { type OutputStream, ReaderRefusedError } from "../../../clients/mesos/agent";
import { limitAgentRequests } from "../../../clients/mesos/agentTasks";
import { firstLine } from "../../../common/errors";
import type { SiteServers } from "../servers";
import type { SiteTask } from "../tasks/siteTasks";
import { formatTaskState } from "../tasks/taskList";
import { TaskOutput } from "./taskOutput";

export interface LogOptions {
    readonly streams: readonly OutputStream[];
    readonly onLine: (task: SiteTask, stream: OutputStream, line: string) => void;
    /** Receives why a task's output cannot be read, once for each reason. */
    readonly onFailure: (task: SiteTask, reason: string) => void;
    /** Ends a long reading early. */
    readonly signal?: AbortSignal;
}

interface Followed {
    task: SiteTask;
    readonly outputs: readonly TaskOutput[];
    failure?: string | undefined;
    /** The stack's reader may not open its sandbox. */
    isForbidden?: boolean;
    /** It has ended, and its files were read after that. */
    isDone: boolean;
}

export const describeTask = ({ shortId, host }: Pick<SiteTask, "shortId" | "host">): string =>
    host === "" ? `task ${shortId}` : `task ${shortId} on ${host}`;

export function describeEnd(task: SiteTask): string {
    const [line = ""] = task.message?.split("\n") ?? [];
    return `${describeTask(task)} has ended: ${formatTaskState(task)}${line === "" ? "" : ` (${line})`}`;
}

function explainMissing({ hasEnded, state }: SiteTask): string | undefined {
    if (hasEnded) return "the agent no longer has its sandbox, or the task never started";
    // The agent creates the files when it starts the container.
    return state === "TASK_STAGING" ? undefined : "its sandbox has no such file";
}

export class TaskLogs {
    private readonly followed = new Map<string, Followed>();

    public constructor(
        private readonly servers: Pick<SiteServers, "connectAgent">,
        private readonly options: LogOptions,
    ) {}

    public get tasks(): SiteTask[] {
        return Array.from(this.followed.values(), ({ task }) => task);
    }

    /** The tasks whose last reading has failed. */
    public get unread(): SiteTask[] {
        return [...this.followed.values()].filter(({ failure }) => failure !== undefined).map(({ task }) => task);
    }

    /** What to do about the unread tasks. */
    public get fix(): string | undefined {
        if ([...this.followed.values()].some(({ failure, isForbidden }) => failure !== undefined && isForbidden))
            return "run the task as a user that is listed in the reader's `sandboxes`, or add the task's user to that list in the site's stack (docs/teams.md)";
        const host = this.unread.find((task) => task.host !== "")?.host;
        return host === undefined ? undefined : `\`pulumi-mesos why ${host}\` shows the state of the host`;
    }

    /** Whether earlier lines of a task were left out. */
    public get isCut(): boolean {
        return [...this.followed.values()].some(({ outputs }) => outputs.some(({ isCut }) => isCut));
    }

    /**
     * Follows a task from now on, or notes its new state.
     *
     * @param lines how many of the existing lines to begin with. @default - all
     */
    public track(task: SiteTask, lines = Infinity): void {
        const known = this.followed.get(task.id);
        if (known !== undefined) {
            known.task = task;
            return;
        }
        const { streams, onLine, onFailure } = this.options;
        const onGap = (): void => onFailure(task, "some lines were rotated away before they were read");
        const agent = task.agent && this.servers.connectAgent(task.agent);
        const outputs = streams.flatMap((stream) =>
            agent === undefined
                ? []
                : [new TaskOutput(agent, stream, lines, (line) => onLine(task, stream, line), onGap)],
        );
        this.followed.set(task.id, { task, outputs, isDone: false });
    }

    /** @returns why the output cannot be read */
    private async tryRead(one: Followed): Promise<string | undefined> {
        const { task, outputs } = one;
        if (outputs.length === 0) return "its agent is no longer registered";
        try {
            for (const output of outputs)
                if (!(await output.readNew(task, this.options.signal))) return explainMissing(task);
            return undefined;
        } catch (error) {
            one.isForbidden = error instanceof ReaderRefusedError;
            return firstLine(error);
        }
    }

    /**
     * Passes on the lines that were written since the last call.
     *
     * @returns the tasks that have ended since then
     */
    public async readNew(): Promise<SiteTask[]> {
        const open = [...this.followed.values()].filter(({ isDone }) => !isDone);
        const read = async (one: Followed): Promise<void> => {
            const failure = await this.tryRead(one);
            if (failure !== undefined && failure !== one.failure) this.options.onFailure(one.task, failure);
            one.failure = failure;
            one.isDone = one.task.hasEnded;
            if (one.isDone) for (const output of one.outputs) output.flush();
        };
        await Promise.all(open.map((one) => limitAgentRequests(() => read(one))));
        return open.filter(({ isDone }) => isDone).map(({ task }) => task);
    }

    /** Passes on the last lines that have no end yet. */
    public flush(): void {
        for (const { outputs } of this.followed.values()) for (const output of outputs) output.flush();
    }
}
