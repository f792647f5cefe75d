/**
 * `bin/setup.js run|undo`: what `@pulumi/command` starts for a `setup` step of the stack file.
 *
 * On success, standard output is the step's digest. The plugin keeps it in the state and passes it to the next run, so that a change of
 * the connection alone does not run the script again. An error goes to standard output too: the plugin shows that once, but would
 * write standard error to the log as well. A step whose host does not answer keeps its last digest, and says so on standard error.
 */
import { text } from "node:stream/consumers";
import { readRunConsents } from "../../common/consent";
import { UserError } from "../../common/errors";
import { openSsh } from "../ssh/ssh";
import { recordStep, runStep, undoStep } from "./runStep";
import { digestStep, findPendingReason, parseStep, PENDING_PREFIX, RECORDED_SUFFIX } from "./step";

async function main(): Promise<void> {
    const script = await text(process.stdin);
    const step = parseStep(script, process.env);
    const { PULUMI_COMMAND_STDOUT: lastOutput = "", PULUMI_COMMAND_STDERR: lastNote } = process.env;
    if (process.argv[2] === "undo") {
        // It has never run.
        if (lastOutput === "" && findPendingReason(lastNote) !== undefined) return;
        const note = await undoStep(openSsh, step, readRunConsents().join());
        if (note !== undefined) process.stderr.write(`${note}\n`);
        return;
    }
    const digest = digestStep(script, process.env);
    const isDone = lastOutput.startsWith(digest);
    const reason = isDone ? undefined : await runStep(openSsh, step);
    if (reason !== undefined) process.stderr.write(`${PENDING_PREFIX}${reason}\n`);
    const hasRun = !isDone && reason === undefined;
    if (hasRun) await recordStep(openSsh, step);
    process.stdout.write(`${hasRun ? digest + RECORDED_SUFFIX : lastOutput}\n`);
}

main().catch((error: unknown) => {
    const message = error instanceof UserError ? error.message : String((error as Error).stack);
    process.stdout.write(`${message}\n`);
    process.exitCode = 1;
});
