/** What the leading master answers to the reading calls of its operator API (include/mesos/v1/master/master.proto of Mesos). */
import * as z from "zod";
import { listOf, optionalText, parseAnswer } from "../answer";
import { formatAttribute } from "../../definitions/mesos/attributes";
import {
    domainSchema,
    idSchema,
    nanosecondsSchema,
    pidSchema,
    rangeListSchema,
    type Resource,
    resourceSchema,
    scalarSchema,
    sumScalars,
    toMs,
} from "./messages";

export interface OperatorApi {
    /** Sends a call to the leader. @returns its answer; an empty object when there is none */
    callOperatorApi(type: string, parts: object): Promise<unknown>;
}

/** Makes the reader of a call such as GET_AGENTS. Hundreds of waiting hosts may share an answer, and so its conversion. */
export function defineRead<T extends object>(type: string, schema: z.ZodType<T>): (api: OperatorApi) => Promise<T> {
    const key = type.toLowerCase();
    const whole = z.object({ [key]: schema }).transform((answer) => answer[key] as T);
    const parsed = new WeakMap<object, T>();
    return async (api) => {
        const answer = (await api.callOperatorApi(type, {})) as object;
        const result = parsed.get(answer) ?? parseAnswer(whole, answer, `the master's answer to ${type}`);
        parsed.set(answer, result);
        return result;
    };
}

export interface Agent {
    readonly id: string;
    readonly hostname: string;
    readonly active: boolean;
    readonly deactivated: boolean;
    readonly drain: "DRAINING" | "DRAINED" | undefined;
    /** Changes with every registration. */
    readonly registration: string;
    /** Of Mesos, e.g. "1.11.0". */
    readonly version?: string;
    readonly endpoint?: { readonly address: string; readonly port: number };
    /** All of them, with reservations and volumes. @default - none */
    readonly resources?: readonly Resource[];
    /** As constraints see them. @default - none */
    readonly attributes?: Readonly<Record<string, string>>;
    readonly region?: string;
    readonly zone?: string;
}

const attributeSchema = z
    .object({
        name: z.string(),
        text: z.object({ value: z.string() }).optional(),
        scalar: scalarSchema.optional(),
        ranges: z.object({ range: rangeListSchema }).optional(),
    })
    .transform(({ name, text, scalar, ranges }): [string, string] => {
        if (text !== undefined) return [name, text.value];
        if (scalar !== undefined) return [name, formatAttribute({ type: "scalar", scalar: scalar.value })];
        const list = ranges?.range.map(({ begin, end }) => [begin, end] as const) ?? [];
        return [name, formatAttribute({ type: "ranges", ranges: list })];
    });

const agentSchema = z
    .object({
        agent_info: z.object({
            id: idSchema,
            hostname: z.string(),
            attributes: listOf(attributeSchema),
            domain: domainSchema,
        }),
        active: z.boolean(),
        version: z.string().optional(),
        pid: pidSchema.optional(),
        deactivated: z.boolean().default(false),
        drain_info: z.object({ state: z.enum(["DRAINING", "DRAINED"]) }).optional(),
        total_resources: listOf(resourceSchema),
        registered_time: nanosecondsSchema.optional(),
        reregistered_time: nanosecondsSchema.optional(),
    })
    .transform(({ agent_info: { id, hostname, attributes, domain }, ...agent }): Agent => ({
        id,
        hostname,
        active: agent.active,
        deactivated: agent.deactivated,
        drain: agent.drain_info?.state,
        registration: `${id} ${(agent.reregistered_time ?? agent.registered_time)?.nanoseconds ?? 0}`,
        version: agent.version,
        endpoint: agent.pid,
        resources: agent.total_resources,
        attributes: Object.fromEntries(attributes),
        ...domain,
    }));

export const agentsSchema = z
    .object({ agents: listOf(agentSchema), recovered_agents: listOf(z.object({ id: idSchema, hostname: z.string() })) })
    .transform(({ agents, recovered_agents: awaited }) => ({ agents, awaited }));

/** `awaited` are those that a new leader knows only from its registry. */
export const getAgents = defineRead("GET_AGENTS", agentsSchema);

/** A framework that has not ended. */
export interface FrameworkState {
    readonly id: string;
    readonly name: string;
    readonly principal: string | undefined;
    readonly roles: readonly string[];
    /** Whether it gets offers. */
    readonly active: boolean;
    readonly connected: boolean;
    /** Milliseconds since 1970; undefined when it has never disconnected. */
    readonly disconnectedMs: number | undefined;
    /** CPUs in offers that it has neither used nor declined. */
    readonly offeredCpus: number;
}

export const frameworkSchema = z
    .object({
        framework_info: z.object({
            id: idSchema,
            name: z.string(),
            principal: optionalText,
            role: z.string().default("*"),
            roles: z.array(z.string()).optional(),
        }),
        active: z.boolean(),
        connected: z.boolean(),
        unregistered_time: nanosecondsSchema.optional(),
        offered_resources: listOf(resourceSchema),
    })
    .transform(({ framework_info: { id, name, principal, role, roles }, ...framework }): FrameworkState => ({
        id,
        name,
        principal,
        roles: roles ?? [role],
        active: framework.active,
        connected: framework.connected,
        disconnectedMs: framework.unregistered_time && (toMs(framework.unregistered_time) || undefined),
        offeredCpus: sumScalars(framework.offered_resources, "cpus"),
    }));

export const getFrameworks = defineRead(
    "GET_FRAMEWORKS",
    z.object({ frameworks: listOf(frameworkSchema) }).transform(({ frameworks }) => frameworks),
);

const amountsSchema = z
    .record(
        z.string(),
        scalarSchema.transform(({ value }) => value),
    )
    .default({});
const quotaSchema = z.object({ role: z.string(), limits: amountsSchema, guarantees: amountsSchema });

/** Mesos before 1.9 has only `infos`. */
export const getQuotas = defineRead(
    "GET_QUOTA",
    z
        .object({ status: z.object({ configs: listOf(quotaSchema), infos: listOf(quotaSchema) }).prefault({}) })
        .transform(({ status }) => [...status.configs, ...status.infos]),
);

/** By role. */
export const getWeights = defineRead(
    "GET_WEIGHTS",
    z
        .object({ weight_infos: listOf(z.object({ role: z.string(), weight: z.number() })) })
        .prefault({})
        .transform(({ weight_infos: infos }) => new Map(infos.map(({ role, weight }) => [role, weight]))),
);
