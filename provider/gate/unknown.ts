/** A step that can end something must not take a failed lookup for an empty answer. */
import { HostError } from "../../common/errors";
import type { Lookup } from "../../common/lookup";
import type { HostConfigInputs } from "../host/config";

/** @param question e.g. "whether it has persistent volumes" */
export const unknownError = ({ host, cluster }: HostConfigInputs, question: string, reason: string): HostError =>
    new HostError(
        host,
        "preflight",
        `could not check ${question}: ${reason}`,
        `run again when the server answers; to skip this check, run with PULUMI_MESOS_CONFIRM=${cluster}`,
    );

/** @throws {HostError} when the lookup has failed */
export function requireKnown<T>(lookup: Lookup<T>, config: HostConfigInputs, question: string): T {
    if (lookup.kind === "unknown") throw unknownError(config, question, lookup.reason);
    return lookup.value;
}
