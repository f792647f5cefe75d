// Generated from the field tables of the checks by `npm run generated`. Do not edit.
import type { FieldInput, OneOf, Open } from "./inputs";

/** An app, as in Marathon's API. */
export type AppDefinition = {
    /** Allowed: lower-case letters, digits, hyphens and dots in parts between slashes, e.g. /shop/web-1. */
    id: FieldInput<string>;
    acceptedResourceRoles?: FieldInput<readonly FieldInput<string>[]>;
    args?: FieldInput<readonly FieldInput<string>[]>;
    /** A number, 1 or more. @default 1.15 */
    backoffFactor?: FieldInput<number>;
    /** A whole number, 0 or more. @default 1 */
    backoffSeconds?: FieldInput<number>;
    cmd?: FieldInput<string>;
    constraints?: FieldInput<readonly FieldInput<readonly FieldInput<string>[]>[]>;
    container?: FieldInput<Open<AppContainer>>;
    /** A number, 0 or more. @default 1 */
    cpus?: FieldInput<number>;
    dependencies?: FieldInput<readonly FieldInput<string>[]>;
    /** A number, 0 or more. @default 0 */
    disk?: FieldInput<number>;
    env?: FieldInput<Open<Record<string, FieldInput<string | Open<AppEnvValue>>>>>;
    executor?: FieldInput<string>;
    executorResources?: FieldInput<Open<AppExecutorResources>>;
    fetch?: FieldInput<readonly FieldInput<Open<AppFetchValue>>[]>;
    healthChecks?: FieldInput<readonly FieldInput<Open<AppHealthCheck>>[]>;
    check?: FieldInput<Open<AppCheck>>;
    /** A whole number, 0 or more. @default 1 */
    instances?: FieldInput<number>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    /** A whole number, 0 or more. @default 300 */
    maxLaunchDelaySeconds?: FieldInput<number>;
    /** A number, 0 or more. @default 128 */
    mem?: FieldInput<number>;
    /** A whole number, 0 or more. @default 0 */
    gpus?: FieldInput<number>;
    networks?: FieldInput<readonly FieldInput<Open<AppNetwork>>[]>;
    portDefinitions?: FieldInput<readonly FieldInput<Open<AppPortDefinition>>[]>;
    readinessChecks?: FieldInput<readonly FieldInput<Open<AppReadinessCheck>>[]>;
    residency?: FieldInput<Open<AppResidency>>;
    /** @default false */
    requirePorts?: FieldInput<boolean>;
    resourceLimits?: FieldInput<Open<AppResourceLimits>>;
    role?: FieldInput<string>;
    secrets?: FieldInput<Open<Record<string, FieldInput<Open<AppSecret>>>>>;
    /** A whole number, 0 or more. */
    taskKillGracePeriodSeconds?: FieldInput<number>;
    tty?: FieldInput<boolean>;
    unreachableStrategy?: FieldInput<"disabled" | Open<AppUnreachableStrategy>>;
    upgradeStrategy?: FieldInput<Open<AppUpgradeStrategy>>;
    user?: FieldInput<string>;
    /** @default "YOUNGEST_FIRST" */
    killSelection?: FieldInput<OneOf<"YOUNGEST_FIRST" | "OLDEST_FIRST">>;
    ports?: FieldInput<readonly FieldInput<number>[]>;
    uris?: FieldInput<readonly FieldInput<string>[]>;
    ipAddress?: FieldInput<Open<AppIpAddress>>;
    /** @deprecated This field is no longer supported by Marathon: use fetch. */
    storeUrls?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    version?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    versionInfo?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    deployments?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    lastTaskFailure?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    readinessCheckResults?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    taskStats?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    tasksStats?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    tasks?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    tasksHealthy?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    tasksRunning?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    tasksStaged?: unknown;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    tasksUnhealthy?: unknown;
};

export type AppContainer = {
    type?: FieldInput<OneOf<"MESOS" | "DOCKER">>;
    docker?: FieldInput<Open<AppContainerDocker>>;
    appc?: FieldInput<Open<AppContainerAppc>>;
    linuxInfo?: unknown;
    volumes?: FieldInput<readonly FieldInput<Open<AppContainerVolume>>[]>;
    portMappings?: FieldInput<readonly FieldInput<Open<AppContainerPortMapping>>[]>;
};

