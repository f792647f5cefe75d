/** Whether the quota of a role leaves room for one more instance. */
import type { Demand } from "../../../definitions/marathon";
import { roundAmount } from "../../../definitions/mesos/amounts";
import { quotaRoleOf } from "../../../definitions/mesos/roles";
import type { MesosState, RoleState } from "../../../clients/mesos/state";
import { joinWords, resourceKinds } from "../../observe/amounts";
import type { Reason } from "../answer";

/** What the role's other frameworks are, for the question which of them uses the quota. */
function listFrameworks({ frameworks }: MesosState, role: string): string {
    const names = frameworks
        .filter(({ roles }) => roles.some((one) => quotaRoleOf(one) === role))
        .map(({ name }) => name);
    return names.length === 0 ? "" : ` It is shared by ${joinWords([...new Set(names)])}.`;
}

/** @returns nothing when the quota has room for one instance */
export function findQuotaReason(
    demand: Pick<Demand, "role" | "cpus" | "memMiB" | "diskMiB" | "gpus">,
    mesos: MesosState,
): Reason[] {
    const name = demand.role;
    const role = mesos.roles.find((one) => one.name === name);
    if (role === undefined) return [];
    const exceeded = resourceKinds.flatMap(({ key, field, format, formatShare }) => {
        const limit = role.limits[field];
        const used = role.consumed[field] ?? 0;
        if (limit === undefined || demand[key] <= roundAmount(limit - used)) return [];
        return [{ key, text: formatShare(used, limit), isFull: used >= limit, need: format(demand[key]) }];
    });
    if (exceeded.length === 0) return [];
    const amounts = joinWords(exceeded.map(({ text }) => text));
    const isFull = exceeded.some((one) => one.isFull);
    const text = isFull
        ? `The quota of role ${name} is used up: ${amounts}.`
        : `The quota of role ${name} has no room for ${joinWords(exceeded.map(({ need }) => need))} more: ${amounts} are used.`;
    const fields = joinWords(exceeded.map(({ key }) => `\`quotas.${name}.limits.${key}\``));
    return [
        {
            code: "quota",
            text: `${text}${listFrameworks(mesos, name)}`,
            fix: `raise ${fields} in the stack file, or end other work of the role`,
        },
    ];
}

/** CPUs that Mesos keeps for roles that use less than their guarantee. */
export function findHeldBack({ roles }: MesosState, ownRole: string): readonly { role: string; cpus: number }[] {
    const missing = ({ guarantees, consumed }: RoleState): number =>
        roundAmount((guarantees["cpus"] ?? 0) - (consumed["cpus"] ?? 0));
    return roles
        .filter((role) => role.name !== ownRole && missing(role) > 0)
        .map((role) => ({ role: role.name, cpus: missing(role) }));
}
