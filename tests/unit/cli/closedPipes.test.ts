import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { transformFileSync } from "@swc/core";

const { code } = transformFileSync(join(__dirname, "../../../cli/closedPipes.ts"), { module: { type: "commonjs" } });

async function leaveAfterFirstOutput(program: string): Promise<{ status: number | null; stderr: string }> {
    const child = spawn(process.execPath, ["-e", `${code}; tolerateClosedPipes(); ${program}`], { timeout: 30_000 });
    child.stdout.once("data", () => child.stdout.destroy());
    const [stderr] = await Promise.all([text(child.stderr), once(child, "close")]);
    return { status: child.exitCode, stderr };
}

test("a verb whose reader has left finishes its work, and keeps its exit status", async () => {
    const program = 'process.stdout.write("x".repeat(1e7), () => setImmediate(() => (process.exitCode = 7)))';
    expect(await leaveAfterFirstOutput(program)).toEqual({ status: 7, stderr: "" });
});

test("a verb that prints for ever ends with its reader", async () => {
    const program = 'exitWithReader(); setInterval(() => process.stdout.write("line\\n"), 5)';
    expect(await leaveAfterFirstOutput(program)).toEqual({ status: 141, stderr: "" });
});
