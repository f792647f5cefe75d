import { type Clock, realClock } from "../../common/clock";
import { firstLine, UserError } from "../../common/errors";
import { pollUntil } from "../../common/poll";
import { isPresent, type OpenStack, SOFT_DELETED } from "./client";

const TIMEOUT_SEC = 180;

async function waitUntilGone(isGone: () => Promise<boolean>, title: string, clock: Clock): Promise<void> {
    if (!(await pollUntil(TIMEOUT_SEC, isGone, Boolean, { clock, pauseMs: 2000 })))
        throw new UserError(`${title} still exists ${TIMEOUT_SEC} s after its deletion: see its state in Nova`);
}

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
    await waitUntilGone(async () => !isPresent(await api.getServer(id)), title, clock);
}

/** Frees the ports and volumes of a deleted server, if Nova still keeps it. @throws {UserError} if the cloud refuses */
export async function reclaimServer(api: OpenStack, id: string, title: string, clock: Clock): Promise<void> {
    if ((await api.getServer(id))?.status !== SOFT_DELETED) return;
    await api.forceDeleteServer(id).catch((error: unknown) => {
        throw new UserError(
            `${title} is ${SOFT_DELETED} and keeps its port, and its forced deletion has failed: ${firstLine(error)}\n` +
                `  fix: have an administrator of the cloud run \`openstack server delete --force ${id}\`, or wait until Nova reclaims it; then run up again`,
        );
    });
    await waitUntilGone(async () => (await api.getServer(id)) === undefined, title, clock);
}

/** For a server that was deleted outside the stack. The OpenStack plugin cannot refresh it while Nova keeps it. */
export const adviseOnSoftDeleted = (id: string): string =>
    `run \`openstack server restore ${id}\`; or, for a new machine, \`openstack server delete --force ${id}\` and \`up --refresh\``;
