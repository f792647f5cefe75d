/** Runs ssh with the streams of this process. */
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { checkLogin } from "../clients/ssh/ssh";
import type { SiteHost } from "../operations/observe/connect";

const SSH_FAILURE = 255;

interface Outcome {
    readonly exitStatus: number;
    readonly stdout: string;
    readonly stderr: string;
}

/** ssh stays in this process group, so that it can use the terminal and gets its signals. */
function runInForeground(args: readonly string[], collectsOutput: boolean): Promise<Outcome> {
    const output = collectsOutput ? "pipe" : "inherit";
    const child = spawn("ssh", args, { stdio: ["inherit", output, output], env: process.env });
    // This process has to outlive ssh: it removes the file with the host's keys.
    let interruptedStatus: number | undefined;
    const forward = (signal: NodeJS.Signals): void => {
        interruptedStatus = 128 + constants.signals[signal];
        child.kill(signal);
    };
    process.on("SIGINT", forward).on("SIGTERM", forward);
    let stdout = "";
    let stderr = "";
    child.stdout?.setEncoding("utf8").on("data", (text: string) => (stdout += text));
    child.stderr?.setEncoding("utf8").on("data", (text: string) => (stderr += text));
    return new Promise((resolve) => {
        // The check of the login reports that ssh is missing.
        child.on("error", () => undefined);
        child.on("close", (code) => {
            process.off("SIGINT", forward).off("SIGTERM", forward);
            resolve({
                exitStatus: interruptedStatus ?? (code === null || code < 0 ? SSH_FAILURE : code),
                stdout,
                stderr,
            });
        });
    });
}

/** @throws {HostError} when the host does not accept the login */
export async function runSession(
    { host, connection }: SiteHost,
    args: readonly string[],
    collectsOutput: boolean,
): Promise<Outcome> {
    const outcome = await runInForeground(args, collectsOutput);
    // The command itself may have ended with this status.
    if (outcome.exitStatus === SSH_FAILURE) await checkLogin(host, connection, "login");
    return outcome;
}
