/** Runs programs on this machine. Secrets go through pipes, never through arguments. */
import { type ChildProcess, spawn } from "node:child_process";
import { UserError } from "./errors";

export interface ProcessOptions {
    /** Names the program in error messages. @default - its file name */
    readonly title?: string;
    readonly input?: Buffer | string;
    readonly cwd?: string;
    /** @default - the environment of this process */
    readonly env?: NodeJS.ProcessEnv;
    readonly timeoutSec: number;
    /** Copies what the program writes to standard error, as it comes. @default false */
    readonly showOutput?: boolean;
    /** The same for its error messages alone. @default - as `showOutput` */
    readonly showErrors?: boolean;
    readonly onStart?: (child: ChildProcess) => void;
}

export interface ProcessResult {
    /** Exit status; 128 after a signal. */
    readonly code: number;
    readonly stdout: Buffer;
    readonly stderr: string;
}

/** The last line of a failed program's error messages, or its exit status if there are none. */
export const failureReason = ({ code, stderr }: { readonly code: number | null; readonly stderr: string }): string =>
    stderr.trim().split("\n").at(-1) || `exit status ${code ?? "unknown"}`;

/** @throws {UserError} when the program cannot be started, or does not end in time */
export function runProcess(program: string, args: readonly string[], options: ProcessOptions): Promise<ProcessResult> {
    const { title = program, input = "", cwd, env = process.env, timeoutSec, showOutput = false } = options;
    return new Promise((resolve, reject) => {
        const child = spawn(program, args, { cwd, env, stdio: "pipe" });
        options.onStart?.(child);
        const chunks: Buffer[] = [];
        let stderr = "";
        let isOverdue = false;
        const timer = setTimeout(() => {
            isOverdue = true;
            child.kill("SIGKILL");
        }, timeoutSec * 1000);
        child.stdout.on("data", (chunk: Buffer) => {
            chunks.push(chunk);
            if (showOutput) process.stderr.write(chunk);
        });
        child.stderr.setEncoding("utf8").on("data", (text: string) => {
            stderr += text;
            if (options.showErrors ?? showOutput) process.stderr.write(text);
        });
        // The program may end before it has read all of its input: its exit status reports that.
        child.stdin.on("error", () => undefined);
        child.stdin.end(input);
        child.on("error", (error: NodeJS.ErrnoException) => {
            clearTimeout(timer);
            reject(
                new UserError(error.code === "ENOENT" ? `${program} is not installed on this machine` : error.message),
            );
        });
        child.on("close", (code) => {
            clearTimeout(timer);
            if (isOverdue) reject(new UserError(`${title}: not finished within ${timeoutSec} s`));
            else resolve({ code: code ?? 128, stdout: Buffer.concat(chunks), stderr });
        });
    });
}

/** Ends a program that was started with `detached`, and all programs that it has started. */
export function endGroup(pid: number | undefined): void {
    if (pid === undefined) return;
    try {
        process.kill(-pid, "SIGKILL");
    } catch {
        // It has ended already.
    }
}

/** Whether any process has this id, also one of another user. */
export function isRunning(pid: number): boolean {
    try {
        process.kill(pid, 0);
        return true;
    } catch (error) {
        return (error as NodeJS.ErrnoException).code === "EPERM";
    }
}
