// Generated from the field tables of the checks by `npm run generated`. Do not edit.
import type { FieldInput, OneOf, Open } from "./inputs";

/** A pod, as in Marathon's API. */
export type PodDefinition = {
    /** Allowed: lower-case letters, digits, hyphens and dots in parts between slashes, e.g. /shop/web-1. */
    id: FieldInput<string>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    version?: unknown;
    user?: FieldInput<string>;
    environment?: FieldInput<Open<Record<string, FieldInput<string | Open<PodEnvironmentValue>>>>>;
    containers: FieldInput<readonly FieldInput<Open<PodContainer>>[]>;
    secrets?: FieldInput<Open<Record<string, FieldInput<Open<PodSecret>>>>>;
    volumes?: FieldInput<readonly FieldInput<Open<PodVolume>>[]>;
    networks?: FieldInput<readonly FieldInput<Open<PodNetwork>>[]>;
    scaling?: FieldInput<Open<PodScaling>>;
    scheduling?: FieldInput<Open<PodScheduling>>;
    executorResources?: FieldInput<Open<PodExecutorResources>>;
    role?: FieldInput<string>;
    linuxInfo?: unknown;
    legacySharedCgroups?: FieldInput<boolean>;
};

export type PodEnvironmentValue = {
    secret: FieldInput<string>;
};

export type PodContainer = {
    /** Allowed: at most 63 lower-case letters, digits and hyphens. */
    name: FieldInput<string>;
    exec?: FieldInput<Open<PodContainerExec>>;
    resources: FieldInput<Open<PodContainerResources>>;
    resourceLimits?: FieldInput<Open<PodContainerResourceLimits>>;
    endpoints?: FieldInput<readonly FieldInput<Open<PodContainerEndpoint>>[]>;
    image?: FieldInput<Open<PodContainerImage>>;
    environment?: FieldInput<Open<Record<string, FieldInput<string | Open<PodContainerEnvironmentValue>>>>>;
    user?: FieldInput<string>;
    healthCheck?: FieldInput<Open<PodContainerHealthCheck>>;
    check?: FieldInput<Open<PodContainerCheck>>;
    volumeMounts?: FieldInput<readonly FieldInput<Open<PodContainerVolumeMount>>[]>;
    artifacts?: FieldInput<readonly FieldInput<Open<PodContainerArtifact>>[]>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    lifecycle?: FieldInput<Open<PodContainerLifecycle>>;
    linuxInfo?: unknown;
    tty?: FieldInput<boolean>;
};

export type PodContainerExec = {
    command: FieldInput<Open<PodContainerExecCommand>>;
    overrideEntrypoint?: FieldInput<boolean>;
};

export type PodContainerExecCommand = {
    shell?: FieldInput<string>;
    argv?: FieldInput<readonly FieldInput<string>[]>;
};

export type PodContainerResources = {
    /** A number, 0.001 or more. */
    cpus: FieldInput<number>;
    /** A number, 0 or more. */
    mem: FieldInput<number>;
    /** A number, 0 or more. @default 0 */
    disk?: FieldInput<number>;
    /** A whole number, 0 or more. @default 0 */
    gpus?: FieldInput<number>;
};

export type PodContainerResourceLimits = {
    cpus?: FieldInput<number | "unlimited">;
    mem?: FieldInput<number | "unlimited">;
};

export type PodContainerEndpoint = {
    /** Allowed: at most 63 lower-case letters, digits and hyphens. */
    name: FieldInput<string>;
    /** A whole number, 1..65535. */
    containerPort?: FieldInput<number>;
    /** A whole number, 0..65535. */
    hostPort?: FieldInput<number>;
    protocol?: FieldInput<readonly FieldInput<string>[]>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    networkNames?: FieldInput<readonly FieldInput<string>[]>;
};

export type PodContainerImage = {
    kind: FieldInput<OneOf<"DOCKER" | "APPC">>;
    id: FieldInput<string>;
    forcePull?: FieldInput<boolean>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    pullConfig?: FieldInput<Open<PodContainerImagePullConfig>>;
};

export type PodContainerImagePullConfig = {
    secret: FieldInput<string>;
};

export type PodContainerEnvironmentValue = {
    secret: FieldInput<string>;
};

export type PodContainerHealthCheck = {
    http?: FieldInput<Open<PodContainerHealthCheckHttp>>;
    tcp?: FieldInput<Open<PodContainerHealthCheckTcp>>;
    exec?: FieldInput<Open<PodContainerHealthCheckExec>>;
    /** A whole number, 0 or more. @default 60 */
    intervalSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 20 */
    timeoutSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 15 */
    delaySeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 300 */
    gracePeriodSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 3 */
    maxConsecutiveFailures?: FieldInput<number>;
};

export type PodContainerHealthCheckHttp = {
    endpoint: FieldInput<string>;
    path?: FieldInput<string>;
    /** @default "HTTP" */
    scheme?: FieldInput<OneOf<"HTTP" | "HTTPS">>;
};

export type PodContainerHealthCheckTcp = {
    endpoint: FieldInput<string>;
};

export type PodContainerHealthCheckExec = {
    command: FieldInput<Open<PodContainerHealthCheckExecCommand>>;
};

