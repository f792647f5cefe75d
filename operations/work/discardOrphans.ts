/** Ends the tasks and deletes the volumes of a framework that has no scheduler. */
import type { OperatorApi } from "../../clients/mesos/client";
import type { Resource } from "../../clients/mesos/messages";
import { listOrphans, listReservations } from "../../clients/mesos/orphans";
import { formatVolume } from "../../clients/mesos/volumes";
import { adviseConsent, confirms } from "../../common/consent";
import { firstLine, UsageError, UserError } from "../../common/errors";
import { pollUntil } from "../../common/poll";
import { formatCount } from "../../common/wording";
import type { SitePlan } from "../../site/plan/types";

const PAUSE_MS = 1000;
const TIMEOUT_SEC = 120;

const isVolume = ({ disk }: Resource): boolean => disk?.persistence !== undefined;

/** A volume can be destroyed only once its task has ended, and its disk released only after that. */
async function releaseAll(masters: OperatorApi, id: string): Promise<void> {
    let obstacle = "the masters still list them";
    const releaseSome = async (): Promise<boolean> => {
        const reservations = await listReservations(masters, id);
        for (const { agentId, resources } of reservations) {
            const [agent, volumes] = [{ agent_id: { value: agentId } }, resources.filter(isVolume)];
            const call =
                volumes.length > 0
                    ? masters.callOperatorApi("DESTROY_VOLUMES", { destroy_volumes: { ...agent, volumes } })
                    : masters.callOperatorApi("UNRESERVE_RESOURCES", { unreserve_resources: { ...agent, resources } });
            await call.catch((error: unknown) => (obstacle = firstLine(error)));
        }
        return reservations.length === 0;
    };
    if (await pollUntil(TIMEOUT_SEC, releaseSome, Boolean, { pauseMs: PAUSE_MS })) return;
    throw new UserError(
        `some reservations remain: ${obstacle}\n  fix: bring their agents back, and repeat this command`,
    );
}

/**
 * It can be repeated after an interruption.
 * @returns a line for each thing that is gone
 */
export async function discardOrphans(
    masters: OperatorApi,
    id: string,
    site: Pick<SitePlan, "cluster" | "confirm">,
): Promise<string[]> {
    const orphans = await listOrphans(masters, true);
    const orphan = orphans.find((other) => other.id === id);
    if (orphan === undefined)
        throw new UsageError(
            `"${id}" is not the id of a framework without a scheduler\n  allowed: ${orphans.map((other) => other.id).join(", ") || "nothing, because there are no orphans"}`,
        );
    const losses = [formatCount(orphan.taskIds.length, "task"), ...orphan.volumes.map(formatVolume)];
    if (!confirms(site, "forget", id))
        throw new UserError(
            `nothing was changed: this ends ${orphan.name ?? "the framework"} for good, and deletes:\n${losses.map((line) => `    ${line}\n`).join("")}  fix: if its scheduler will not come back, ${adviseConsent(site.cluster, "forget", id)}`,
        );
    if (orphan.name !== undefined)
        await masters.callOperatorApi("TEARDOWN", { teardown: { framework_id: { value: id } } });
    await releaseAll(masters, id);
    return losses;
}
