/** The refusals of a service's change that a consent lifts. */
import { adviseConsent, type Effect } from "../../common/consent";
import type { Issue } from "../../common/issue";
import type { HostConfigInputs } from "../host/config";
import { hasConsent } from "./consent";

interface Waiver {
    readonly effect: Effect;
    /** What the consent names: the service's host, its tier, or the refused setting. */
    readonly of: "host" | "tier" | "path";
    /** Begins the advice. */
    readonly purpose: string;
}

/** By the code of the issue. */
const WAIVERS: Readonly<Partial<Record<string, Waiver>>> = {
    ADDRESS_MOVES: { effect: "move", of: "path", purpose: "to change the address all the same" },
    AUTHENTICATION_STEP: { effect: "tasks", of: "path", purpose: "to accept the lockout" },
    DATA_LEFT_BEHIND: {
        effect: "data",
        of: "path",
        purpose: "to start the server with whatever data is in the new location",
    },
    MASTER_LOG_LOST: {
        effect: "data",
        of: "tier",
        purpose: "to lose the registry, and have quotas and weights set again from this file",
    },
    MOVE_OUTAGE: { effect: "outage", of: "tier", purpose: "to accept that" },
    PRINCIPAL_IN_USE: { effect: "tasks", of: "path", purpose: "to give up the tasks" },
    SCHEDULER_FIXED: { effect: "data", of: "path", purpose: "to give up the old framework" },
    VERSION_MIXED: { effect: "together", of: "tier", purpose: "to change both at once" },
    ZK_OUTAGE: { effect: "outage", of: "tier", purpose: "to accept that" },
    ZK_SPLIT: { effect: "quorum", of: "tier", purpose: "to take the risk" },
    ZONE_MOVES: { effect: "move", of: "host", purpose: "to move the host all the same" },
    ZOOKEEPER_USER: { effect: "move", of: "path", purpose: "once the new user has those permissions" },
};

/** @returns the issues without a consent, with the one that each needs in its fix */
export function applyConsents(issues: readonly Issue[], config: HostConfigInputs): Issue[] {
    return issues.flatMap((issue) => {
        const waiver = WAIVERS[issue.code];
        if (waiver === undefined) return issue;
        const thing = { host: config.host, tier: config.rollout.tier, path: issue.path }[waiver.of];
        if (hasConsent(config, waiver.effect, thing)) return [];
        const advice = `${waiver.purpose}, ${adviseConsent(config.cluster, waiver.effect, thing)}`;
        return { ...issue, fix: issue.fix === undefined ? advice : `${issue.fix}; ${advice}` };
    });
}
