/** Mesos tasks of apps and pods. */
import {
    type CommandInfo,
    durationInfo,
    type ExecutorInfo,
    killPolicy,
    type HealthCheck,
    type Offer,
    type Resource,
    takeResources,
    type TaskInfo,
} from "../../clients/scheduler";
import { isObject, type Json, type JsonObject, formatValue } from "../../common/json";
import { type Instance, isOwnCheck, type Spec } from "./model";
import { isVolume } from "./volumes";
import { parseApp, type ParsedApp, type PortDefinition, type PortMapping } from "../../definitions/marathon/parsed";

type Variables = Readonly<Record<string, string>>;

const toVariableName = (name: string): string => name.toUpperCase().replace(/[^A-Z0-9_]/g, "_");

/** Formats a number like a Scala double. */
const formatDouble = (value: Json | undefined): string => {
    const number = Number(value ?? 0);
    return Number.isInteger(number) ? number.toFixed(1) : String(number);
};

function selectTexts(env: Json | undefined): Variables {
    const entries = Object.entries(isObject(env) ? env : {});
    return Object.fromEntries(entries.filter((entry): entry is [string, string] => typeof entry[1] === "string"));
}

/** PORT, PORTS, and a variable for each port by index, service port and name. */
export function portVariables(definitions: readonly JsonObject[], ports: readonly number[]): Variables {
    const all: Record<string, string> = {};
    ports.forEach((port, index) => {
        const { port: service, containerPort, name } = definitions[index] ?? {};
        const number = containerPort ?? service;
        all[`PORT${index}`] = String(port);
        if (typeof number === "number" && number > 0) {
            all[`PORT_${number}`] = String(port);
        }
        if (typeof name === "string" && name !== "default") {
            all[`PORT_${toVariableName(name)}`] = String(port);
        }
    });
    return ports.length === 0 ? all : { ...all, PORT: String(ports[0]), PORTS: ports.join(",") };
}

export function portDefinitionsOf(definition: JsonObject): (PortDefinition & PortMapping)[] {
    const { container, portDefinitions = [] } = parseApp(definition);
    return container?.portMappings ?? portDefinitions;
}

function appVariables({ id, definition, version }: Spec, host: string, task: string): Variables {
    const labels = Object.entries(selectTexts(definition["labels"]));
    const { container } = definition;
    const docker = isObject(container) && isObject(container["docker"]) ? container["docker"] : {};
    return {
        MARATHON_APP_ID: id,
        MARATHON_APP_VERSION: version,
        MARATHON_APP_RESOURCE_CPUS: formatDouble(definition["cpus"]),
        MARATHON_APP_RESOURCE_MEM: formatDouble(definition["mem"]),
        MARATHON_APP_RESOURCE_DISK: formatDouble(definition["disk"]),
        MARATHON_APP_RESOURCE_GPUS: String(Number(definition["gpus"] ?? 0)),
        MARATHON_APP_LABELS: labels.map(([name]) => toVariableName(name)).join(" "),
        MARATHON_APP_ENFORCE_GROUP_ROLE: "FALSE",
        ...(typeof docker["image"] === "string" && { MARATHON_APP_DOCKER_IMAGE: docker["image"] }),
        ...Object.fromEntries(labels.map(([name, value]) => [`MARATHON_APP_LABEL_${toVariableName(name)}`, value])),
        MESOS_TASK_ID: task,
        HOST: host,
    };
}

const toEnvironment = (variables: Variables): CommandInfo["environment"] => ({
    variables: Object.entries(variables).map(([name, value]) => ({ name, value })),
});

const toUris = (fetch: ParsedApp["fetch"] = []): CommandInfo["uris"] =>
    fetch.map(({ uri = "", extract = false, executable = false, cache = false, destPath }) => ({
        value: uri,
        extract,
        executable,
        cache,
        ...(destPath !== undefined && { output_file: destPath }),
    }));

/** A health check that the executor runs. Mesos supports one for each task. */
function mesosCheck(check: JsonObject, ports: readonly number[]): HealthCheck {
    const { protocol, command, path, portIndex, port } = check;
    const number = Number(port ?? ports[Number(portIndex ?? 0)] ?? 0);
    const times = {
        delay_seconds: Number(check["delaySeconds"] ?? 15),
        grace_period_seconds: Number(check["gracePeriodSeconds"] ?? 300),
        interval_seconds: Number(check["intervalSeconds"] ?? 60),
        timeout_seconds: Number(check["timeoutSeconds"] ?? 20),
        consecutive_failures: Number(check["maxConsecutiveFailures"] ?? 3),
    };
    if (protocol === "COMMAND") {
        const value = isObject(command) ? formatValue(command["value"]) : formatValue(command);
        return { type: "COMMAND", command: { shell: true, value }, ...times };
    }
    if (protocol === "MESOS_TCP") {
        return { type: "TCP", tcp: { port: number }, ...times };
    }
    const scheme = protocol === "MESOS_HTTPS" ? "https" : "http";
    return { type: "HTTP", http: { scheme, port: number, path: typeof path === "string" ? path : "/" }, ...times };
}

export function containerOf(definition: JsonObject): object | undefined {
    const { type, docker, volumes: declared = [] } = parseApp(definition).container ?? {};
    const volumes = declared.flatMap(({ containerPath, hostPath, mode = "RW" }) =>
        hostPath === undefined ? [] : [{ mode, container_path: containerPath, host_path: hostPath }],
    );
    const isDocker = type === "DOCKER";
    if (!isDocker && docker === undefined && volumes.length === 0) {
        return undefined;
    }
    const image = docker === undefined ? {} : { image: docker.image };
    return isDocker
        ? { type: "DOCKER", volumes, docker: { ...image, network: "HOST" } }
        : { type: "MESOS", volumes, ...(docker && { mesos: { image: { type: "DOCKER", docker: { name: image.image } } } }) };
}

