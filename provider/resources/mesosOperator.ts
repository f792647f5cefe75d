/** Settings of Mesos itself that an operator keeps in code: quotas and weights. */
import type { Credential } from "../../clients/credential";
import type { MasterAddress, OperatorApi } from "../../clients/mesos/client";
import { getAgents, getQuotas, getWeights } from "../../clients/mesos/operator";
import type { Route } from "../../clients/ssh/connection";
import type { MesosTls } from "../../clients/tls";
import { UserError } from "../../common/errors";
import { isObject, type JsonObject, asObject, omitKeys, omitUndefined, UNKNOWN, formatValue } from "../../common/json";
import { pollUntil } from "../../common/poll";
import type { Properties } from "../wire";
import { appliedInputs, type CheckFailure, checkThat, diffProperties, type ResourceType } from "./resource";

export interface MastersInputs {
    readonly masters: readonly MasterAddress[];
    readonly operator?: Credential;
    /** @default - plain text */
    readonly tls?: MesosTls;
    /** How to reach the masters where they are behind a bastion. */
    readonly connection?: Route;
}

export interface OperatorDependencies {
    /** Without inputs, the masters of the plugin's configuration. */
    readonly connectMasters: (masters: MastersInputs | undefined) => OperatorApi;
    /** One change of the maintenance schedule at a time, because it is one document for the whole cluster. */
    readonly runExclusively: <T>(masters: MastersInputs | undefined, work: () => Promise<T>) => Promise<T>;
}

export function mastersOf({ masters, operator, tls, connection }: Properties): MastersInputs | undefined {
    if (!Array.isArray(masters)) return undefined;
    return {
        masters: masters as unknown as MasterAddress[],
        operator: isObject(operator) ? (operator as unknown as Credential) : undefined,
        tls: isObject(tls) && tls["ca"] !== UNKNOWN ? (tls as unknown as MesosTls) : undefined,
        connection: isObject(connection) ? connection : undefined,
    };
}

/** Properties that only say how the masters are reached. */
export const MASTERS_PROPERTIES = ["masters", "operator", "tls", "connection"];

function checkRole(role: unknown): CheckFailure[] {
    if (typeof role !== "string" || role === "") return [{ property: "role", reason: "must be the name of a role" }];
    if (role === "*")
        return [
            { property: "role", reason: "the role * is shared by everybody: it can have neither quota nor weight" },
        ];
    return checkThat(!/\s|^[.-]|\/\/|^\/|\/$/.test(role), "role", `"${role}" is not a valid role name`);
}

/** Masters refuse quotas of nested roles (src/master/quota_handler.cpp of Mesos). */
const checkTopLevel = (role: string): CheckFailure[] =>
    checkThat(
        !role.includes("/"),
        "role",
        `"${role}" is a nested role, and Mesos has no quotas for those\n  fix: use a top-level role, such as ${role.replaceAll("/", "-")}`,
    );

/** How long agents may take to register with a new leader, milliseconds. */
const AGENTS_TIMEOUT_MS = 60_000;
const AGENTS_PAUSE_MS = 1000;

const QUOTA_RESOURCES = ["cpus", "mem", "disk", "gpus"];

function checkAmounts(property: string, amounts: unknown): CheckFailure[] {
    return Object.entries(asObject(amounts)).flatMap(([resource, amount]) => {
        if (!QUOTA_RESOURCES.includes(resource))
            return [
                { property: `${property}.${resource}`, reason: `only ${QUOTA_RESOURCES.join(", ")} can be limited` },
            ];
        const isValid = typeof amount === "number" && amount >= 0;
        return checkThat(isValid, `${property}.${resource}`, "must be a number of 0 or more");
    });
}

const checkGuarantees = (limits: unknown, guarantees: unknown): CheckFailure[] =>
    Object.entries(asObject(guarantees)).flatMap(([resource, amount]) => {
        const limit = asObject(limits)[resource];
        const isOver = typeof limit === "number" && typeof amount === "number" && amount > limit;
        return checkThat(
            !isOver,
            `guarantees.${resource}`,
            `${formatValue(amount)} is more than the limit ${formatValue(limit)}`,
        );
    });

/** Names of the agents that a new leader knows only from its registry. */
export async function listAwaitedAgents(masters: OperatorApi): Promise<string[]> {
    return (await getAgents(masters)).awaited.map(({ hostname }) => hostname);
}

const wrapAmounts = (value: unknown): JsonObject =>
    Object.fromEntries(Object.entries(asObject(value)).map(([name, amount]) => [name, { value: amount }]));

