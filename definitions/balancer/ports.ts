/** The ports of an app that can be served. */
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import type { Labels } from "./labelReader";

export interface CheckOptions {
    readonly timeoutSec: number;
    /** Mesos runs the check beside the task, and addresses it as 127.0.0.1. */
    readonly isLocal: boolean;
}

/** Marathon's. */
export const DEFAULT_CHECK: CheckOptions = { timeoutSec: 20, isLocal: false };

export interface LabelledApp {
    readonly labels: Labels;
    /** By index of the port; 0 if Marathon has assigned none. */
    readonly servicePorts: readonly number[];
    /** Path of the HTTP health check, by index of the port. The load balancer uses the same check. */
    readonly checks: readonly (string | undefined)[];
    /** By index of the port. Apps that an earlier release has saved have none. */
    readonly checkOptions?: readonly CheckOptions[];
}

/** The port mappings of an app; none in the host's network. */
export function portMappingsOf({ container }: JsonObject): JsonObject[] {
    const { portMappings, docker } = asObject(container);
    return objectsIn(portMappings ?? asObject(docker)["portMappings"]);
}

function readServicePorts(app: JsonObject): number[] {
    const mappings = portMappingsOf(app);
    return mappings.length > 0
        ? mappings.map(({ servicePort }) => asNumber(servicePort))
        : objectsIn(app["portDefinitions"]).map(({ port }) => asNumber(port));
}

function findHttpChecks(app: JsonObject, portCount: number): (JsonObject | undefined)[] {
    // A check with a port of its own says nothing about the served ports.
    const checks = objectsIn(app["healthChecks"]).filter(
        ({ protocol, port }) => /^(MESOS_)?HTTP$/.test(asString(protocol)) && typeof port !== "number",
    );
    return Array.from({ length: portCount }, (_, index) =>
        checks.find(({ portIndex }) => asNumber(portIndex) === index),
    );
}

/** @param app as Marathon returns it, or in its normal form */
export function readLabelledApp(app: JsonObject): LabelledApp {
    const servicePorts = readServicePorts(app);
    const labels = Object.entries(asObject(app["labels"])).map(([name, value]) => [name, asString(value)] as const);
    const checks = findHttpChecks(app, servicePorts.length);
    return {
        labels: Object.fromEntries(labels),
        servicePorts,
        // Marathon adds a missing slash (HealthCheckWorker.scala).
        checks: checks.map((check) => check && asString(check["path"]).replace(/^\/?/, "/")),
        checkOptions: checks.map((check) => ({
            timeoutSec: asNumber(check?.["timeoutSeconds"]) || DEFAULT_CHECK.timeoutSec,
            isLocal: check?.["protocol"] === "MESOS_HTTP",
        })),
    };
}
