/** The fields of a Marathon pod. Some differ from an app's: environment, scaling.instances, constraints as objects. */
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
    text,
    variable,
} from "../basicFields";
import type { Dialect, Field, Fields } from "../fields";
import {
    executorResources,
    fetchItem,
    httpScheme,
    network,
    pathId,
    persistentVolume,
    resourceLimits,
    secrets,
    taskCommand,
    unreachableStrategy,
} from "./appFields";
import { operators } from "./constraints";

export const podDialect: Dialect = { code: "POD", server: "marathon", unknownKeys: "dropped" };

const dnsName = {
    type: "text",
    pattern: /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/,
    allowed: "at most 63 lower-case letters, digits and hyphens",
    template: "refused",
    required: true,
} satisfies Field;
const labels = mapField(text);
const environment = mapField(variable);

/** The fields of both health checks and Mesos checks. */
const checkFields = {
    http: objectField({ endpoint: requiredText, path: text, scheme: httpScheme }),
    tcp: objectField({ endpoint: requiredText }),
    exec: objectField({ command: taskCommand }),
    intervalSeconds: integerField(60),
    timeoutSeconds: integerField(20),
    delaySeconds: integerField(15),
} satisfies Fields;

const endpoint = objectField({
    name: dnsName,
    containerPort: { type: "integer", min: 1, max: 65535 },
    hostPort: port,
    protocol: listField(text),
    labels,
    networkNames: listField(text),
});

const container = objectField({
    name: dnsName,
    exec: objectField({ command: taskCommand, overrideEntrypoint: booleanField() }),
    resources: {
        type: "object",
        required: true,
        fields: {
            cpus: { type: "number", min: 0.001, required: true },
            mem: { type: "number", min: 0, required: true },
            disk: numberField(0),
            gpus: integerField(0),
        },
    },
    resourceLimits,
    endpoints: listField(endpoint),
    image: objectField({
        kind: { type: "enum", values: ["DOCKER", "APPC"], required: true },
        id: imageName("any"),
        forcePull: booleanField(),
        labels,
        pullConfig: objectField({ secret: requiredText }),
    }),
    environment,
    user: text,
    healthCheck: objectField({
        ...checkFields,
        gracePeriodSeconds: integerField(300),
        maxConsecutiveFailures: integerField(3),
    }),
    check: objectField(checkFields),
    volumeMounts: listField(
        objectField({ name: requiredText, mountPath: requiredLiteralText, readOnly: booleanField(false) }),
    ),
    artifacts: listField(fetchItem),
    labels,
    lifecycle: { type: "object", fields: { killGracePeriodSeconds: numberField() }, empty: "dropped" },
    linuxInfo: { type: "any" },
    tty: booleanField(),
});

const placement = {
    type: "object",
    fields: {
        constraints: listField(
            objectField({
                fieldName: { ...literalText, required: true },
                operator: { type: "enum", values: operators, required: true },
                value: literalText,
            }),
        ),
        acceptedResourceRoles: listField(text),
    },
    default: {},
} satisfies Field;

const defaultBackoff = { backoff: 1, backoffFactor: 1.15, maxLaunchDelay: 300 };

const scheduling = {
    type: "object",
    fields: {
        backoff: {
            type: "object",
            fields: {
                backoff: numberField(1),
                backoffFactor: { type: "number", min: 1, default: 1.15 },
                maxLaunchDelay: numberField(300),
            },
            default: defaultBackoff,
        },
        upgrade: objectField({
            minimumHealthCapacity: { type: "number", min: 0, max: 1, default: 1 },
            maximumOverCapacity: { type: "number", min: 0, max: 1, default: 1 },
        }),
        placement,
        killSelection: enumField(["YOUNGEST_FIRST", "OLDEST_FIRST"], "YOUNGEST_FIRST"),
        unreachableStrategy,
    },
    default: { backoff: defaultBackoff, placement: {}, killSelection: "YOUNGEST_FIRST" },
} satisfies Field;

export const podFields = {
    id: { ...pathId, required: true },
    labels,
    version: { type: "any", readOnly: true },
    user: text,
    environment,
    containers: { type: "list", items: container, min: 1, empty: "shown", required: true },
    secrets,
    volumes: listField(objectField({ name: dnsName, host: literalText, persistent: persistentVolume, secret: text })),
    networks: listField(network),
    scaling: {
        type: "object",
        fields: {
            kind: enumField(["fixed"], "fixed"),
            instances: integerField(1),
            maxInstances: integerField(),
        },
        default: { kind: "fixed", instances: 1 },
    },
    scheduling,
    executorResources: { ...executorResources, default: { cpus: 0.1, mem: 32, disk: 10 } },
    role: literalText,
    linuxInfo: { type: "any" },
    // Set by the server on pods of older versions; removing it would change the pod.
    legacySharedCgroups: booleanField(),
} satisfies Fields;