export type AppContainerDocker = {
    image: FieldInput<string>;
    /** @default false */
    forcePullImage?: FieldInput<boolean>;
    /** @default false */
    privileged?: FieldInput<boolean>;
    parameters?: FieldInput<readonly FieldInput<Open<AppContainerDockerParameter>>[]>;
    pullConfig?: FieldInput<Open<AppContainerDockerPullConfig>>;
    network?: FieldInput<OneOf<"BRIDGE" | "HOST" | "NONE" | "USER">>;
    portMappings?: FieldInput<readonly FieldInput<Open<AppContainerDockerPortMapping>>[]>;
    credential?: FieldInput<Open<AppContainerDockerCredential>>;
};

export type AppContainerDockerParameter = {
    key: FieldInput<string>;
    value: FieldInput<string>;
};

export type AppContainerDockerPullConfig = {
    secret: FieldInput<string>;
};

export type AppContainerDockerPortMapping = {
    /** A whole number, 0..65535. @default 0 */
    containerPort?: FieldInput<number>;
    /** A whole number, 0..65535. */
    hostPort?: FieldInput<number>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    /** Allowed: lower-case letters, digits and hyphens, e.g. http-api. */
    name?: FieldInput<string>;
    /** @default "tcp" */
    protocol?: FieldInput<OneOf<"tcp" | "udp" | "udp,tcp">>;
    /** A whole number, 0..65535. @default 0 */
    servicePort?: FieldInput<number>;
    networkNames?: FieldInput<readonly FieldInput<string>[]>;
};

export type AppContainerDockerCredential = {
    principal: FieldInput<string>;
    secret?: FieldInput<string>;
};

export type AppContainerAppc = {
    image: FieldInput<string>;
    id?: FieldInput<string>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    /** @default false */
    forcePullImage?: FieldInput<boolean>;
};

export type AppContainerVolume = {
    containerPath: FieldInput<string>;
    hostPath?: FieldInput<string>;
    mode?: FieldInput<OneOf<"RO" | "RW">>;
    persistent?: FieldInput<Open<AppContainerVolumePersistent>>;
    external?: FieldInput<Open<AppContainerVolumeExternal>>;
    secret?: FieldInput<string>;
};

export type AppContainerVolumePersistent = {
    /** @default "root" */
    type?: FieldInput<OneOf<"root" | "path" | "mount">>;
    /** A whole number. */
    size: FieldInput<number>;
    /** A whole number, 0 or more. */
    maxSize?: FieldInput<number>;
    profileName?: FieldInput<string>;
    constraints?: FieldInput<readonly FieldInput<readonly FieldInput<string>[]>[]>;
};

export type AppContainerVolumeExternal = {
    /** A whole number, 1 or more. */
    size?: FieldInput<number>;
    name?: FieldInput<string>;
    provider: FieldInput<string>;
    options?: unknown;
    /** @default false */
    shared?: FieldInput<boolean>;
};

export type AppContainerPortMapping = {
    /** A whole number, 0..65535. @default 0 */
    containerPort?: FieldInput<number>;
    /** A whole number, 0..65535. */
    hostPort?: FieldInput<number>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    /** Allowed: lower-case letters, digits and hyphens, e.g. http-api. */
    name?: FieldInput<string>;
    /** @default "tcp" */
    protocol?: FieldInput<OneOf<"tcp" | "udp" | "udp,tcp">>;
    /** A whole number, 0..65535. @default 0 */
    servicePort?: FieldInput<number>;
    networkNames?: FieldInput<readonly FieldInput<string>[]>;
};

export type AppEnvValue = {
    secret: FieldInput<string>;
};

export type AppExecutorResources = {
    /** A number, 0.1 or more. @default 0.1 */
    cpus?: FieldInput<number>;
    /** A number, 32 or more. @default 32 */
    mem?: FieldInput<number>;
    /** A number, 10 or more. @default 10 */
    disk?: FieldInput<number>;
};

export type AppFetchValue = {
    uri: FieldInput<string>;
    /** @default true */
    extract?: FieldInput<boolean>;
    /** @default false */
    executable?: FieldInput<boolean>;
    /** @default false */
    cache?: FieldInput<boolean>;
    destPath?: FieldInput<string>;
};

export type AppHealthCheck = {
    command?: FieldInput<Open<AppHealthCheckCommand>>;
    /** A whole number, 0 or more. @default 300 */
    gracePeriodSeconds?: FieldInput<number>;
    ignoreHttp1xx?: FieldInput<boolean>;
    /** A whole number, 0 or more. @default 60 */
    intervalSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 3 */
    maxConsecutiveFailures?: FieldInput<number>;
    path?: FieldInput<string>;
    /** A whole number, 0..65535. */
    port?: FieldInput<number>;
    /** A whole number, 0 or more. */
    portIndex?: FieldInput<number>;
    /** @default "HTTP" */
    protocol?: FieldInput<OneOf<"HTTP" | "HTTPS" | "TCP" | "COMMAND" | "MESOS_TCP" | "MESOS_HTTP" | "MESOS_HTTPS">>;
    /** @default "IPv4" */
    ipProtocol?: FieldInput<OneOf<"IPv4" | "IPv6">>;
    /** A whole number, 0 or more. @default 20 */
    timeoutSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 15 */
    delaySeconds?: FieldInput<number>;
};

