/** What Marathon reports about apps, pods and deployments (docs/docs/rest-api/public/api/v2/types of Marathon 1.11). */
import * as z from "zod";
import { isObject } from "../../common/json";
import { listOf, optionalText, parseAnswer } from "../answer";
import type { App } from "../../definitions/marathon";

/** It is kept as it is: clients/marathon/definitions has the rules about its fields. */
export const definitionSchema = z.custom<App>(
    (value) => isObject(value) && typeof value["id"] === "string",
    "expected a definition with an id",
);

/** Reads some fields of a definition, or those that the server adds to it, and keeps the whole as `definition`. */
export const withDefinition = <T extends object>(fields: z.ZodType<T>) =>
    definitionSchema.transform((definition, context) => {
        const { success, data, error } = fields.safeParse(definition);
        if (success) return { ...data, definition };
        for (const issue of error.issues) context.addIssue({ ...issue });
        return z.NEVER;
    });

export const idsSchema = listOf(z.object({ id: z.string() }).transform(({ id }) => id));

export const taskSchema = z.object({
    id: z.string(),
    state: z.string(),
    host: optionalText,
    slaveId: optionalText,
    ports: listOf(z.number()),
    ipAddresses: listOf(z.object({ ipAddress: z.string(), protocol: z.string().optional() })),
    // A task that only keeps its volumes has none of these three.
    version: optionalText,
    stagedAt: optionalText,
    startedAt: optionalText,
    healthCheckResults: listOf(
        z.object({
            alive: z.boolean(),
            consecutiveFailures: z.number().optional(),
            lastSuccess: optionalText,
            lastFailure: optionalText,
            lastFailureCause: optionalText,
        }),
    ),
});

export type MarathonTask = z.infer<typeof taskSchema>;

const healthCheckSchema = z.object({
    protocol: z.string().default("HTTP"),
    port: z.number().optional(),
    portIndex: z.number().default(0),
});

export type HealthCheck = z.infer<typeof healthCheckSchema>;

/** Tasks, readiness and failures are there only if the request embeds them. */
export const appFields = z.object({
    id: z.string(),
    version: z.string().optional(),
    /** `lastConfigChangeAt` is the time of the last change that was more than a scaling. */
    versionInfo: z.object({ lastConfigChangeAt: z.string() }).optional(),
    deployments: idsSchema,
    healthChecks: listOf(healthCheckSchema),
    readinessChecks: listOf(z.unknown()),
    tasks: z.array(taskSchema).optional(),
    readinessCheckResults: listOf(
        z.object({
            name: z.string().optional(),
            taskId: z.string(),
            ready: z.boolean(),
            lastResponse: z.object({ status: z.number().optional() }).nullish(),
        }),
    ),
});

const statisticsSchema = z.object({
    withLatestConfig: z
        .object({ stats: z.object({ counts: z.object({ running: z.number(), healthy: z.number() }) }) })
        .optional(),
});

export const appSchema = withDefinition(
    appFields.extend({
        version: z.string(),
        instances: z.number(),
        tasksRunning: z.number(),
        tasksHealthy: z.number(),
        tasksUnhealthy: z.number(),
        upgradeStrategy: z.object({ minimumHealthCapacity: z.number(), maximumOverCapacity: z.number() }).optional(),
        // Marathon's documentation has the second spelling.
        tasksStats: statisticsSchema.optional(),
        taskStats: statisticsSchema.optional(),
        lastTaskFailure: z
            .object({
                state: z.string(),
                message: optionalText,
                host: optionalText,
                taskId: optionalText,
                slaveId: optionalText,
                timestamp: optionalText,
                version: optionalText,
            })
            .optional(),
    }),
);

export const appsSchema = z.object({ apps: z.array(appSchema) });

export type LiveApp = z.infer<typeof appSchema>;

export const parseApp = (app: unknown): LiveApp => parseAnswer(appSchema, app, "Marathon's status of an app");

/** Whether a version of the app differs from the newest one at most in scaling. Only active tasks have a version. */
export const isCurrentVersion = ({ versionInfo }: Pick<LiveApp, "versionInfo">, version: string | undefined): boolean =>
    version === undefined || versionInfo === undefined || version >= versionInfo.lastConfigChangeAt;

const podInstanceSchema = z.object({
    id: z.string(),
    status: z.string(),
    statusSince: optionalText,
    // An instance that waits for an offer has no agent.
    agentHostname: optionalText,
    agentId: optionalText,
    specReference: z.string(),
    containers: listOf(
        z.object({
            name: z.string(),
            status: z.string(),
            /** The id of its task. */
            containerId: optionalText,
            conditions: listOf(z.object({ name: z.string(), value: z.string(), reason: optionalText })),
        }),
    ),
});

export type PodInstance = z.infer<typeof podInstanceSchema>;

export const podSchema = z.object({
    id: z.string(),
    spec: withDefinition(z.object({ version: z.string(), scaling: z.object({ instances: z.number() }) })),
    instances: listOf(podInstanceSchema),
    /** Marathon keeps the last failure as long as its instance exists. */
    terminationHistory: listOf(
        z.object({
            message: optionalText,
            terminatedAt: optionalText,
            containers: listOf(z.object({ lastKnownState: optionalText })),
        }),
    ),
});

export type LivePod = z.infer<typeof podSchema>;

export const parsePod = (status: unknown): LivePod => parseAnswer(podSchema, status, "Marathon's status of a pod");

export const deploymentSchema = z.object({
    id: z.string(),
    affectedApps: listOf(z.string()),
    affectedPods: listOf(z.string()),
    currentStep: z.number(),
    totalSteps: z.number(),
    currentActions: listOf(z.object({ app: z.string().optional(), pod: z.string().optional() })),
});

export type MarathonDeployment = z.infer<typeof deploymentSchema>;

export const infoSchema = z
    .object({ frameworkId: optionalText, marathon_config: z.object({ mesos_user: optionalText }).optional() })
    .transform(({ frameworkId, marathon_config: config }) => ({
        /** Its id in Mesos; undefined until it has registered. */
        frameworkId,
        /** Of the tasks that name no user. */
        defaultUser: config?.mesos_user,
    }));

export type MarathonInfo = z.infer<typeof infoSchema>;

export const topGroupsSchema = z.object({
    groups: listOf(z.object({ id: z.string(), enforceRole: z.boolean().optional(), dependencies: listOf(z.string()) })),
});
