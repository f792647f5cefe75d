/** The arithmetic of an update, after TaskReplaceActor.computeRestartStrategy in Marathon 1.11. */
import { asObject, type JsonObject } from "../../common/json";
import { instancesOf, isPod } from "./change";
import { isResident } from "./defaults";
import { demandOfApp, demandOfPod } from "./demand";
import type { App } from "./normalizeApp";
import { isAtLeast, type MarathonFacts, plainMarathon } from "./server";
import { parseApp } from "./parsed";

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

/** The same definition with another number of instances. */
export function withInstances(definition: App, instances: number): App {
    const { scaling } = definition;
    return scaling === undefined
        ? { ...definition, instances }
        : { ...definition, scaling: { ...asObject(scaling), instances } };
}

/** How many instances must stay healthy during an update, and how many may run beyond the declared ones. */
export function upgradeLimitsOf(definition: JsonObject): { minHealthy: number; extra: number } {
    const { scheduling, upgradeStrategy } = parseApp(definition);
    const { minimumHealthCapacity = 1, maximumOverCapacity = 1 } = scheduling?.upgrade ?? upgradeStrategy ?? {};
    const instances = instancesOf(definition);
    return {
        minHealthy: Math.ceil(instances * minimumHealthCapacity),
        extra: isResident(definition) ? 0 : Math.floor(instances * (1 + maximumOverCapacity)) - instances,
    };
}

/** Whether Mesos runs a health check of the app or pod. When an update begins, Marathon knows only these results. */
export function hasMesosCheck(definition: JsonObject): boolean {
    const { healthChecks = [], containers = [] } = parseApp(definition);
    return (
        healthChecks.some(({ protocol = "" }) => /^(MESOS_|COMMAND)/.test(protocol)) ||
        containers.some(({ healthCheck }) => healthCheck !== undefined)
    );
}

export const hasHealthCheck = (definition: JsonObject): boolean =>
    parseApp(definition).healthChecks?.[0] !== undefined || hasMesosCheck(definition);

/** Whether an update takes even healthy instances of this definition for unhealthy (Instance.consideredHealthy). */
export function isHealthIgnored(definition: JsonObject): boolean {
    const { healthChecks = [], check, readinessChecks = [] } = parseApp(definition);
    return !hasMesosCheck(definition) && (healthChecks.length > 0 || check !== undefined || readinessChecks.length > 0);
}

/** Whether more instances than declared may run: volumes, fixed ports and some constraints limit their number. */
export function canExceedCount(definition: App): boolean {
    const { constraints, hostPorts } = (isPod(definition) ? demandOfPod : demandOfApp)(definition);
    const isLimited = constraints.some(({ operator }) => operator === "UNIQUE" || operator === "MAX_PER");
    return !isResident(definition) && !isLimited && hostPorts.length === 0;
}

/**
 * Whether a scaling to this number would wait for ever. Marathon 1.11 takes the room in the groups of GROUP_BY from the definition that
 * the running instances were started with (checkGroupBy in Constraints.scala).
 */
export function outgrowsGroups(running: App, wanted: number, server: MarathonFacts = plainMarathon): boolean {
    const { instances, constraints } = (isPod(running) ? demandOfPod : demandOfApp)(running);
    const isFull = constraints.some(
        ({ operator, value }) => operator === "GROUP_BY" && wanted > Math.max(instances, Number(value)),
    );
    return instances > 0 && isFull && isAtLeast(server, 1, 11);
}
