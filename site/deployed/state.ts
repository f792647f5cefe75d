/** What a stack has deployed. It decides where released versions read a declaration differently (docs/upgrading.md). */
import type { RecordedResource } from "../../clients/pulumiState";
import { asObject, asString, type JsonObject } from "../../common/json";

/** @returns undefined if the state cannot be read */
export type ReadResources = () => readonly RecordedResource[] | undefined;

export interface StackState {
    readonly resources: ReadResources;
    /** The same with secrets in plain text. */
    readonly revealed: ReadResources;
    /** The value of a secret in the stack's configuration. */
    readonly secret: (name: string) => string | undefined;
    /** It may hold what has been removed since, like that of a backup. @default false */
    readonly isOutdated?: boolean;
    /** The run is not refused for a changed default: it keeps what is deployed. @default false */
    readonly keepsDeployed?: boolean;
}

export const isWork = ({ type }: RecordedResource): boolean =>
    /^mesos:index:(MarathonApp|MarathonPod|MetronomeJob)$/.test(type);

export const recordedDefinition = ({ inputs }: RecordedResource): JsonObject => asObject(inputs?.["definition"]);

/** Ids of apps and pods begin with a slash, those of jobs do not. */
export const recordedId = (resource: RecordedResource): string => asString(recordedDefinition(resource)["id"]);

export function findDeployedDefinition(state: StackState, id: string, withSecrets: boolean): JsonObject | undefined {
    const find = (read: ReadResources): RecordedResource | undefined =>
        read()?.find((resource) => isWork(resource) && recordedId(resource) === id);
    const recorded = find(state.resources);
    return recorded && recordedDefinition((withSecrets ? find(state.revealed) : undefined) ?? recorded);
}