export type AppHealthCheckCommand = {
    value: FieldInput<string>;
};

export type AppCheck = {
    exec?: FieldInput<Open<AppCheckExec>>;
    http?: FieldInput<Open<AppCheckHttp>>;
    tcp?: FieldInput<Open<AppCheckTcp>>;
    /** A whole number, 0 or more. @default 60 */
    intervalSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 20 */
    timeoutSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 15 */
    delaySeconds?: FieldInput<number>;
};

export type AppCheckExec = {
    command: FieldInput<Open<AppCheckExecCommand>>;
};

export type AppCheckExecCommand = {
    shell?: FieldInput<string>;
    argv?: FieldInput<readonly FieldInput<string>[]>;
};

export type AppCheckHttp = {
    /** A whole number, 0 or more. */
    portIndex?: FieldInput<number>;
    /** A whole number, 0..65535. */
    port?: FieldInput<number>;
    path?: FieldInput<string>;
    /** @default "HTTP" */
    scheme?: FieldInput<OneOf<"HTTP" | "HTTPS">>;
};

export type AppCheckTcp = {
    /** A whole number, 0 or more. */
    portIndex?: FieldInput<number>;
    /** A whole number, 0..65535. */
    port?: FieldInput<number>;
};

export type AppNetwork = {
    /** Allowed: lower-case letters, digits and hyphens, e.g. http-api. */
    name?: FieldInput<string>;
    /** @default "container" */
    mode?: FieldInput<OneOf<"host" | "container" | "container/bridge">>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
};

export type AppPortDefinition = {
    /** A whole number, 0..65535. @default 0 */
    port?: FieldInput<number>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    /** Allowed: lower-case letters, digits and hyphens, e.g. http-api. */
    name?: FieldInput<string>;
    /** @default "tcp" */
    protocol?: FieldInput<OneOf<"tcp" | "udp" | "udp,tcp">>;
};

export type AppReadinessCheck = {
    /** Allowed: lower-case letters, digits and hyphens, e.g. http-api. @default "readinessCheck" */
    name?: FieldInput<string>;
    /** @default "HTTP" */
    protocol?: FieldInput<OneOf<"HTTP" | "HTTPS">>;
    /** @default "/" */
    path?: FieldInput<string>;
    /** Allowed: lower-case letters, digits and hyphens, e.g. http-api. @default "http-api" */
    portName?: FieldInput<string>;
    /** A whole number, 0 or more. @default 30 */
    intervalSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 10 */
    timeoutSeconds?: FieldInput<number>;
    httpStatusCodesForReady?: FieldInput<readonly FieldInput<number>[]>;
    /** @default false */
    preserveLastResponse?: FieldInput<boolean>;
};

export type AppResidency = {
    /** A whole number, 0 or more. @default 3600 */
    relaunchEscalationTimeoutSeconds?: FieldInput<number>;
    /** @default "WAIT_FOREVER" */
    taskLostBehavior?: FieldInput<OneOf<"WAIT_FOREVER" | "RELAUNCH_AFTER_TIMEOUT">>;
};

export type AppResourceLimits = {
    cpus?: FieldInput<number | "unlimited">;
    mem?: FieldInput<number | "unlimited">;
};

export type AppSecret = {
    source: FieldInput<string>;
};

export type AppUnreachableStrategy = {
    /** A whole number, 0 or more. @default 0 */
    inactiveAfterSeconds?: FieldInput<number>;
    /** A whole number, 0 or more. @default 0 */
    expungeAfterSeconds?: FieldInput<number>;
};

export type AppUpgradeStrategy = {
    /** A number, 0..1. */
    maximumOverCapacity: FieldInput<number>;
    /** A number, 0..1. */
    minimumHealthCapacity: FieldInput<number>;
};

export type AppIpAddress = {
    groups?: FieldInput<readonly FieldInput<string>[]>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    discovery?: FieldInput<Open<AppIpAddressDiscovery>>;
    networkName?: FieldInput<string>;
};

export type AppIpAddressDiscovery = {
    ports?: FieldInput<readonly unknown[]>;
};
