/** Settings of the masters whose earlier defaults were dangerous. Deployed masters are not restarted for the new ones. */
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, asString } from "../../common/json";
import { masterPaths } from "../plan/paths";
import type { SiteConfig } from "../schema";
import { masterDefaults } from "../schema/masters";
import type { ReadResources } from "./state";

const earlierDefaults = [
    {
        field: "recoveryAgentRemovalLimitPercent",
        value: 20,
        flag: /^MESOS_RECOVERY_AGENT_REMOVAL_LIMIT=\W?20%/m,
        risk: "if more than 20 % of the agents are lost together with the leader, as with a zone, every new leader exits and their tasks are never replaced",
    },
    {
        field: "registryFetchTimeoutSec",
        value: 300,
        flag: /^MESOS_REGISTRY_FETCH_TIMEOUT=5mins$/m,
        risk: "a failover that hangs leaves the site without a leader for five minutes",
    },
] as const;

/** @param warnings gets one for each deployed value that is kept */
export function keepMasterDefaults(
    masters: SiteConfig["masters"],
    readResources: ReadResources,
    warnings: Issue[],
): SiteConfig["masters"] {
    const unset = earlierDefaults.filter(({ field }) => masters[field] === undefined);
    if (masters.members === undefined || unset.length === 0) return masters;
    const deployed = (readResources() ?? []).map(({ inputs = {} }) =>
        asString(asObject(asObject(inputs["files"])[masterPaths.env])["content"]),
    );
    const kept = { ...masters };
    for (const { field, value, flag, risk } of unset) {
        // After a refresh, another master's file may be missing or edited.
        if (!deployed.some((text) => flag.test(text))) continue;
        kept[field] = value;
        const fix = `write \`${field}: ${value}\` to keep it, or better \`${field}: ${masterDefaults[field]}\`, which restarts the masters in turn`;
        warnings.push(
            makeIssue(
                "DEFAULT_KEPT",
                `masters.${field}`,
                `is not set, so the deployed value ${value} is kept: ${risk}`,
                { fix },
            ),
        );
    }
    return kept;
}
