/** Ends the waits of a plugin whose run is cancelled. A step that changes something must finish, but a wait can be taken up by the next run. */
import { UserError } from "./errors";

/** Most waits end by themselves within this time, which leaves less to do. */
const GRACE_MS = 3000;

let cancelledMs: number | undefined;

export class CancelledError extends UserError {}

export function noteCancellation(): void {
    cancelledMs ??= Date.now();
}

/** @param remains what is left undone, e.g. "bm4 is still being drained" */
export function endWaitIfCancelled(remains: string): void {
    if (cancelledMs !== undefined && Date.now() - cancelledMs >= GRACE_MS)
        throw new CancelledError(`cancelled: ${remains}\n  the next up continues from there`);
}

/** For a change that has waited for its turn. */
export function refuseIfCancelled(subject: string): void {
    if (cancelledMs !== undefined) throw new CancelledError(`${subject}: not changed: the run was cancelled`);
}
