// Generated from the field tables of the checks by `npm run generated`. Do not edit.
import type { FieldInput, OneOf, Open } from "./inputs";

/** A job, as in Metronome's API. */
export type JobDefinition = {
    /** Allowed: lower-case letters, digits and hyphens in parts between dots, e.g. backup.nightly-1. */
    id: FieldInput<string>;
    description?: FieldInput<string>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
    dependencies?: FieldInput<readonly FieldInput<Open<JobDependency>>[]>;
    run: FieldInput<Open<JobRun>>;
    /** @deprecated This field has no effect in a resource: use MetronomeSchedule. */
    schedules?: unknown;
};

export type JobDependency = {
    /** Allowed: lower-case letters, digits and hyphens in parts between dots, e.g. backup.nightly-1. */
    id: FieldInput<string>;
};

export type JobRun = {
    /** A number, 0.01 or more. */
    cpus: FieldInput<number>;
    /** A number, 32 or more. */
    mem: FieldInput<number>;
    /** A number, 0 or more. */
    disk: FieldInput<number>;
    /** A whole number, 0 or more. @default 0 */
    gpus?: FieldInput<number>;
    cmd?: FieldInput<string>;
    args?: FieldInput<readonly FieldInput<string>[]>;
    user?: FieldInput<string>;
    env?: FieldInput<Open<Record<string, FieldInput<string | Open<JobRunEnvValue>>>>>;
    secrets?: FieldInput<Open<Record<string, FieldInput<Open<JobRunSecret>>>>>;
    placement?: FieldInput<Open<JobRunPlacement>>;
    artifacts?: FieldInput<readonly FieldInput<Open<JobRunArtifact>>[]>;
    /** A whole number, 1 or more. @default 3600 */
    maxLaunchDelay?: FieldInput<number>;
    docker?: FieldInput<Open<JobRunDocker>>;
    ucr?: FieldInput<Open<JobRunUcr>>;
    volumes?: FieldInput<readonly FieldInput<Open<JobRunVolume>>[]>;
    restart?: FieldInput<Open<JobRunRestart>>;
    /** A number, 0 or more. */
    taskKillGracePeriodSeconds?: FieldInput<number>;
    networks?: FieldInput<readonly FieldInput<Open<JobRunNetwork>>[]>;
};

export type JobRunEnvValue = {
    secret: FieldInput<string>;
};

export type JobRunSecret = {
    source: FieldInput<string>;
};

export type JobRunPlacement = {
    constraints?: FieldInput<readonly FieldInput<Open<JobRunPlacementConstraint>>[]>;
};

export type JobRunPlacementConstraint = {
    attribute: FieldInput<string>;
    operator: FieldInput<OneOf<"EQ" | "IS" | "LIKE" | "UNLIKE">>;
    value?: FieldInput<string>;
};

export type JobRunArtifact = {
    uri: FieldInput<string>;
    /** @default true */
    extract?: FieldInput<boolean>;
    /** @default false */
    executable?: FieldInput<boolean>;
    /** @default false */
    cache?: FieldInput<boolean>;
};

export type JobRunDocker = {
    image: FieldInput<string>;
    /** @default false */
    forcePullImage?: FieldInput<boolean>;
    /** @default false */
    privileged?: FieldInput<boolean>;
    parameters?: FieldInput<readonly FieldInput<Open<JobRunDockerParameter>>[]>;
};

export type JobRunDockerParameter = {
    key: FieldInput<string>;
    value: FieldInput<string>;
};

export type JobRunUcr = {
    image: FieldInput<Open<JobRunUcrImage>>;
    /** @default false */
    privileged?: FieldInput<boolean>;
};

export type JobRunUcrImage = {
    id: FieldInput<string>;
    /** @default "docker" */
    kind?: FieldInput<OneOf<"docker" | "appc">>;
    /** @default false */
    forcePull?: FieldInput<boolean>;
};

export type JobRunVolume = {
    containerPath: FieldInput<string>;
    hostPath?: FieldInput<string>;
    mode?: FieldInput<OneOf<"RO" | "RW">>;
    secret?: FieldInput<string>;
};

export type JobRunRestart = {
    /** @default "NEVER" */
    policy?: FieldInput<OneOf<"NEVER" | "ON_FAILURE">>;
    /** A whole number, 1 or more. */
    activeDeadlineSeconds?: FieldInput<number>;
};

export type JobRunNetwork = {
    mode: FieldInput<OneOf<"host" | "container" | "container/bridge">>;
    name?: FieldInput<string>;
    labels?: FieldInput<Open<Record<string, FieldInput<string>>>>;
};
