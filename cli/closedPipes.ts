/** The reader of the output may leave early, as `head` does. */
import { constants } from "node:os";

/** What a shell reports for a program that a closed pipe has ended. */
const CLOSED_PIPE_STATUS = 128 + constants.signals.SIGPIPE;

function ignoreClosedPipe(error: NodeJS.ErrnoException): void {
    if (error.code !== "EPIPE") throw error;
}

/** Discards the rest of the output. The verb runs to its end, so that a restore is not cut short and the exit status keeps its meaning. */
export function tolerateClosedPipes(): void {
    for (const stream of [process.stdout, process.stderr])
        stream.off("error", ignoreClosedPipe).on("error", ignoreClosedPipe);
}

const exit = (): never => process.exit(CLOSED_PIPE_STATUS);

/** For verbs that only read, and would print for ever. */
export function exitWithReader(): void {
    process.stdout.off("error", exit).on("error", exit);
}
