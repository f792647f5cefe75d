/** Runs ssh with the streams of this process. */
import { spawn } from "node:child_process";
import { constants } from "node:os";
import type { Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { LoginFilter, SSH_FAILED } from "../clients/ssh/command";
import { checkLogin } from "../clients/ssh/ssh";
import type { SiteHost } from "../operations/observe/connect";

interface Outcome {
    readonly exitStatus: number;
    readonly stdout: string;
    readonly stderr: string;
}

interface SessionOptions {
    readonly collectsOutput: boolean;
    /** The command comes from `markCommand`, and the output of the login is left out. @default false */
    readonly isMarked?: boolean;
}

/** ssh stays in this process group, so that it can use the terminal and gets its signals. */
async function runInForeground(
    args: readonly string[],
    { collectsOutput, isMarked }: SessionOptions,
): Promise<Outcome> {
    const output = collectsOutput || isMarked === true ? "pipe" : "inherit";
    const child = spawn("ssh", args, { stdio: ["inherit", output, output], env: process.env });
    // This process has to outlive ssh: it removes the file with the host's keys.
    let interruptedStatus: number | undefined;
    const forward = (signal: NodeJS.Signals): void => {
        interruptedStatus = 128 + constants.signals[signal];
        child.kill(signal);
    };
    process.on("SIGINT", forward).on("SIGTERM", forward);
    // The check of the login reports that ssh is missing.
    child.on("error", () => undefined);
    const filters = isMarked === true ? [new LoginFilter(), new LoginFilter()] : [];
    const read = async (pipe: Readable | null, filter: LoginFilter | undefined, own: Writable): Promise<string> => {
        if (pipe === null) return "";
        const source = filter === undefined ? pipe : pipe.pipe(filter);
        if (collectsOutput) return text(source);
        // A reader that has had enough, such as head, ends the command.
        await pipeline(source, own, { end: false }).catch(() => pipe.destroy());
        return "";
    };
    const [code, stdout, stderr] = await Promise.all([
        new Promise<number | null>((resolve) => child.on("close", resolve)),
        read(child.stdout, filters[0], process.stdout),
        read(child.stderr, filters[1], process.stderr),
    ]);
    process.off("SIGINT", forward).off("SIGTERM", forward);
    const hasRun = code !== null && code >= 0 && filters[0]?.hasStarted !== false;
    return { exitStatus: interruptedStatus ?? (hasRun ? code : SSH_FAILED), stdout, stderr };
}

/** @throws {HostError} when the host does not accept the login */
export async function runSession(
    { host, connection }: SiteHost,
    args: readonly string[],
    options: SessionOptions,
): Promise<Outcome> {
    const outcome = await runInForeground(args, options);
    // The command itself may have ended with this status.
    if (outcome.exitStatus === SSH_FAILED) await checkLogin(host, connection, "login");
    return outcome;
}
