/** The command `pulumi-mesos`. */
import { createTree } from "./tree";

/** Runs a command line, and sets the exit status. */
export const runCommandLine = (args: readonly string[]): Promise<void> =>
    createTree().run(args.length === 0 ? ["--help"] : args);

if (require.main === module) void runCommandLine(process.argv.slice(2));
