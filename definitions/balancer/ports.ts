/** The ports of an app that can be served. */
import type { JsonObject } from "../../common/json";
import type { Labels } from "./labelReader";
import { type AppHealthCheck, parseApp, type ParsedApp, type PortMapping } from "../marathon/parsed";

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
export function portMappingsOf(app: JsonObject): PortMapping[] {
    const { portMappings, docker } = parseApp(app).container ?? {};
    return portMappings ?? docker?.portMappings ?? [];
}

function readServicePorts(app: ParsedApp): number[] {
    const mappings = portMappingsOf(app);
    return mappings.length > 0
        ? mappings.map(({ servicePort }) => servicePort || 0)
        : (app.portDefinitions ?? []).map(({ port }) => port || 0);
}

function findHttpChecks({ healthChecks = [] }: ParsedApp, portCount: number): (AppHealthCheck | undefined)[] {
    // A check with a port of its own says nothing about the served ports.
    const checks = healthChecks.filter(
        ({ protocol = "", port }) => /^(MESOS_)?HTTP$/.test(protocol) && port === undefined,
    );
    return Array.from({ length: portCount }, (_, index) => checks.find(({ portIndex }) => (portIndex || 0) === index));
}

/** @param definition as Marathon returns it, or in its normal form */
export function readLabelledApp(definition: JsonObject): LabelledApp {
    const app = parseApp(definition);
    const servicePorts = readServicePorts(app);
    const checks = findHttpChecks(app, servicePorts.length);
    return {
        labels: app.labels ?? {},
        servicePorts,
        // Marathon adds a missing slash (HealthCheckWorker.scala).
        checks: checks.map((check) => check && (check.path ?? "").replace(/^\/?/, "/")),
        checkOptions: checks.map((check) => ({
            timeoutSec: check?.timeoutSeconds || DEFAULT_CHECK.timeoutSec,
            isLocal: check?.protocol === "MESOS_HTTP",
        })),
    };
}