/** The command of an app or a job. @param variables additional environment variables */
export function commandOf(definition: JsonObject, variables: Variables): CommandInfo {
    const { cmd, args, user, env, fetch } = parseApp(definition);
    return {
        ...(typeof cmd === "string"
            ? { shell: true, value: cmd }
            : { shell: false, ...(args && { value: args[0] ?? "", arguments: args }) }),
        ...(typeof user === "string" && { user }),
        environment: toEnvironment({ ...variables, ...selectTexts(env) }),
        uris: toUris(fetch),
    };
}

/** The one task of an app's instance. */
export function appTask(spec: Spec, instance: Instance, offer: Offer, resources: readonly Resource[]): TaskInfo {
    const { definition } = spec;
    const { taskKillGracePeriodSeconds: grace } = definition;
    const [task = ""] = instance.tasks;
    const variables = {
        ...appVariables(spec, offer.hostname, task),
        ...portVariables(portDefinitionsOf(definition), instance.ports),
    };
    const check = parseApp(definition).healthChecks?.find((healthCheck) => !isOwnCheck(healthCheck));
    const labels = Object.entries(selectTexts(definition["labels"])).map(([key, value]) => ({ key, value }));
    const box = containerOf(definition);
    return {
        // Used in DNS names, so the innermost part comes first.
        name: spec.id.slice(1).split("/").reverse().join("."),
        task_id: { value: task },
        agent_id: offer.agent_id,
        resources,
        command: commandOf(definition, variables),
        labels: { labels },
        discovery: { visibility: "FRAMEWORK", ports: { ports: instance.ports.map((number) => ({ number })) } },
        ...(box && { container: box }),
        ...(check && { health_check: mesosCheck(check, instance.ports) }),
        ...(typeof grace === "number" && { kill_policy: killPolicy(grace) }),
    };
}

/** A pod as a task group. @param resources of the whole pod */
export function podGroup(
    spec: Spec,
    instance: Instance,
    offer: Offer,
    resources: readonly Resource[],
    frameworkId: string,
): { readonly executor: ExecutorInfo; readonly tasks: readonly TaskInfo[] } {
    const pod = parseApp(spec.definition);
    const { executorResources = {}, containers = [] } = pod;
    let rest = resources;
    const takePart = (ask: JsonObject, ports: readonly number[]): readonly Resource[] => {
        const scalars = Object.fromEntries(["cpus", "mem", "disk", "gpus"].map((name) => [name, Number(ask[name] ?? 0)]));
        const found = takeResources(rest, { scalars, ports }, (resource) => !isVolume(resource));
        if ("lacking" in found) {
            throw new Error(`pod ${spec.id}: its containers need more than the offered resources: ${found.lacking.join(", ")}`);
        }
        rest = found.rest;
        return found.taken;
    };
    const executor: ExecutorInfo = {
        executor_id: { value: `instance-${instance.id}` },
        type: "DEFAULT",
        framework_id: { value: frameworkId },
        resources: [...takePart(executorResources, []), ...resources.filter(isVolume)],
        shutdown_grace_period: durationInfo(5),
    };
    const ports = [...instance.ports];
    const tasks = containers.map((container, index) => {
        const endpoints = (container.endpoints ?? []).filter(({ hostPort }) => hostPort !== undefined);
        const mine = ports.splice(0, endpoints.length);
        const { shell, argv } = container.exec?.command ?? {};
        const task = instance.tasks[index] ?? "";
        const endpointVariables = Object.fromEntries(
            endpoints.map(({ name = "" }, at) => [`ENDPOINT_${toVariableName(name)}`, String(mine[at])]),
        );
        const variables = {
            MESOS_TASK_ID: task,
            POD_ID: spec.id,
            HOST: offer.hostname,
            ...endpointVariables,
            ...selectTexts(pod.environment),
            ...selectTexts(container.environment),
        };
        const check = container.healthCheck && podCheck(container.healthCheck, endpoints, mine);
        return {
            name: container.name ?? "",
            task_id: { value: task },
            agent_id: offer.agent_id,
            resources: takePart(container.resources ?? {}, mine),
            command: {
                ...(typeof shell === "string"
                    ? { shell: true, value: shell }
                    : { shell: false, ...(argv && { value: argv[0] ?? "", arguments: argv }) }),
                ...(pod.user !== undefined && { user: pod.user }),
                environment: toEnvironment(variables),
                uris: toUris(container.artifacts),
            },
            container: { type: "MESOS", linux_info: { share_cgroups: pod.legacySharedCgroups === true } },
            ...(check && { health_check: check }),
        };
    });
    return { executor, tasks };
}

function podCheck(check: JsonObject, endpoints: readonly JsonObject[], ports: readonly number[]): HealthCheck | undefined {
    const { http, tcp, exec } = check;
    const portOf = (name: Json | undefined): number => ports[endpoints.findIndex((endpoint) => endpoint["name"] === name)] ?? 0;
    if (isObject(exec) && isObject(exec["command"])) {
        return mesosCheck({ ...check, protocol: "COMMAND", command: { value: formatValue(exec["command"]["shell"]) } }, []);
    }
    if (isObject(tcp)) {
        return mesosCheck({ ...check, protocol: "MESOS_TCP", port: portOf(tcp["endpoint"]) }, []);
    }
    return isObject(http)
        ? mesosCheck({ ...check, protocol: "MESOS_HTTP", port: portOf(http["endpoint"]), path: http["path"] ?? "/" }, [])
        : undefined;
}
