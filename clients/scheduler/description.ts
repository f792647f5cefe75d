/** How a framework describes itself to the masters. */
import type { Capability, FrameworkInfo } from "./messages";

export interface FrameworkDescription {
    readonly name: string;
    readonly user: string;
    /** At least one. Each role gets offers of its own. */
    readonly roles: readonly string[];
    /** How long tasks outlive a disconnected framework. @default 604800, a week */
    readonly failoverTimeoutSec?: number;
    /** Tasks outlive a restart of their agent. @default true */
    readonly checkpoint?: boolean;
    /** Accepts offers of agents in other regions. @default false */
    readonly regionAware?: boolean;
    /** Distinguishes unreachable, gone and dropped tasks from lost ones. @default true */
    readonly partitionAware?: boolean;
    /** Further capabilities. @default none */
    readonly capabilities?: readonly Capability[];
    /** Asks only for offers of the agent with this host name. Masters before 1.11 ignore it. @default - of all agents */
    readonly onlyAgent?: string;
    readonly webuiUrl?: string;
    readonly hostname?: string;
}

export function buildFrameworkInfo(
    framework: FrameworkDescription,
    principal: string | undefined,
    id: string | undefined,
): FrameworkInfo {
    const { name, user, roles, failoverTimeoutSec = 604_800, checkpoint = true, webuiUrl, hostname } = framework;
    const capabilities = new Set<Capability>(["MULTI_ROLE", "RESERVATION_REFINEMENT", "TASK_KILLING_STATE"]);
    if (framework.partitionAware !== false) capabilities.add("PARTITION_AWARE");
    if (framework.regionAware === true) capabilities.add("REGION_AWARE");
    framework.capabilities?.forEach((capability) => capabilities.add(capability));
    return {
        user,
        name,
        roles,
        checkpoint,
        failover_timeout: failoverTimeoutSec,
        capabilities: [...capabilities].map((type) => ({ type })),
        principal,
        id: id === undefined ? undefined : { value: id },
        webui_url: webuiUrl,
        hostname,
    };
}

export function buildOfferConstraints({ roles, onlyAgent }: FrameworkDescription): object | undefined {
    if (onlyAgent === undefined) return undefined;
    const constraint = {
        selector: { pseudoattribute_type: "HOSTNAME" },
        predicate: { text_equals: { value: onlyAgent } },
    };
    const groups = [{ attribute_constraints: [constraint] }];
    return { role_constraints: Object.fromEntries(roles.map((role) => [role, { groups }])) };
}
