/** The reason why a resource's last change is unfinished, as recorded in its outputs. See `unfinished.ts`. */
import { firstLine } from "../common/errors";
import type { Properties } from "./wire";

/**
 * An output with the reason, because the engine does not pass its own record to a refresh, and forgets it after one that succeeds. The
 * engine shows no property that begins like this.
 */
const REASON = "__unfinished";

/** Outputs as the resource type returned them, and why its last change is unfinished, if it is. */
export interface RecordedOutputs {
    readonly outputs: Properties;
    readonly reason: string | undefined;
}

export function splitRecorded(recorded: Properties): RecordedOutputs {
    const { [REASON]: reason, ...outputs } = recorded;
    return { outputs, reason: typeof reason === "string" ? reason : undefined };
}

export const addReason = (outputs: Properties, error: unknown): Properties => ({
    ...outputs,
    [REASON]: firstLine(error),
});
