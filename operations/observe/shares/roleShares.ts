/** What each role uses, and what waits in it. */
import { roundAmount } from "../../../definitions/mesos/amounts";
import type { RoleState } from "../../../clients/mesos/state";
import { compareNames } from "../../../common/wording";
import type { FailingWorkers } from "../../../programs/service/failingWorkers";
import type { FrameworkShares } from "./frameworks";

export interface RoleShare {
    readonly name: string;
    readonly weight: number;
    /** With the roles below it. */
    readonly cpus: number;
    readonly memMiB: number;
    readonly projects: readonly { readonly name: string; readonly cpus: number }[];
    /** The longest wait first. `cpus` is for all `count` tasks, and `since` is in ISO 8601. */
    readonly waiting: readonly {
        readonly name: string;
        readonly project?: string;
        readonly count: number;
        readonly cpus: number;
        readonly since?: string;
    }[];
}

export interface SiteShares {
    /** Those that use something, or wait for it. */
    readonly roles: readonly RoleShare[];
    /** Schedulers whose waiting work is not known. */
    readonly unread: readonly string[];
    /** @default - none */
    readonly failing?: readonly FailingWorkers[] | undefined;
}

export function listRoleShares(
    roles: readonly RoleState[],
    { waiting, shares }: Pick<FrameworkShares, "waiting" | "shares">,
): RoleShare[] {
    const open = waiting.filter(({ count }) => count > 0).sort((a, b) => (a.sinceMs ?? 0) - (b.sinceMs ?? 0));
    const names = new Set([...roles.map(({ name }) => name), ...open.map(({ demand }) => demand.role)]);
    const all = [...names].sort(compareNames).map((name): RoleShare => {
        const { weight = 1, allocated = {} } = roles.find((role) => role.name === name) ?? {};
        return {
            name,
            weight,
            cpus: roundAmount(allocated["cpus"] ?? 0),
            memMiB: allocated["mem"] ?? 0,
            projects: shares
                .filter(({ role }) => role === name)
                .map(({ project, cpus }) => ({ name: project, cpus: roundAmount(cpus) })),
            waiting: open
                .filter(({ demand }) => demand.role === name)
                .map((work) => ({
                    name: work.name,
                    project: work.project,
                    count: work.count,
                    cpus: roundAmount(work.count * work.demand.cpus),
                    since: work.sinceMs === undefined ? undefined : new Date(work.sinceMs).toISOString(),
                })),
        };
    });
    return all.filter((role) => role.cpus > 0 || role.waiting.length > 0);
}
