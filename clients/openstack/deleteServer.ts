import { type Clock, realClock } from "../../common/clock";
import { UserError } from "../../common/errors";
import type { OpenStack } from "./client";

const TIMEOUT_SEC = 180;

/**
 * Deletes a server, and waits until Nova does not list it any more.
 * @param title names the server in the error message
 * @throws {UserError} when it still exists after three minutes
 */
export async function deleteServerAndWait(
    api: OpenStack,
    id: string,
    title: string,
    clock: Clock = realClock,
): Promise<void> {
    await api.deleteServer(id);
    for (let waitedSec = 0; (await api.getServer(id)) !== undefined; waitedSec += 2) {
        if (waitedSec > TIMEOUT_SEC)
            throw new UserError(`${title} still exists ${TIMEOUT_SEC} s after its deletion: see its state in Nova`);
        await clock.sleep(2000);
    }
}
