/** The part of the waiting work that new agents would help. */
import { quotaRoleOf } from "../../definitions/mesos/roles";
import type { RoleState } from "../../clients/mesos/state";
import type { Waiting } from "../../programs/sharing/waiting";
import { resourceKinds } from "../observe/amounts";

/**
 * Leaves out tasks beyond the quota of their role: Mesos would not offer them a new agent. The tasks of `a/b` use up the quota of `a`, but
 * Mesos does not hold them to it.
 */
export function limitToRoleQuotas(waiting: readonly Waiting[], roles: readonly RoleState[]): Waiting[] {
    const quotas = new Map(roles.map(({ name, limits, consumed }) => [name, { limits, used: { ...consumed } }]));
    const limited = waiting.map((work) => {
        const { demand } = work;
        const quota = quotas.get(quotaRoleOf(demand.role));
        if (quota === undefined) return work;
        const { limits, used } = quota;
        const room = resourceKinds
            .filter(({ key }) => demand[key] > 0)
            .map(({ key, field }) =>
                Math.floor(((limits[field] ?? Infinity) - (used[field] ?? 0)) / demand[key] + 1e-9),
            );
        const isLimited = work.keepsParentQuota === true || quotas.get(demand.role) === quota;
        const count = isLimited ? Math.max(0, Math.min(work.count, ...room)) : work.count;
        for (const { key, field } of resourceKinds) used[field] = (used[field] ?? 0) + count * demand[key];
        return { ...work, count };
    });
    return limited.filter(({ count }) => count > 0);
}