export type PodContainerHealthCheckExecCommand = {
    shell?: FieldInput<string>;
    argv?: FieldInput<readonly FieldInput<string>[]>;
};

export type PodContainerCheck = {
    http?: FieldInput<Open<PodContainerCheckHttp>>;
    tcp?: FieldInput<Open<PodContainerCheckTcp>>;
    exec?: FieldInput<Open<PodContainerCheckExec>>;
    /** A whole number, 0 or more. @default 60 */
    intervalSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 20 */
    timeoutSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 15 */
    delaySeconds?: FieldInput<number>;
};

export type PodContainerCheckHttp = {
    endpoint: FieldInput<string>;
    path?: FieldInput<string>;
    /** @default "HTTP" */
    scheme?: FieldInput<OneOf<"HTTP" | "HTTPS">>;
};

export type PodContainerCheckTcp = {
    endpoint: FieldInput<string>;
};

export type PodContainerCheckExec = {
    command: FieldInput<Open<PodContainerCheckExecCommand>>;
};

export type PodContainerCheckExecCommand = {
    shell?: FieldInput<string>;
    argv?: FieldInput<readonly FieldInput<string>[]>;
};

export type PodContainerVolumeMount = {
    name: FieldInput<string>;
    mountPath: FieldInput<string>;
    /** @default false */
    readOnly?: FieldInput<boolean>;
};

export type PodContainerArtifact = {
    uri: FieldInput<string>;
    /** @default true */
    extract?: FieldInput<boolean>;
    /** @default false */
    executable?: FieldInput<boolean>;
    /** @default false */
    cache?: FieldInput<boolean>;
    destPath?: FieldInput<string>;
};

export type PodContainerLifecycle = {
    /** A number, 0 or more. */
    killGracePeriodSeconds?: FieldInput<number>;
};

export type PodSecret = {
    source: FieldInput<string>;
};

export type PodVolume = {
    /** Allowed: at most 63 lower-case letters, digits and hyphens. */
    name: FieldInput<string>;
    host?: FieldInput<string>;
    persistent?: FieldInput<Open<PodVolumePersistent>>;
    secret?: FieldInput<string>;
};

export type PodVolumePersistent = {
    /** @default "root" */
    type?: FieldInput<OneOf<"root" | "path" | "mount">>;
    /** A whole number. */
    size: FieldInput<number>;
    /** A whole number, 0 or more. */
    maxSize?: FieldInput<number>;
    profileName?: FieldInput<string>;
    constraints?: FieldInput<readonly FieldInput<readonly FieldInput<string>[]>[]>;
};

export type PodNetwork = {
    /** Allowed: lower-case letters, digits and hyphens, e.g. http-api. */
    name?: FieldInput<string>;
    /** @default "container" */
    mode?: FieldInput<OneOf<"host" | "container" | "container/bridge">>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
};

export type PodScaling = {
    /** @default "fixed" */
    kind?: FieldInput<OneOf<"fixed">>;
    /** A whole number, 0 or more. @default 1 */
    instances?: FieldInput<number>;
    /** A whole number, 0 or more. */
    maxInstances?: FieldInput<number>;
};

export type PodScheduling = {
    backoff?: FieldInput<Open<PodSchedulingBackoff>>;
    upgrade?: FieldInput<Open<PodSchedulingUpgrade>>;
    placement?: FieldInput<Open<PodSchedulingPlacement>>;
    /** @default "YOUNGEST_FIRST" */
    killSelection?: FieldInput<OneOf<"YOUNGEST_FIRST" | "OLDEST_FIRST">>;
    unreachableStrategy?: FieldInput<"disabled" | Open<PodSchedulingUnreachableStrategy>>;
};

export type PodSchedulingBackoff = {
    /** A number, 0 or more. @default 1 */
    backoff?: FieldInput<number>;
    /** A number, 1 or more. @default 1.15 */
    backoffFactor?: FieldInput<number>;
    /** A number, 0 or more. @default 300 */
    maxLaunchDelay?: FieldInput<number>;
};

export type PodSchedulingUpgrade = {
    /** A number, 0..1. @default 1 */
    minimumHealthCapacity?: FieldInput<number>;
    /** A number, 0..1. @default 1 */
    maximumOverCapacity?: FieldInput<number>;
};

export type PodSchedulingPlacement = {
    constraints?: FieldInput<readonly FieldInput<Open<PodSchedulingPlacementConstraint>>[]>;
    acceptedResourceRoles?: FieldInput<readonly FieldInput<string>[]>;
};

export type PodSchedulingPlacementConstraint = {
    fieldName: FieldInput<string>;
    operator: FieldInput<OneOf<"UNIQUE" | "CLUSTER" | "GROUP_BY" | "LIKE" | "UNLIKE" | "MAX_PER" | "IS">>;
    value?: FieldInput<string>;
};

export type PodSchedulingUnreachableStrategy = {
    /** A whole number, 0 or more. @default 0 */
    inactiveAfterSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 0 */
    expungeAfterSeconds?: FieldInput<number>;
};

export type PodExecutorResources = {
    /** A number, 0.1 or more. @default 0.1 */
    cpus?: FieldInput<number>;
    /** A number, 32 or more. @default 32 */
    mem?: FieldInput<number>;
    /** A number, 10 or more. @default 10 */
    disk?: FieldInput<number>;
};
