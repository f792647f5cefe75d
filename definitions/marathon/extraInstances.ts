import type { JsonObject } from "../../common/json";
import { instancesOf } from "./change";
import { isResident } from "./defaults";
import { upgradeLimitsOf } from "./upgrade";

/**
 * How many instances an app or pod may have temporarily beyond the declared ones, as in Marathon's own updates. That is
 * `maximumOverCapacity` of the instances, but at least one if all of them must stay healthy: otherwise an update could never start.
 * @param definition as the server returns it
 */
export function maxExtraInstances(definition: JsonObject): number {
    // Persistent volumes keep the tasks on their agents.
    if (isResident(definition)) return 0;
    const { minHealthy, extra } = upgradeLimitsOf(definition);
    const needsAll = minHealthy > 0 && minHealthy >= instancesOf(definition);
    return extra === 0 && needsAll ? 1 : extra;
}
