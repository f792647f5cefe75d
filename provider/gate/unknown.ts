/** A step that can end something must not take a failed lookup for an empty answer. */
import { adviseConsent, type Effect } from "../../common/consent";
import { HostError } from "../../common/errors";
import type { Lookup } from "../../common/lookup";
import type { HostConfigInputs } from "../host/config";

/** The consent that skips a check. @default - `unchecked`, of the host */
type Skip = readonly [Effect, string];

/** @param question e.g. "whether it has persistent volumes" */
export const unknownError = (
    { host, cluster }: HostConfigInputs,
    question: string,
    reason: string,
    skip: Skip = ["unchecked", host],
): HostError =>
    new HostError(
        host,
        "preflight",
        `could not check ${question}: ${reason}`,
        `run again when the server answers; to skip this check, ${adviseConsent(cluster, ...skip)}`,
    );

/** @throws {HostError} when the lookup has failed */
export function requireKnown<T>(lookup: Lookup<T>, config: HostConfigInputs, question: string, skip?: Skip): T {
    if (lookup.kind === "unknown") throw unknownError(config, question, lookup.reason, skip);
    return lookup.value;
}
