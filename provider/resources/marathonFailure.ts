/** The error messages of a deployment that has failed. */
import type { MarathonClient } from "../../clients/marathon/client";
import { readDefaultUser } from "../../definitions/marathon/server";
import type { Outcome } from "../../clients/marathon/deploymentWatch";
import { adviseOnDockerUser } from "../../definitions/mesos/dockerUser";
import { formatCommand } from "../../common/commandText";
import type { JsonObject } from "../../common/json";

export type Failure = Exclude<Outcome, { kind: "done" }>;

/** An image that must start as root only exits, so its user is named whenever a task has failed. */
export async function withUserAdvice(
    failure: Failure,
    definition: JsonObject,
    { http }: MarathonClient,
): Promise<Failure> {
    if (failure.failedTask === undefined || adviseOnDockerUser(definition, "") === undefined) return failure;
    const advice = adviseOnDockerUser(definition, readDefaultUser(await http.tryGet("/v2/info", 3000)));
    return advice === undefined ? failure : { ...failure, reason: `${failure.reason}\n  ${advice}` };
}

/** The task's output is not quoted: the engine keeps errors in the state and in the logs of pipelines. */
export const describeFailure = ({ reason, failedTask }: Failure): string =>
    failedTask === undefined ? reason : `${reason}\n  its last lines: ${formatCommand("logs")} ${failedTask} --stderr`;

export function describeKept(id: string, failure: Failure): string {
    const continues = failure.kind === "late" && failure.isUnserved !== true;
    const next = "\n  its deployment continues; the next up waits for it, or replaces it if the definition has changed";
    return `${id}: ${describeFailure(failure)}${continues ? next : ""}`;
}

export const KEPT_RISK =
    "\n  if Marathon's leader changes meanwhile, the new leader kills old instances that are still serving\n  fix: deploy a working version now; `onFailure: rollBack` does that automatically";

export function describeRollback(id: string, failure: Failure, rollback: Outcome): string {
    const end =
        rollback.kind === "done"
            ? `rolled back to the previous version: ${rollback.status.healthy} of ${rollback.status.instances} instances are healthy`
            : `the rollback to the previous version has not finished either: ${rollback.reason}\n  the next up replaces its deployment`;
    const [first, ...details] = describeFailure(failure).split("\n");
    return [`${id}: ${first}`, `  ${end}`, ...details].join("\n");
}
