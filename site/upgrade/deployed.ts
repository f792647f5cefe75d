/** What finders read in a state. */
import type { RecordedResource } from "../../clients/pulumiState";
import { asObject, asString, type JsonObject } from "../../common/json";

/**
 * The inputs of the services on hosts.
 * @param kind such as "mesosAgent". @default - all
 */
export const listDeployedServices = (resources: readonly RecordedResource[], kind?: string): JsonObject[] =>
    resources.flatMap(({ type, inputs = {} }) =>
        type === "mesos:index:HostConfig" && (kind === undefined || asObject(inputs["service"])["kind"] === kind)
            ? [inputs]
            : [],
    );

/** @returns "" if the service lacks the file, or if its text is encrypted */
export const readDeployedFile = (service: JsonObject, path: string): string =>
    asString(asObject(asObject(service["files"])[path])["content"]);

/** The texts of a file on all hosts that have it. After a refresh, one host's copy may be missing or edited. */
export const readDeployedFiles = (resources: readonly RecordedResource[], path: string): string[] =>
    listDeployedServices(resources)
        .map((service) => readDeployedFile(service, path))
        .filter((text) => text !== "");
