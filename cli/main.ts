/** The command `pulumi-mesos`. */
import { importModule } from "../common/importModule";
import { tolerateClosedPipes } from "./closedPipes";
import { createTree } from "./tree";

/** To standard error, because scripts take all of standard output for the version. */
async function printEngine(): Promise<void> {
    const { describeEngine } = await importModule<{ describeEngine: () => Promise<string> }>("toolchain/engine.mjs");
    process.stderr.write(`engine: ${await describeEngine()}\n`);
}

/** Runs a command line, and sets the exit status. */
export async function runCommandLine(args: readonly string[]): Promise<void> {
    tolerateClosedPipes();
    await createTree().run(args.length === 0 ? ["--help"] : args);
    if (args[0] === "--version" || args[0] === "version") await printEngine();
}

if (require.main === module) void runCommandLine(process.argv.slice(2));
