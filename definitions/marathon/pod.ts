/** Checks pods and returns their normal form. */
import { type JsonObject, asObject, omitUndefined } from "../../common/json";
import { readFields } from "../fields";
import { type Finding, Findings } from "../finding";
import { checkAutoscaled } from "./autoscaled";
import { type CheckedApp, joinFindings } from "./checkApp";
import {
    checkAcceptedRoles,
    checkEnvironment,
    checkNetworkModes,
    checkNetworkNames,
    checkPathId,
    checkRoles,
    checkSecretReference,
    checkSecretsFeature,
    checkUnreachable,
} from "./commonRules";
import { findConstraintError } from "./constraints";
import { defaultUpgrade, fillNetworkNames, fillUnreachable, isResident, rolesFor } from "./defaults";
import type { App } from "./normalizeApp";
import { absoluteId } from "./paths";
import { checkContainer } from "./podContainer";
import { podDialect, podFields } from "./podFields";
import type { MarathonFacts } from "./server";
import { checkPersistent } from "./volumeRules";
import { parseApp, type ParsedApp, type PodContainer } from "./parsed";
import type { CheckedDefinition } from "./rule";

function normalizeFields(read: JsonObject, server: MarathonFacts, base: string): App {
    const id = absoluteId(parseApp(read).id ?? "", base);
    const scheduling = asObject(read["scheduling"]);
    const networks = fillNetworkNames(read["networks"], server);
    const normal = omitUndefined({
        ...read,
        // Networks that are not known before `up` stay as they are.
        networks: networks.length > 0 ? networks : read["networks"],
        scheduling: {
            ...scheduling,
            upgrade: scheduling["upgrade"] ?? defaultUpgrade(read),
            unreachableStrategy: fillUnreachable(scheduling["unreachableStrategy"], read, server),
        },
        role: read["role"] ?? rolesFor(id, server)[0],
    });
    return { ...normal, id };
}

/** The normal form of a declared or a live pod. */
export function normalizePod(pod: unknown, server: MarathonFacts, base = "/"): App {
    return normalizeFields(readFields(podFields, pod, podDialect, new Findings()), server, base);
}

const hasDuplicates = (values: readonly unknown[]): boolean => new Set(values).size < values.length;

/** Names and host ports must be unique in the whole pod. */
function checkUniqueness(containers: readonly PodContainer[], findings: Findings): void {
    const names = containers.map(({ name }) => name);
    if (hasDuplicates(names))
        findings.refuse("POD_CONTAINER_NAMES", "/containers", "two containers have the same name", {
            value: names,
            server: { error: "container names must be unique" },
        });
    const endpoints = containers.flatMap((container) => container.endpoints ?? []);
    const hostPorts = endpoints.map(({ hostPort }) => hostPort).filter((port) => port !== undefined && port !== 0);
    if (hasDuplicates(hostPorts))
        findings.refuse("POD_HOST_PORTS", "/", "two endpoints have the same host port", {
            value: hostPorts,
            server: { error: "host ports must be unique across all containers" },
        });
    const containerPorts = endpoints.map(({ containerPort }) => containerPort).filter((port) => port !== undefined);
    if (hasDuplicates(containerPorts))
        findings.refuse("POD_CONTAINER_PORTS", "/", "two endpoints have the same container port", {
            value: containerPorts,
            fix: "containers of a pod share their network: use different ports",
            server: { error: "container ports must be unique across all containers" },
        });
    const endpointNames = endpoints.map(({ name }) => name);
    if (hasDuplicates(endpointNames))
        findings.refuse("POD_ENDPOINT_NAMES", "/", "two endpoints have the same name", {
            value: endpointNames,
            server: { error: "endpoint names are unique across all containers" },
        });
}

