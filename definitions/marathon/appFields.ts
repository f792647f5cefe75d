/** The fields of a Marathon app. Sources: Marathon's type definitions (1.11) and its recorded answers. */
import {
    booleanField,
    enumField,
    integerField,
    listField,
    imageName,
    literalText,
    mapField,
    numberField,
    objectField,
    port,
    requiredLiteralText,
    requiredText,
    shellCommand,
    shellText,
    shownListField,
    shownMapField,
    text,
    variable,
} from "../basicFields";
import type { Dialect, Field, Fields } from "../fields";

export const appDialect: Dialect = { code: "APP", server: "marathon", unknownKeys: "dropped" };

const name = {
    type: "text",
    pattern: /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/,
    allowed: "lower-case letters, digits and hyphens, e.g. http-api",
    template: "refused",
} satisfies Field;
/** A port that the server assigns by default. */
const assignedPort = { ...port, default: 0 } satisfies Field;
const portIndex = integerField();
const protocol = enumField(["tcp", "udp", "udp,tcp"], "tcp");

/** The id of an app, pod or group. */
export const pathId = {
    type: "text",
    // One character at a time: a pattern that repeats whole words takes exponential time to refuse a long id.
    pattern: /^\/?(?:(?:[a-z0-9](?:-+(?=[a-z0-9]))?|\.)\/?)*$/,
    allowed: "lower-case letters, digits, hyphens and dots in parts between slashes, e.g. /shop/web-1",
    template: "refused",
} satisfies Field;

export const secrets = mapField(objectField({ source: { type: "text", required: true, minLength: 1 } }));

export const fetchItem = objectField({
    uri: { ...literalText, required: true },
    extract: booleanField(true),
    executable: booleanField(false),
    cache: booleanField(false),
    destPath: text,
});

export const persistentVolume = objectField({
    type: enumField(["root", "path", "mount"], "root"),
    size: { type: "integer", required: true },
    maxSize: integerField(),
    profileName: text,
    constraints: shownListField({ type: "list", items: text, empty: "shown" }),
});

const volume = objectField({
    containerPath: requiredLiteralText,
    hostPath: literalText,
    mode: enumField(["RO", "RW"]),
    persistent: persistentVolume,
    external: objectField({
        size: { type: "integer", min: 1 },
        name: text,
        provider: requiredText,
        options: { type: "any" },
        shared: booleanField(false),
    }),
    secret: text,
});

export const network = objectField({
    name,
    mode: enumField(["host", "container", "container/bridge"], "container"),
    labels: mapField(text),
});

const portMappings = {
    type: "list",
    items: objectField({
        containerPort: assignedPort,
        hostPort: port,
        labels: shownMapField(text),
        name,
        protocol,
        servicePort: assignedPort,
        networkNames: listField(text),
    }),
    empty: "shown",
} satisfies Field;

const container = objectField({
    type: enumField(["MESOS", "DOCKER"]),
    docker: objectField({
        image: imageName("docker"),
        forcePullImage: booleanField(false),
        privileged: booleanField(false),
        parameters: shownListField(
            objectField({ key: { type: "text", required: true, minLength: 1 }, value: requiredText }),
        ),
        pullConfig: objectField({ secret: requiredText }),
        network: enumField(["BRIDGE", "HOST", "NONE", "USER"]),
        portMappings,
        credential: objectField({ principal: requiredText, secret: text }),
    }),
    appc: objectField({
        image: imageName("any"),
        id: text,
        labels: mapField(text),
        forcePullImage: booleanField(false),
    }),
    linuxInfo: { type: "any" },
    volumes: shownListField(volume),
    portMappings,
});

const healthCheck = objectField({
    command: objectField({ value: { ...shellCommand, required: true } }),
    gracePeriodSeconds: integerField(300),
    ignoreHttp1xx: booleanField(),
    intervalSeconds: integerField(60),
    maxConsecutiveFailures: integerField(3),
    path: text,
    port,
    portIndex,
    protocol: enumField(["HTTP", "HTTPS", "TCP", "COMMAND", "MESOS_TCP", "MESOS_HTTP", "MESOS_HTTPS"], "HTTP"),
    ipProtocol: enumField(["IPv4", "IPv6"], "IPv4"),
    timeoutSeconds: integerField(20),
    delaySeconds: integerField(15),
});

/** The command of a pod's container or of a Mesos check. */
export const taskCommand = {
    type: "object",
    fields: { shell: shellCommand, argv: { type: "list", items: shellText, min: 1, empty: "shown" } },
    required: true,
} satisfies Field;
export const httpScheme = enumField(["HTTP", "HTTPS"], "HTTP");

