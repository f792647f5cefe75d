/** Settings of the masters whose earlier defaults were dangerous. Deployed masters are not restarted for the new ones. */
import type { Issue } from "../../common/issue";
import type { SiteConfig } from "../schema";
import { masterDefaults } from "../schema/masters";
import { describeKept, type KeptDefaults } from "./keptDefaults";

const earlierDefaults = [
    {
        field: "recoveryAgentRemovalLimitPercent",
        earlier: 20,
        risk: "if more than 20 % of the agents are lost together with the leader, as with a zone, every new leader exits and their tasks are never replaced",
    },
    {
        field: "registryFetchTimeoutSec",
        earlier: 300,
        risk: "a failover that hangs leaves the site without a leader for five minutes",
    },
] as const;

/** @param warnings gets one for each earlier default that is kept */
export function keepMasterDefaults(
    masters: SiteConfig["masters"],
    kept: KeptDefaults,
    warnings: Issue[],
): SiteConfig["masters"] {
    if (masters.members === undefined) return masters;
    const chosen = { ...masters };
    for (const { field, earlier, risk } of earlierDefaults) {
        const path = `masters.${field}`;
        if (masters[field] !== undefined || !kept.keeps(path)) continue;
        chosen[field] = earlier;
        warnings.push(describeKept({ path, earlier, current: masterDefaults[field], risk, restarts: "the masters" }));
    }
    return chosen;
}