/** The same quota may be declared in several ways: no amounts are an empty map, and `force` only affects how it is sent. */
const normalizeQuota = (quota: Properties): Properties => ({
    ...omitKeys(quota, "force"),
    limits: quota["limits"] ?? {},
    guarantees: quota["guarantees"] ?? {},
});

/** Limits and guarantees of a role. */
export function mesosQuotaType({ connectMasters }: OperatorDependencies): ResourceType {
    async function sendQuota(properties: Properties, role: unknown, limits: unknown, guarantees: unknown) {
        const quota = { role, limits: wrapAmounts(limits), guarantees: wrapAmounts(guarantees) };
        await connectMasters(mastersOf(properties)).callOperatorApi("UPDATE_QUOTA", {
            update_quota: { force: properties["force"] === true, quota_configs: [quota] },
        });
    }

    /** A new leader compares guarantees with the agents that have registered with it (src/master/quota_handler.cpp of Mesos). */
    const isMissingAgents = async (properties: Properties): Promise<boolean> =>
        (await listAwaitedAgents(connectMasters(mastersOf(properties)))).length > 0;

    async function applyQuota(properties: Properties): Promise<void> {
        const { role, limits, guarantees } = properties;
        const hasGuarantees = Object.keys(asObject(guarantees)).length > 0;
        const attempt = async () => {
            try {
                await sendQuota(properties, role, limits, guarantees);
                return undefined;
            } catch (error) {
                const mayPass = hasGuarantees && (await isMissingAgents(properties).catch(() => false));
                return { message: (error as Error).message, mayPass };
            }
        };
        const failure = await pollUntil(AGENTS_TIMEOUT_MS / 1000, attempt, (result) => result?.mayPass !== true, {
            pauseMs: AGENTS_PAUSE_MS,
        });
        if (failure === undefined) return;
        const { message } = failure;
        // Mesos 1.8 knows the call, but does not implement it.
        const fix = message.includes("HTTP 501")
            ? "quotas need Mesos 1.9 or newer"
            : "Mesos refuses a limit below the role's current usage, and a guarantee above the agents' total resources";
        throw new UserError(`quota of role ${formatValue(role)}: ${message}\n  fix: ${fix}`);
    }

    return {
        check: ({ role, limits, guarantees }) => [
            ...checkRole(role),
            ...checkTopLevel(formatValue(role)),
            ...checkAmounts("limits", limits),
            ...checkAmounts("guarantees", guarantees),
            ...checkGuarantees(limits, guarantees),
        ],
        diff: (before, after) =>
            diffProperties(normalizeQuota(before), normalizeQuota(after), MASTERS_PROPERTIES, ["role"]),
        ...appliedInputs(({ role }) => formatValue(role), applyQuota),
        async read(id, properties) {
            const quotas = await getQuotas(connectMasters(mastersOf(properties)));
            const { limits = {}, guarantees = {} } = quotas.find(({ role }) => role === id) ?? {};
            const [hasLimits, hasGuarantees] = [limits, guarantees].map((amounts) => Object.keys(amounts).length > 0);
            if (!hasLimits && !hasGuarantees) return undefined;
            const inputs = omitUndefined({
                ...properties,
                role: id,
                limits: hasLimits || properties["limits"] !== undefined ? limits : undefined,
                guarantees: hasGuarantees || properties["guarantees"] !== undefined ? guarantees : undefined,
            });
            return { id, outputs: {}, inputs };
        },
        delete: (id, properties) => sendQuota(properties, id, {}, {}),
    };
}

/** A role's share relative to other roles. */
export function mesosWeightType({ connectMasters }: OperatorDependencies): ResourceType {
    async function sendWeight(properties: Properties, role: unknown, weight: unknown): Promise<void> {
        const update = { update_weights: { weight_infos: [{ role, weight }] } };
        await connectMasters(mastersOf(properties)).callOperatorApi("UPDATE_WEIGHTS", update);
    }

    return {
        check: ({ role, weight }) => [
            ...checkRole(role),
            ...checkThat(typeof weight === "number" && weight > 0, "weight", "must be a number above 0"),
        ],
        diff: (before, after) => diffProperties(before, after, MASTERS_PROPERTIES, ["role"]),
        ...appliedInputs(
            ({ role }) => formatValue(role),
            (properties) => sendWeight(properties, properties["role"], properties["weight"]),
        ),
        async read(id, properties) {
            const weight = (await getWeights(connectMasters(mastersOf(properties)))).get(id);
            return weight === undefined ? undefined : { id, outputs: {}, inputs: { ...properties, role: id, weight } };
        },
        // Mesos cannot delete a weight: 1 is that of a role without one.
        delete: (id, properties) => sendWeight(properties, id, 1),
    };
}
