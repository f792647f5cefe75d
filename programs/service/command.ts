/** Runs a program to its end, together with everything that it starts. */
import { spawn } from "node:child_process";
import { createWriteStream } from "node:fs";

export interface CommandOptions {
    readonly cwd?: string;
    /** The whole environment: nothing is inherited from this process. */
    readonly env?: NodeJS.ProcessEnv;
    /** File to which the program's output is appended. @default none */
    readonly output?: string;
    readonly onStdout?: (data: Buffer) => void;
    /** @default no limit */
    readonly timeoutSec?: number;
    /** Ends the program. */
    readonly signal?: AbortSignal;
}

export interface CommandResult {
    /** Exit status, name of a signal, "timeout" or "cancelled". */
    readonly code: number | string;
    /** The end of the program's output. */
    readonly text: string;
}

/** Characters of the output that are kept in memory. */
const KEPT_OUTPUT = 65_536;
/** Between SIGTERM and SIGKILL. */
const GRACE_MS = 5000;
/** How a program ends on SIGTERM, and how a shell reports that. */
const TERMINATED: readonly CommandResult["code"][] = ["SIGTERM", 143];
/** Mesos and systemd signal all processes at once, so a program may end before this process has seen its own signal. */
const OWN_SIGNAL_WAIT_MS = 1000;

/** The program gets its own process group, so that its children end with it. */
export function runCommand(
    program: string,
    args: readonly string[],
    { cwd, env, output, onStdout, timeoutSec, signal }: CommandOptions = {},
): Promise<CommandResult> {
    if (signal?.aborted === true) return Promise.resolve({ code: "cancelled", text: "" });
    return new Promise((resolve) => {
        const file = output === undefined ? undefined : createWriteStream(output, { flags: "a" });
        const child = spawn(program, args, { cwd, env, detached: true, stdio: ["ignore", "pipe", "pipe"] });
        const timers: NodeJS.Timeout[] = [];
        let text = "";
        let stopReason: string | undefined;
        const addOutput = (data: Buffer): void => {
            file?.write(data);
            text = (text + data.toString("utf8")).slice(-KEPT_OUTPUT);
        };
        const stopProgram = (reason: string): void => {
            stopReason ??= reason;
            signalGroup(child.pid, "SIGTERM");
            timers.push(setTimeout(() => signalGroup(child.pid, "SIGKILL"), GRACE_MS));
        };
        const cancelProgram = (): void => stopProgram("cancelled");
        const finishWith = (code: number | string): void => {
            timers.forEach(clearTimeout);
            signal?.removeEventListener("abort", cancelProgram);
            // Children that are left would disturb the next program.
            signalGroup(child.pid, "SIGKILL");
            if (file === undefined) resolve({ code, text });
            else file.end(() => resolve({ code, text }));
        };
        signal?.addEventListener("abort", cancelProgram);
        if (timeoutSec !== undefined) timers.push(setTimeout(() => stopProgram("timeout"), timeoutSec * 1000));
        child.stdout.on("data", addOutput);
        if (onStdout !== undefined) child.stdout.on("data", onStdout);
        child.stderr.on("data", addOutput);
        child.once("error", (error) => {
            text += error.message;
            finishWith(127);
        });
        child.once("exit", (code, name) => {
            // A child that is left may hold the pipes open.
            const closing = setTimeout(() => child.stdout.destroy(), GRACE_MS);
            child.once("close", () => {
                clearTimeout(closing);
                const status = code ?? name ?? "unknown";
                const finish = (): void => finishWith(stopReason ?? status);
                if (signal !== undefined && stopReason === undefined && TERMINATED.includes(status))
                    setTimeout(finish, OWN_SIGNAL_WAIT_MS);
                else finish();
            });
        });
    });
}

function signalGroup(pid: number | undefined, signal: NodeJS.Signals): void {
    try {
        if (pid !== undefined) process.kill(-pid, signal);
    } catch {
        // The whole group has ended.
    }
}
