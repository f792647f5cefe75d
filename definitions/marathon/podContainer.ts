/** Checks the containers of pods. After `PodsValidation.scala` of Marathon 1.11. */
import type { Findings } from "../finding";
import { checkEnvironment, checkSecretReference, checkTimeout, checkUri } from "./commonRules";
import type { MarathonFacts } from "./server";
import type { Network, ParsedApp, PodContainer, PodEndpoint } from "./parsed";

/**
 * Checks a container of a pod.
 * @param at its path in the pod
 */
export function checkContainer(
    container: PodContainer,
    at: string,
    pod: ParsedApp,
    server: MarathonFacts,
    findings: Findings,
): void {
    const endpoints = container.endpoints ?? [];
    const networks = pod.networks ?? [];
    // PortDiscovery.scala takes no network for a container network, and its exception ends the launch queue.
    if (endpoints.length > 0 && networks.length === 0)
        findings.refuse(
            "POD_NETWORK_MISSING",
            `${at}/endpoints`,
            "need a network: Marathon accepts this pod, and then starts no tasks of any app until it restarts",
            { fix: "add networks: [{mode: host}] to the pod" },
        );
    endpoints.forEach((endpoint, index) => checkEndpoint(endpoint, `${at}/endpoints(${index})`, networks, findings));
    checkMounts(container, at, pod, findings);
    for (const kind of ["healthCheck", "check"] as const)
        checkHealth(container[kind], endpoints, `${at}/${kind}`, findings);
    checkEnvironment(container.environment, pod.secrets, `${at}/environment`, findings);
    container.artifacts?.forEach(({ uri }, index) => checkUri("POD", uri, `${at}/artifacts(${index})/uri`, findings));
    const credentials = `${at}/image/pullConfig`;
    const { secret } = container.image?.pullConfig ?? {};
    checkSecretReference(secret, pod.secrets, `${credentials}/secret`, findings, credentials);
    checkLimits(container, at, pod, findings);
    const { mem, gpus } = container.resources ?? {};
    if (mem === 0) findings.refuse("POD_MEM_ZERO", `${at}/resources/mem`, "must be more than 0 MiB");
    if (gpus !== undefined && gpus > 0 && !server.features.includes("gpu_resources"))
        findings.refuse("POD_GPUS_OFF", `${at}/resources/gpus`, "this Marathon does not support GPUs", {
            fix: "start Marathon with --enable_features gpu_resources",
            server: { error: "gpu resources are not enabled" },
        });
    if (container.exec === undefined && container.image === undefined)
        findings.warn("POD_NOTHING_TO_RUN", at, "has neither a command nor an image: there is nothing to run");
}

function checkLimits(container: PodContainer, at: string, pod: ParsedApp, findings: Findings): void {
    const limits = container.resourceLimits ?? {};
    if (pod.legacySharedCgroups === true && Object.keys(limits).length > 0)
        findings.refuse("POD_LIMITS_SHARED", `${at}/resourceLimits`, "this pod's containers share their cgroup", {
            fix: "remove legacySharedCgroups",
            server: { error: "not supported with legacySharedCgroups" },
        });
    for (const name of ["cpus", "mem"] as const) {
        const limit = limits[name];
        const request = container.resources?.[name];
        if (typeof limit === "number" && request !== undefined && limit < request)
            findings.refuse("POD_LIMIT", `${at}/resourceLimits/${name}`, `is less than the container's ${name}`, {
                value: limit,
                allowed: `${request} or more, or "unlimited"`,
                server: { error: `must be at least ${request}` },
            });
    }
}

function checkEndpoint(endpoint: PodEndpoint, at: string, networks: readonly Network[], findings: Findings): void {
    const { containerPort, hostPort, protocol = [], networkNames: used = [] } = endpoint;
    const isHost = networks.every(({ mode }) => mode === "host");
    const known = networks.map(({ name }) => name ?? "").filter(Boolean);
    for (const name of used.filter((other) => !known.includes(other)))
        findings.refuse("POD_ENDPOINT_NETWORK", `${at}/networkNames`, "the pod has no network of that name", {
            value: name,
            allowed: known.join(", ") || "add it under networks",
            server: { path: `${at}/networkNames(${used.indexOf(name)})`, error: "is not a network of the pod" },
        });
    if (known.length > 1 && used.length !== 1 && hostPort !== undefined)
        findings.refuse(
            "POD_ENDPOINT_NETWORK",
            at,
            "with several networks, a host port needs the name of one of them in networkNames",
            { allowed: known.join(", "), server: { error: "networkNames needs one name" } },
        );
    if (isHost && containerPort !== undefined)
        findings.refuse("POD_CONTAINER_PORT", `${at}/containerPort`, "has no meaning in the host's network", {
            fix: "use hostPort",
            server: { error: "is not allowed in the host's network" },
        });
    if (new Set(protocol).size < protocol.length)
        findings.refuse("POD_PROTOCOL", `${at}/protocol`, "names a protocol twice", {
            value: protocol,
            server: { error: "protocols must be unique" },
        });
    if (!isHost && containerPort === undefined)
        findings.refuse("POD_CONTAINER_PORT", `${at}/containerPort`, "is required in a container network", {
            server: { error: "not defined" },
        });
    if (isHost && hostPort === undefined)
        findings.refuse("POD_HOST_PORT", `${at}/hostPort`, "is required in the host's network", {
            fix: "set it to 0 to let the server assign one",
            server: { error: "is required when using host-mode networking" },
        });
    for (const name of protocol)
        if (name !== "tcp" && name !== "udp")
            findings.warn("POD_PROTOCOL", `${at}/protocol`, "is not a protocol whose ports can be mapped", {
                value: name,
                allowed: "tcp, udp",
            });
}

function checkMounts(container: PodContainer, at: string, pod: ParsedApp, findings: Findings): void {
    const volumes = (pod.volumes ?? []).map(({ name }) => name ?? "");
    container.volumeMounts?.forEach(({ name }, index) => {
        if (!volumes.includes(name ?? ""))
            findings.refuse("POD_MOUNT", `${at}/volumeMounts(${index})/name`, "the pod has no volume of that name", {
                value: name,
                allowed: volumes.join(", ") || "add it under volumes",
                server: { error: "Referenced Volume in VolumeMount should exist" },
            });
    });
}

function checkHealth(
    check: PodContainer["check"],
    endpoints: readonly PodEndpoint[],
    at: string,
    findings: Findings,
): void {
    if (check === undefined) return;
    checkTimeout("POD_CHECK_TIMEOUT", check, at, findings);
    const kinds = (["http", "tcp", "exec"] as const).filter((kind) => check[kind] !== undefined);
    if (kinds.length !== 1)
        findings.refuse("POD_CHECK_KIND", at, "must have exactly one of http, tcp and exec", { value: kinds });
    const names = endpoints.map(({ name }) => name ?? "");
    for (const kind of ["http", "tcp"] as const) {
        const target = check[kind];
        if (target !== undefined && !names.includes(target.endpoint ?? ""))
            findings.refuse("POD_CHECK_ENDPOINT", `${at}/${kind}/endpoint`, "the container has no such endpoint", {
                value: target.endpoint,
                allowed: names.join(", ") || "add an endpoint",
                server: { path: `${at}/${kind}`, error: "contains invalid endpoint" },
            });
    }
}
