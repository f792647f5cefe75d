/** What a stack has deployed. */
import type { RecordedResource } from "../../clients/pulumiState";
import { asObject, asString, type JsonObject } from "../../common/json";

/** @returns undefined if the state cannot be read */
export type ReadResources = () => readonly RecordedResource[] | undefined;

export interface StackState {
    readonly resources: ReadResources;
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

export function findDeployedDefinition({ resources }: StackState, id: string): JsonObject | undefined {
    const recorded = resources()?.find((resource) => isWork(resource) && recordedId(resource) === id);
    return recorded && recordedDefinition(recorded);
}
