/** The plugin's part in a run whose state is written only at its end: see `stack/deploy/bulk.ts`. */
import { createHash } from "node:crypto";
import { nameOf, typeOf } from "../clients/pulumiUrn";
import { UserError } from "../common/errors";
import { readRunContext } from "../common/runContext";

/** Short, because those of thousands of apps travel in one variable. */
export const digestUrn = (urn: string): string => createHash("sha256").update(urn).digest("base64url").slice(0, 10);

/** Whether the running command has itself recorded a resource as unfinished, with this reason. */
export const isOwnMark = (reason: string | undefined): boolean =>
    reason !== undefined && reason === readRunContext().bulk?.mark;

/**
 * @param updatedId of the resource, if the step is an update
 * @throws {UserError} if the step would leave no trace when the run is killed
 */
export function requireMarked(urn: string, updatedId?: string): void {
    const { bulk } = readRunContext();
    if (bulk === undefined || bulk.work?.includes(digestUrn(urn)) === true) return;
    const isHost = typeOf(urn) === "mesos:index:HostConfig";
    if (!isHost || !bulk.tiers.some((tier) => updatedId?.startsWith(`${tier}/`)))
        throw new UserError(
            `${nameOf(urn)} was not changed, because the preview did not show this change\n  fix: run up again`,
        );
}
