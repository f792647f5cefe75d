/** Explains how a task ended, from the state, the reason and the message that Mesos reports. */
import { formatMiB } from "../../../common/wording";
import { imageFaults } from "../../../clients/mesos/imageFaults";
import { shortenTaskId } from "../../../clients/mesos/taskOwner";
import { formatMoment } from "../../observe/amounts";
import type { Reason } from "../answer";

export interface TaskEnd {
    /** E.g. "TASK_FAILED". */
    readonly state: string;
    readonly message: string | undefined;
    /** E.g. "REASON_CONTAINER_LIMITATION_MEMORY". @default - the source does not report it */
    readonly reason?: string;
    readonly host?: string | undefined;
    /** @default - the source does not report it */
    readonly taskId?: string;
    /** As the server writes it, or milliseconds since 1970. */
    readonly time: string | number | undefined;
    /** Size of its standard output and error. @default - it was not measured */
    readonly outputMiB?: number;
    /** If `up` has given its container a user. @default - it has not */
    readonly userAdvice?: string | undefined;
}

interface Cause {
    readonly text: string;
    readonly fix?: string;
}

const outOfMemory = (memMiB: number): Cause => ({
    text: `out of memory at ${formatMiB(memMiB)}`,
    fix: "raise `mem`, or let the program use less",
});

/** Exit statuses that mean the same in every shell and container (bash's manual, "Exit Status"). */
const exitStatuses: Readonly<Record<number, Cause>> = {
    126: { text: "the command is not executable", fix: "check its mode and its interpreter on the agent" },
    127: { text: "the command was not found", fix: "check the path, the image, or the `packages` of the agent's pool" },
    134: { text: "the program aborted" },
    139: { text: "the program crashed with a segmentation fault" },
    143: { text: "the program was asked to end (SIGTERM)" },
};

/** What messages of Mesos, its containerizers and Marathon mean. */
const messagePatterns: readonly (readonly [RegExp, Cause])[] = [
    ...imageFaults,
    [
        // Up to Docker 28, and from 29 on. The first command that fails is the pull of the image.
        /Cannot connect to the Docker daemon|failed to connect to the docker API/i,
        { text: "Docker was down on that host", fix: "`up --refresh` starts it; ask `why` about the host" },
    ],
    [/Disk usage .* exceeds quota/i, { text: "it used more disk than it asked for", fix: "raise `disk`" }],
    [
        /Failed to fetch all URIs|Failed to fetch/i,
        { text: "a file could not be fetched", fix: "check the addresses in `fetch` from the agent" },
    ],
    [
        /Unsupported container image type/,
        {
            text: "the agent cannot run this kind of image",
            fix: "set `imageProviders` in the agent's pool, or add a constraint that keeps the task away from it",
        },
    ],
    [
        /docker .*pull|manifest unknown|pull access denied|Failed to pull|trying to get the manifest/i,
        {
            text: "the image could not be pulled",
            fix: "check the image's name, and the agent's access to the registry",
        },
    ],
    [
        /health check failed/i,
        {
            text: "Marathon ended it because its health check failed",
            fix: "see the check's reason, or allow more time (`gracePeriodSeconds`)",
        },
    ],
    [
        /Failed to get user information|No such user|not authorized to (launch|run)/i,
        {
            text: "it cannot run as the configured user",
            fix: "create the user on the agents, or add it to `frameworks.NAME.users`",
        },
    ],
];

/** The program's own exit status, not that of a command which was to start it. */
function exitStatusOf(message: string): number | undefined {
    const [, status] = /^\w+ exited with status (\d+)/.exec(message) ?? [];
    return status === undefined ? undefined : Number(status);
}

/** Exit status 137 is 128 + SIGKILL, which the kernel sends when a container's memory is used up. */
const isKilled = (message: string): boolean => /status 137\b|signal Killed/.test(message);

/** @returns undefined unless the task was ended for its use of the disk */
export function diskUseMiB({ message = "" }: TaskEnd): number | undefined {
    const [, amount, unit = ""] = /Disk usage \(([\d.]+)([KMGT]?B)\) exceeds quota/.exec(message) ?? [];
    return amount === undefined
        ? undefined
        : Number(amount) * 1024 ** (["B", "KB", "MB", "GB", "TB"].indexOf(unit) - 2);
}

/** @param memMiB the memory that the task asked for */
export function findCause(end: TaskEnd, memMiB: number): Cause | undefined {
    const { message = "", reason = "", state, outputMiB = 0 } = end;
    if (outputMiB > (diskUseMiB(end) ?? Infinity) / 2)
        return {
            text: `its own output (${formatMiB(Math.ceil(outputMiB))} of stdout and stderr) used up its disk`,
            fix: "set the pool's `taskOutput` so that 2 × `maxMiB` × `files` fits into `disk`, or raise `disk`",
        };
    if (reason.endsWith("LIMITATION_MEMORY") || /Memory limit exceeded|out of memory|OOM/.test(message))
        return outOfMemory(memMiB);
    if (isKilled(message)) {
        const { text, fix } = outOfMemory(memMiB);
        return { text: `killed, probably ${text}`, fix };
    }
    const known = messagePatterns.find(([pattern]) => pattern.test(message));
    if (known !== undefined) return known[1];
    if (/LOST|GONE|UNREACHABLE|DROPPED/.test(state))
        return { text: "the agent was lost", fix: "ask `why` about the agent" };
    return exitStatuses[exitStatusOf(message) ?? 0];
}

const stateWords: Readonly<Record<string, string>> = {
    TASK_FAILED: "failed",
    TASK_KILLED: "was killed",
    TASK_ERROR: "was rejected",
    TASK_FINISHED: "ended",
};

/** E.g. "exit status 137, killed, probably out of memory at 2 GiB". */
function describeEnd(end: TaskEnd, cause: Cause | undefined): string {
    const status = exitStatusOf(end.message ?? "");
    const parts = [...(status === undefined ? [] : [`exit status ${status}`]), ...(cause ? [cause.text] : [])];
    return parts.length > 0 ? parts.join(", ") : end.message || "no reason given";
}

/**
 * @param subject of the sentence, e.g. "The last task"
 * @param memMiB the memory that the task asked for
 * @param name of its app, pod or job
 */
export function explainEnd(subject: string, end: TaskEnd, memMiB: number, name: string): Reason {
    const cause = findCause(end, memMiB);
    const { state, host, time, message = "" } = end;
    const where = host ? ` on ${host}` : "";
    const when = formatMoment(time);
    const task = end.taskId === undefined ? name : shortenTaskId(end.taskId);
    const fix = cause?.fix ?? `\`pulumi-mesos logs ${task} --stderr\` shows its output`;
    const isOwnExit = exitStatusOf(message) !== undefined && !isKilled(message);
    return {
        code: "failure",
        text: `${subject} ${stateWords[state] ?? "was lost"}${where}${when === "" ? "" : ` at ${when}`}: ${describeEnd(end, cause)}.`,
        evidence: message === "" ? [] : [`${state}: ${message}`],
        fix: isOwnExit && end.userAdvice !== undefined ? `${fix}; ${end.userAdvice}` : fix,
    };
}
