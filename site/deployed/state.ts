/** What a stack has deployed. */
import type { RecordedResource } from "../../clients/pulumiState";
import { formatValue, type JsonObject } from "../../common/json";
import { WORK } from "./resources";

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

/** Empty for a resource of another kind, and for a definition that is a secret as a whole. */
export const recordedDefinition = (resource: RecordedResource): JsonObject => WORK.read(resource)?.definition ?? {};

/** Ids of apps and pods begin with a slash, those of jobs do not. */
export const recordedId = (resource: RecordedResource): string => formatValue(recordedDefinition(resource)["id"]);

export function findDeployedDefinition({ resources }: StackState, id: string): JsonObject | undefined {
    return WORK.list(resources() ?? []).find(({ definition }) => definition["id"] === id)?.definition;
}