const check = objectField({
    exec: objectField({ command: taskCommand }),
    http: objectField({ portIndex, port, path: text, scheme: httpScheme }),
    tcp: objectField({ portIndex, port }),
    intervalSeconds: integerField(60),
    timeoutSeconds: integerField(20),
    delaySeconds: integerField(15),
});

const readinessCheck = objectField({
    name: { ...name, default: "readinessCheck", pattern: /^[A-Za-z][A-Za-z0-9-]*$/ },
    protocol: httpScheme,
    path: { type: "text", default: "/" },
    portName: { ...name, default: "http-api" },
    intervalSeconds: integerField(30),
    timeoutSeconds: integerField(10),
    httpStatusCodesForReady: {
        type: "list",
        items: { type: "integer", min: 100, max: 999 },
        min: 1,
        empty: "shown",
        default: [200],
    },
    preserveLastResponse: booleanField(false),
});

export const unreachableStrategy = {
    type: "textOrObject",
    values: ["disabled"],
    fields: { inactiveAfterSeconds: integerField(0), expungeAfterSeconds: integerField(0) },
} satisfies Field;

export const executorResources = objectField({
    cpus: { type: "number", min: 0.1, default: 0.1 },
    mem: { type: "number", min: 32, default: 32 },
    disk: { type: "number", min: 10, default: 10 },
});

const limit = { type: "numberOrWord", words: ["unlimited"], min: 0 } satisfies Field;
export const resourceLimits = { type: "object", fields: { cpus: limit, mem: limit }, empty: "dropped" } satisfies Field;

const readOnly = { type: "any", readOnly: true } satisfies Field;

/** Deprecated fields, which the normal form replaces. */
const deprecatedFields = {
    ports: { type: "list", items: { type: "integer" }, empty: "shown" },
    uris: listField(literalText),
    ipAddress: objectField({
        groups: listField(text),
        labels: mapField(text),
        discovery: objectField({ ports: { type: "list", items: { type: "any" }, empty: "shown" } }),
        networkName: text,
    }),
} satisfies Fields;

export const appFields = {
    id: { ...pathId, required: true },
    acceptedResourceRoles: { type: "list", items: literalText, empty: "shown" },
    args: listField(shellText),
    backoffFactor: { type: "number", min: 1, default: 1.15 },
    backoffSeconds: integerField(1),
    cmd: shellCommand,
    constraints: listField({ type: "list", items: literalText, empty: "shown" }),
    container,
    cpus: numberField(1),
    dependencies: listField(pathId),
    disk: numberField(0),
    env: mapField(variable),
    executor: { type: "text", default: "" },
    executorResources,
    fetch: listField(fetchItem),
    healthChecks: listField(healthCheck),
    check,
    instances: integerField(1),
    labels: shownMapField(text),
    maxLaunchDelaySeconds: integerField(300),
    mem: numberField(128),
    gpus: integerField(0),
    networks: { type: "list", items: network, empty: "shown" },
    portDefinitions: {
        type: "list",
        items: objectField({ port: assignedPort, labels: mapField(text), name, protocol }),
        empty: "shown",
    },
    readinessChecks: listField(readinessCheck),
    residency: objectField({
        relaunchEscalationTimeoutSeconds: integerField(3600),
        taskLostBehavior: enumField(["WAIT_FOREVER", "RELAUNCH_AFTER_TIMEOUT"], "WAIT_FOREVER"),
    }),
    requirePorts: booleanField(false),
    resourceLimits,
    role: literalText,
    secrets,
    taskKillGracePeriodSeconds: integerField(),
    tty: booleanField(),
    unreachableStrategy,
    upgradeStrategy: objectField({
        maximumOverCapacity: { type: "number", min: 0, max: 1, required: true },
        minimumHealthCapacity: { type: "number", min: 0, max: 1, required: true },
    }),
    user: text,
    killSelection: enumField(["YOUNGEST_FIRST", "OLDEST_FIRST"], "YOUNGEST_FIRST"),
    ...deprecatedFields,
    storeUrls: { type: "any", removed: "is no longer supported by Marathon: use fetch" },
    version: readOnly,
    versionInfo: readOnly,
    deployments: readOnly,
    lastTaskFailure: readOnly,
    readinessCheckResults: readOnly,
    taskStats: readOnly,
    tasksStats: readOnly,
    tasks: readOnly,
    tasksHealthy: readOnly,
    tasksRunning: readOnly,
    tasksStaged: readOnly,
    tasksUnhealthy: readOnly,
} satisfies Fields;
