/** The roles' quotas, as work. */
import type { RoleState } from "../../../clients/mesos/state";
import { compareNames } from "../../../common/wording";
import type { WorkState } from "../../../site/workloads/work";
import { resourceKinds } from "../amounts";
import type { WorkItem } from "./item";

/** A quota that is used up does its job. The work that waits for it is listed on its own. */
function describeQuota({ limits, guarantees, consumed }: RoleState): WorkState {
    const shares = resourceKinds.flatMap(({ field, formatShare }) => {
        const total = limits[field] ?? guarantees[field];
        const used = consumed[field] ?? 0;
        if (total === undefined) return [];
        const isLimit = field in limits;
        return [{ used, total, isLimit, text: `${formatShare(used, total)}${isLimit ? "" : " guaranteed"}` }];
    });
    const limited = shares.filter(({ isLimit, total }) => isLimit && total > 0);
    const [fullest] = limited.sort((a, b) => b.used / b.total - a.used / a.total);
    const isFull = fullest !== undefined && fullest.used >= fullest.total;
    return {
        state: isFull ? "busy" : "ok",
        text: `${isFull ? "used up: " : ""}${shares.map(({ text }) => text).join(", ")}`,
        progress: fullest && { used: fullest.used, total: fullest.total },
    };
}

export const listQuotas = (roles: readonly RoleState[]): WorkItem[] =>
    roles
        .map((role) => ({ kind: "quota", name: role.name, ...describeQuota(role) }))
        .filter(({ text }) => text !== "")
        .sort((a, b) => compareNames(a.name, b.name));
