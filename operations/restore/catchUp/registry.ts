/** Agents, quotas, weights and maintenance windows that differ from the masters' registry in a backup. */
import { isDeepStrictEqual } from "node:util";
import type { OperatorApi } from "../../../clients/mesos/client";
import { isActive } from "../../../clients/mesos/inventory";
import type { RecordedResource } from "../../../clients/pulumiState";
import { mesosMaintenanceType } from "../../../provider/resources/mesosMaintenance";
import { mesosQuotaType, mesosWeightType, type OperatorDependencies } from "../../../provider/resources/mesosOperator";
import type { SitePlan } from "../../../site";
import { SERVICES } from "../../../site/deployed/resources";
import type { Service } from "../../../site/plan/hostSpec";
import type { RegistryFacts } from "../../rescue/manifest";
import { type Difference, type Evidence, resourcesOf } from "./evidence";

type States = Pick<Evidence, "former" | "resources">;

const SETTINGS = [
    { type: "MesosQuota", title: "quota", open: mesosQuotaType },
    { type: "MesosWeight", title: "weight", open: mesosWeightType },
    { type: "MesosMaintenance", title: "maintenance window", open: mesosMaintenanceType },
];

export const settingTypes = SETTINGS.map(({ type }) => type);

/** What Pulumi's state had at the time of the backup, and has deleted since. */
function findRemoved({ former, resources }: States, type: string): RecordedResource[] {
    const ids = new Set(resourcesOf(resources, type).map(({ id }) => id));
    return resourcesOf(former.resources, type).filter(({ id }) => !ids.has(id));
}

const listAgents = (services: readonly { readonly service: Service }[]) =>
    services.flatMap(({ service }) => (service.kind === "mesosAgent" ? service : []));

/** @returns host names of the agents that the stack has removed since the backup */
export function findRemovedAgents({ former, resources }: States, { pools }: SitePlan): string[] {
    const all = [...pools.flatMap(({ agents }) => agents), ...SERVICES.list(resources)];
    const current = new Set(listAgents(all).map(({ hostname }) => hostname));
    return listAgents(SERVICES.list(former.resources)).flatMap(({ hostname }) =>
        current.has(hostname) ? [] : hostname,
    );
}

export async function removeSettings(mesos: OperatorApi, states: States): Promise<void> {
    const dependencies: OperatorDependencies = { connectMasters: () => mesos, runExclusively: (_, work) => work() };
    for (const { type, open } of SETTINGS)
        for (const { urn, id = "", inputs = {} } of findRemoved(states, type))
            await open(dependencies).delete(id, inputs, {}, { urn, name: id, log: () => undefined });
}

function describeAgents(facts: RegistryFacts, { agents, former }: Evidence): string[] {
    const known = new Set([...facts.agents.map(({ id }) => id), ...facts.unreachable]);
    const added = agents.found.map(({ agent }) => agent).filter(({ id }) => !known.has(id));
    const gone = facts.agents.filter(({ hostname }) => agents.empty.includes(hostname));
    const drained = listAgents(SERVICES.list(former.resources)).flatMap((agent) =>
        agent.drained === true ? agent.hostname : [],
    );
    const busy = agents.found.filter(({ agent, tasks }) => drained.includes(agent.hostname) && tasks.some(isActive));
    return [
        ...busy.map(
            ({ agent }) =>
                `agent ${agent.hostname}: drained at the time of the backup; the masters may end its tasks, but its volumes stay`,
        ),
        ...added.map(({ hostname }) => `agent ${hostname}: new since the backup; it registers with its tasks`),
        ...gone.map(({ hostname }) => `agent ${hostname}: reinstalled or removed; its old id is marked as gone`),
    ].sort();
}

function describeSettings(facts: RegistryFacts, evidence: Evidence): string[] {
    const { work, former, resources } = evidence;
    const compare = (
        type: string,
        title: string,
        stored: string[],
        declared: readonly { role: string }[],
    ): string[] => {
        const roles = declared.map(({ role }) => role);
        const recorded = resourcesOf([...former.resources, ...resources], type).map(({ id }) => id);
        const added = roles.filter((role) => !stored.includes(role));
        const others = stored.filter((role) => !roles.includes(role) && !recorded.includes(role));
        const leaving = resourcesOf(resources, type).filter(({ id = "" }) => !roles.includes(id));
        return [
            ...leaving.map(({ id = "" }) => `${title} of ${id}: not in the repository; the final \`up\` removes it`),
            ...added.map((role) => `${title} of ${role}: new or changed since the backup; it is set as declared`),
            ...others.map((role) => `${title} of ${role}: not declared; it is restored from the backup`),
        ];
    };
    const isSameQuota = (role: string): boolean => {
        const saved = resourcesOf(former.resources, "MesosQuota").find(({ id }) => id === role)?.inputs;
        const quota = work.quotas.find((declared) => declared.role === role);
        if (saved === undefined || quota === undefined) return true;
        return isDeepStrictEqual([saved["limits"] ?? {}, saved["guarantees"] ?? {}], [quota.limits, quota.guarantees]);
    };
    // A weight of 1 is the same as none.
    const weights = Object.entries(facts.weights).filter(([role, weight]) => {
        const declared = work.weights.find((other) => other.role === role);
        return declared === undefined ? weight !== 1 : weight === declared.weight;
    });
    const weightRoles = weights.map(([role]) => role);
    return [
        ...compare("MesosQuota", "quota", facts.quotas.filter(isSameQuota), work.quotas),
        ...compare("MesosWeight", "weight", weightRoles, work.weights),
        ...SETTINGS.flatMap(({ type, title }) =>
            findRemoved(evidence, type).map(
                ({ id = "" }) => `${title} of ${id}: removed since the backup; it stays removed`,
            ),
        ),
    ];
}

export const compareRegistry = (facts: RegistryFacts, evidence: Evidence): Difference[] =>
    [...describeAgents(facts, evidence), ...describeSettings(facts, evidence)].map((text) => ({ text }));
