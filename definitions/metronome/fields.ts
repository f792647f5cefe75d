/** The fields of the jobs and schedules of Metronome 0.6. */
import {
    booleanField,
    enumField,
    integerField,
    listField,
    imageName,
    literalText,
    mapField,
    objectField,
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

export const jobDialect: Dialect = { code: "JOB", server: "metronome", unknownKeys: "refused" };
export const scheduleDialect: Dialect = { code: "SCHEDULE", server: "metronome", unknownKeys: "dropped" };

const jobId = {
    type: "text",
    pattern: /^([a-z0-9]+(-+[a-z0-9]+)*)(\.([a-z0-9]+(-+[a-z0-9]+)*))*$/,
    allowed: "lower-case letters, digits and hyphens in parts between dots, e.g. backup.nightly-1",
    template: "refused",
    required: true,
} satisfies Field;

const constraint = objectField({
    attribute: { ...literalText, required: true },
    operator: { type: "enum", values: ["EQ", "IS", "LIKE", "UNLIKE"], required: true },
    value: literalText,
});

const artifact = objectField({
    uri: { ...literalText, required: true },
    extract: booleanField(true),
    executable: booleanField(false),
    cache: booleanField(false),
});

const ucr = objectField({
    image: {
        type: "object",
        required: true,
        fields: {
            id: imageName("any"),
            kind: enumField(["docker", "appc"], "docker"),
            forcePull: booleanField(false),
        },
    },
    privileged: booleanField(false),
});

const volume = objectField({
    containerPath: requiredLiteralText,
    hostPath: literalText,
    mode: enumField(["RO", "RW"]),
    secret: text,
});

const network = objectField({
    mode: { type: "enum", values: ["host", "container", "container/bridge"], required: true },
    name: text,
    labels: mapField(text),
});

const run = {
    cpus: { type: "number", min: 0.01, required: true },
    mem: { type: "number", min: 32, required: true },
    disk: { type: "number", min: 0, required: true },
    gpus: integerField(0),
    cmd: shellCommand,
    args: { type: "list", items: shellText, empty: "shown" },
    user: text,
    env: shownMapField(variable),
    secrets: shownMapField(objectField({ source: requiredText })),
    placement: { type: "object", fields: { constraints: shownListField(constraint) }, default: { constraints: [] } },
    artifacts: shownListField(artifact),
    maxLaunchDelay: { type: "integer", min: 1, default: 3600 },
    docker: objectField({
        image: imageName("docker"),
        forcePullImage: booleanField(false),
        privileged: booleanField(false),
        parameters: shownListField(objectField({ key: requiredText, value: requiredText })),
    }),
    ucr,
    volumes: shownListField(volume),
    restart: {
        type: "object",
        fields: {
            policy: enumField(["NEVER", "ON_FAILURE"], "NEVER"),
            activeDeadlineSeconds: { type: "integer", min: 1 },
        },
        default: { policy: "NEVER" },
    },
    taskKillGracePeriodSeconds: { type: "number", min: 0 },
    networks: shownListField(network),
} satisfies Fields;

export const jobFields = {
    id: jobId,
    description: text,
    labels: shownMapField(text),
    dependencies: shownListField(objectField({ id: jobId })),
    run: { type: "object", fields: run, required: true },
    // Checked with the table of schedules.
    schedules: listField({ type: "any" }),
} satisfies Fields;

export const scheduleFields = {
    id: {
        type: "text",
        pattern: /^[a-z0-9][a-z0-9-]*[a-z0-9]+$/,
        allowed: "two or more lower-case letters, digits and hyphens, e.g. every-night",
        required: true,
        template: "refused",
    },
    cron: requiredText,
    timezone: { type: "text", default: "UTC" },
    startingDeadlineSeconds: { type: "integer", min: 1, default: 900 },
    concurrencyPolicy: enumField(["ALLOW", "FORBID"], "ALLOW"),
    enabled: booleanField(true),
    nextRunAt: { type: "any", readOnly: true },
} satisfies Fields;
