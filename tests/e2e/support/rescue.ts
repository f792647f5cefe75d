/** The rescue's commands on the lab's stack, and the loss of what Pulumi remembers. */
import { HOSTS, lab } from "./hosts";
import { copyDir } from "./places";
import { must, type Result, Running } from "./processes";
import { forgetOutputs, pulumi } from "./stack";
import { tell } from "./steps";

export function startRescue(...args: string[]): Running {
    tell(args.join(" "));
    const all = ["cli/pulumi-mesos.mjs", ...args, "--stack", "lab"];
    return new Running(args.join(" "), process.execPath, all, { cwd: copyDir(), timeoutSec: 900 });
}

const rescue = (...args: string[]): Promise<Result> => startRescue(...args).ended;

/** @returns what it wrote */
export async function succeeds(...args: string[]): Promise<string> {
    const { code, text } = await rescue(...args);
    if (code !== 0) throw new Error(`${args.join(" ")}: exit status ${code}\n${text}`);
    return text;
}

/** @returns what it wrote: why not */
export async function refused(...args: string[]): Promise<string> {
    const { code, text } = await rescue(...args);
    expect([code, text]).toEqual([1, expect.any(String)]);
    return text;
}

/** Hosts as they come from the installer: same name and address, empty disk, another key. */
export async function lose(...hosts: readonly string[]): Promise<void> {
    forgetOutputs();
    for (const host of hosts) await lab("remove", host);
    await lab("up", String(HOSTS.length));
}

/** A stack that knows nothing. */
export const initStack = (): Promise<string> =>
    must(process.execPath, ["toolchain/pulumi.mjs", "stack", "init", "lab", "--non-interactive"], { cwd: copyDir() });

/** Pulumi's state is lost; the stack file is not. */
export async function forgetStack(): Promise<void> {
    const { code, text } = await pulumi(["stack", "rm", "--force", "--yes", "--preserve-config"]);
    if (code !== 0 && !text.includes("no stack named")) throw new Error(`pulumi stack rm: ${text}`);
    forgetOutputs();
}
