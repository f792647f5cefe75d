/**
 * The normal form of an app: the server's answer to a GET, without its reports. Two apps are equal if their normal forms are,
 * whether they are declared or live.
 */
import {
    isObject,
    type Json,
    type JsonObject,
    objectsIn,
    omitKeys,
    omitUndefined,
    formatValue,
} from "../../common/json";
import { readFields } from "../fields";
import { Findings } from "../finding";
import { appDialect, appFields } from "./appFields";
import { defaultUpgrade, fillNetworkNames, fillUnreachable, isResident, rolesFor } from "./defaults";
import { absoluteId, dependenciesOf } from "./paths";
import type { MarathonFacts } from "./server";
import { parseApp } from "./parsed";

/** An app or a pod in its normal form. */
export type App = JsonObject & { id: string };

/** Whether Mesos' fetcher unpacks a file; letter case counts. */
function isArchive(uri: string): boolean {
    const path = uri.replace(/[?#].*$/, "");
    return /\.(?:tgz|tar\.gz|tbz2|tar\.bz2|txz|tar\.xz|zip|gz|tar)$/.test(path);
}

/** Converts `ipAddress` and `container.docker.network`, which `networks` has replaced. */
function convertNetworks(read: JsonObject): JsonObject[] | undefined {
    const { ipAddress } = read;
    const network = parseApp(read).container?.docker?.network;
    if (network === "HOST" || network === "NONE") return [{ mode: "host" }];
    if (network === "BRIDGE") return [{ mode: "container/bridge" }];
    if (!isObject(ipAddress) && network !== "USER") return undefined;
    const { networkName: name, labels } = isObject(ipAddress) ? ipAddress : {};
    return [omitUndefined({ name, mode: "container", labels })];
}

/** Converts `uris`, which `fetch` has replaced. */
function convertUris(uris: Json | undefined): JsonObject[] {
    const all = Array.isArray(uris) ? uris : [];
    return all.map((uri) => ({ uri, extract: isArchive(formatValue(uri)), executable: false, cache: false }));
}

/** Converts `ports`, which `portDefinitions` has replaced. */
function convertPorts(ports: Json | undefined): JsonObject[] | undefined {
    return Array.isArray(ports) ? ports.map((port) => ({ port, protocol: "tcp" })) : undefined;
}

function normalizeContainer(app: JsonObject, networks: readonly JsonObject[]): JsonObject | undefined {
    const isHost = networks.every(({ mode }) => mode === "host");
    if (!isObject(app["container"]) && isHost) return undefined;
    const container = isObject(app["container"]) ? app["container"] : { type: "MESOS", volumes: [] };
    const docker = isObject(container["docker"]) ? container["docker"] : undefined;
    const mappings = container["portMappings"] ?? docker?.["portMappings"];
    return omitUndefined({
        ...container,
        type: container["type"] ?? (docker === undefined ? "MESOS" : "DOCKER"),
        docker: docker && omitKeys(docker, "network", "portMappings", "credential"),
        portMappings: isHost ? undefined : normalizeMappings(mappings, networks),
    });
}

function normalizeMappings(mappings: Json | undefined, networks: readonly JsonObject[]): JsonObject[] {
    const all: JsonObject[] =
        mappings === undefined
            ? [{ containerPort: 0, labels: {}, name: "default", protocol: "tcp", servicePort: 0 }]
            : objectsIn(mappings);
    const isBridge = networks.some(({ mode }) => mode === "container/bridge");
    return isBridge ? all.map((mapping) => ({ hostPort: 0, ...mapping })) : all;
}

/** Removes what has no effect on a check of its protocol. */
function normalizeHealthCheck(check: JsonObject): JsonObject {
    const protocol = formatValue(check["protocol"]);
    const normal = omitKeys(check, "ignoreHttp1xx", ...(protocol === "COMMAND" ? ["port", "portIndex"] : ["command"]));
    if (!protocol.includes("HTTP")) return omitKeys(normal, "path");
    return protocol.startsWith("MESOS_") ? normal : { ...normal, ignoreHttp1xx: check["ignoreHttp1xx"] ?? false };
}

/** The server leaves out these lists when they are empty. */
const dropEmpty = (list: Json[]): Json[] | undefined => (list.length > 0 ? list : undefined);

/**
 * The normal form of the fields that were read from an app.
 * @param read may have deprecated fields
 */
export function normalizeFields(read: JsonObject, server: MarathonFacts, base: string): App {
    const id = absoluteId(parseApp(read).id ?? "", base);
    const networks = fillNetworkNames(read["networks"] ?? convertNetworks(read) ?? [{ mode: "host" }], server);
    const isHost = networks.every(({ mode }) => mode === "host");
    const ports = read["portDefinitions"] ?? convertPorts(read["ports"]);
    const residency = read["residency"] ?? { relaunchEscalationTimeoutSeconds: 3600, taskLostBehavior: "WAIT_FOREVER" };
    const normal = omitUndefined({
        ...omitKeys(read, "ports", "uris", "ipAddress"),
        networks,
        container: normalizeContainer(read, networks),
        portDefinitions: isHost ? (ports ?? [{ port: 0, name: "default", protocol: "tcp" }]) : undefined,
        requirePorts: isHost ? read["requirePorts"] : false,
        fetch: dropEmpty([...objectsIn(read["fetch"]), ...convertUris(read["uris"])]),
        healthChecks: dropEmpty(objectsIn(read["healthChecks"]).map(normalizeHealthCheck)),
        dependencies: dropEmpty(dependenciesOf(read, id)),
        residency: isResident(read) ? residency : undefined,
        upgradeStrategy: read["upgradeStrategy"] ?? defaultUpgrade(read),
        unreachableStrategy: fillUnreachable(read["unreachableStrategy"], read, server),
        role: read["role"] ?? rolesFor(id, server)[0],
    });
    return { ...normal, id };
}

/**
 * The normal form of a declared or a live app.
 * @param app as declared, or as `GET /v2/apps/…` returns it
 * @param base group that a relative id is in
 */
export function normalizeApp(app: unknown, server: MarathonFacts, base = "/"): App {
    return normalizeFields(readFields(appFields, app, appDialect, new Findings()), server, base);
}
