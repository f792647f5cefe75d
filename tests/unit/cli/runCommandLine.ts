import { runCommandLine } from "../../../cli/main";

// The build defines it.
Object.assign(globalThis, { PULUMI_MESOS_VERSION: "1.2.3" });

export interface Outcome {
    readonly status: number;
    readonly stdout: string;
    readonly stderr: string;
}

/** Runs `work` in this process, and collects its output and exit status. */
export async function capture(work: () => Promise<void>): Promise<Outcome> {
    const output = { stdout: "", stderr: "" };
    const spies = (["stdout", "stderr"] as const).map((name) =>
        jest.spyOn(process[name], "write").mockImplementation((text) => Boolean((output[name] += String(text)))),
    );
    const before = process.exitCode;
    process.exitCode = 0;
    try {
        await work();
        return { status: process.exitCode, ...output };
    } finally {
        process.exitCode = before;
        for (const spy of spies) spy.mockRestore();
    }
}

export const pulumiMesos = (...args: readonly string[]): Promise<Outcome> => capture(() => runCommandLine(args));
