/**
 * `bin/setup.js run|undo`: what `@pulumi/command` starts for a `setup` step of the stack file.
 *
 * On success, standard output is the step's digest. The plugin keeps it in the state and passes it to the next run, so that a change of
 * the connection alone does not run the script again. An error goes to standard output too: the plugin shows that once, but would
 * write standard error to the log as well.
 */
import { text } from "node:stream/consumers";
import { UserError } from "../../common/errors";
import { openSsh } from "../ssh/ssh";
import { runStep, undoStep } from "./runStep";
import { digestStep, parseStep } from "./step";

async function main(): Promise<void> {
    const script = await text(process.stdin);
    const step = parseStep(script, process.env);
    if (process.argv[2] === "undo") {
        const note = await undoStep(openSsh, step, process.env["PULUMI_MESOS_CONFIRM"]);
        if (note !== undefined) process.stderr.write(`${note}\n`);
        return;
    }
    const digest = digestStep(script, process.env);
    if (process.env["PULUMI_COMMAND_STDOUT"] !== digest) await runStep(openSsh, step);
    process.stdout.write(`${digest}\n`);
}

main().catch((error: unknown) => {
    const message = error instanceof UserError ? error.message : String((error as Error).stack);
    process.stdout.write(`${message}\n`);
    process.exitCode = 1;
});