function checkVolumes(
    pod: ParsedApp,
    containers: readonly PodContainer[],
    server: MarathonFacts,
    findings: Findings,
): void {
    const volumes = pod.volumes ?? [];
    const mounted = containers.flatMap((container) => (container.volumeMounts ?? []).map(({ name }) => name));
    const names = volumes.map(({ name }) => name);
    if (hasDuplicates(names))
        findings.refuse("POD_VOLUME_NAMES", "/volumes", "two volumes have the same name", {
            value: names,
            server: { error: "volume names must be unique" },
        });
    volumes.forEach(({ name, persistent, secret }, index) => {
        const at = `/volumes(${index})`;
        checkPersistent("POD", persistent, at, server, findings);
        checkSecretReference(secret, pod.secrets, `${at}/secret`, findings);
        if (!mounted.includes(name))
            findings.refuse("POD_VOLUME_UNUSED", at, "no container mounts this volume", {
                value: name,
                fix: "add it to the volumeMounts of a container, or remove it",
                server: { error: "no container uses the volume" },
            });
    });
}

/** Persistent volumes keep a pod on its agent. */
function checkResident(pod: ParsedApp, findings: Findings): void {
    if (!isResident(pod)) return;
    const { unreachableStrategy, upgrade } = pod.scheduling ?? {};
    if (typeof unreachableStrategy === "object")
        findings.refuse(
            "POD_UNREACHABLE_RESIDENT",
            "/scheduling/unreachableStrategy",
            'must be "disabled": a pod with persistent volumes cannot start on another agent',
            {
                fix: 'set it to "disabled", or remove it',
                server: { path: "/", error: "pods with persistent volumes need a disabled unreachableStrategy" },
            },
        );
    const { maximumOverCapacity } = upgrade ?? {};
    if (maximumOverCapacity !== undefined && maximumOverCapacity > 0)
        findings.refuse(
            "POD_UPGRADE_RESIDENT",
            "/scheduling/upgrade/maximumOverCapacity",
            "must be 0: a pod with persistent volumes cannot have extra instances",
            { value: maximumOverCapacity, allowed: "0", server: { path: "/upgrade", error: "expected 0.0" } },
        );
}

function checkScheduling(pod: ParsedApp, findings: Findings): void {
    const { placement, unreachableStrategy } = pod.scheduling ?? {};
    const { constraints, acceptedResourceRoles } = placement ?? {};
    const at = "/scheduling/placement";
    constraints?.forEach(({ operator, value }, index) => {
        const error = findConstraintError(operator ?? "", value);
        if (error !== undefined)
            findings.refuse("POD_CONSTRAINT", `${at}/constraints(${index})`, error, {
                value: { operator, value },
                server: { error },
            });
    });
    checkAcceptedRoles("POD", acceptedResourceRoles, `${at}/acceptedResourceRoles`, pod, findings);
    checkUnreachable(unreachableStrategy, "/scheduling/unreachableStrategy", findings);
}

function checkPodRules(pod: CheckedDefinition, server: MarathonFacts, findings: Findings): void {
    checkAutoscaled("POD", pod, findings);
    const containers = pod.containers ?? [];
    checkUniqueness(containers, findings);
    containers.forEach((container, index) => checkContainer(container, `/containers(${index})`, pod, server, findings));
    checkEnvironment(pod.environment, pod.secrets, "/environment", findings);
    checkSecretsFeature(pod.secrets, server, findings);
    checkNetworkModes("POD_NETWORK", pod.networks ?? [], findings);
    checkNetworkNames("POD_NETWORK", pod.networks ?? [], findings);
    checkVolumes(pod, containers, server, findings);
    checkResident(pod, findings);
    if (pod.user === "") findings.refuse("POD_USER_EMPTY", "/user", "must not be empty", { fix: "remove it" });
    checkRoles("POD", pod, server, findings);
    checkScheduling(pod, findings);
}

/** Checks a pod: reports every error at once, and returns the normal form. */
export function inspectPod(pod: unknown, server: MarathonFacts, base = "/"): CheckedApp {
    const shape = new Findings();
    const read = readFields(podFields, pod, podDialect, shape);
    const normal = normalizeFields(read, server, base);
    const rules = new Findings();
    checkPathId("POD", parseApp(read).id, normal.id, rules);
    checkPodRules({ ...parseApp(normal), id: normal.id }, server, rules);
    return { findings: joinFindings(pod, shape, rules), normal };
}

export function checkPod(pod: unknown, server: MarathonFacts, base = "/"): readonly Finding[] {
    return inspectPod(pod, server, base).findings;
}
