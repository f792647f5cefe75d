/** Asks for a stack's passphrase. The engine would ask for itself alone, and only when it has the terminal. */
import { createInterface } from "node:readline/promises";

export const isInTerminal = (): boolean => process.stdin.isTTY && process.stdout.isTTY;

/** @returns "" at the end of the input */
export async function askLine(question: string, isHidden = false): Promise<string> {
    // Without an output, a terminal's interface shows nothing of what is typed.
    const lines = createInterface({ input: process.stdin, terminal: isHidden });
    lines.on("SIGINT", () => {
        lines.close();
        process.kill(process.pid, "SIGINT");
    });
    process.stderr.write(question);
    const answer = await lines[Symbol.asyncIterator]().next();
    lines.close();
    if (isHidden) process.stderr.write("\n");
    return answer.done === true ? "" : answer.value;
}

let asked: Promise<string> | undefined;

/** Asks once, for all engines that this process starts from now on. */
export async function askForPassphrase(stack: string): Promise<string> {
    return (process.env["PULUMI_CONFIG_PASSPHRASE"] ??= await (asked ??= askLine(
        `Passphrase of the stack ${stack}: `,
        true,
    )));
}
