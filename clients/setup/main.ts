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
import { openSsh, type Ssh } from "../ssh/ssh";
import { recordStep, runStep, undoStep } from "./runStep";
import { findPendingReason, parseStep, PENDING_PREFIX, RECORDED_SUFFIX, type Step } from "./step";
import { isCancelled, isWorker, runWorker } from "./worker";

const { PULUMI_COMMAND_STDOUT: lastOutput = "", PULUMI_COMMAND_STDERR: lastNote } = process.env;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

const describeCancelled = (host: string, title: string): string =>
    `cancelled: ${host}: ${title} has finished\n  the next run records that, and does not repeat the script`;

/** A cancelled run starts nothing new. */
const untilCancelled: Ssh = {
    ...openSsh,
    runCommand: (host, connection, command, options) =>
        isCancelled()
            ? Promise.reject(new UserError(`cancelled: ${host}: ${options.step} has not begun`))
            : openSsh.runCommand(host, connection, command, options),
};

async function undo(step: Step): Promise<void> {
    const note = await undoStep(untilCancelled, step, readRunConsents().join());
    if (note !== undefined) process.stderr.write(`${note}\n`);
    else if (isCancelled()) print(describeCancelled(step.host, `undo of setup step ${step.step}`));
}

async function run(step: Step): Promise<void> {
    const reason = await runStep(untilCancelled, step);
    if (reason !== undefined) {
        process.stderr.write(`${PENDING_PREFIX}${reason}\n`);
        return print(lastOutput);
    }
    if (!isCancelled()) {
        await recordStep(openSsh, step, "");
        if (!isCancelled()) return print(step.digest + RECORDED_SUFFIX);
        await recordStep(openSsh, step, step.digest);
    }
    print(describeCancelled(step.host, `setup step ${step.step}`));
}

async function main(): Promise<void> {
    const step = parseStep(await text(process.stdin), process.env);
    const isUndo = process.argv[2] === "undo";
    if (isWorker) return isUndo ? undo(step) : run(step);
    // It has never run.
    if (isUndo && lastOutput === "" && findPendingReason(lastNote) !== undefined) return;
    if (!isUndo && lastOutput.startsWith(step.digest)) return print(lastOutput);
    process.exitCode = await runWorker(step.script);
}

main().catch((error: unknown) => {
    const message = error instanceof UserError ? error.message : String((error as Error).stack);
    print(message);
    process.exitCode = 1;
});
