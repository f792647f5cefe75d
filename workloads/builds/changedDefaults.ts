/** A build store that was deployed as the user of the builds, or that does not wait for verdicts. */
import { asObject, asString, type JsonObject } from "../../common/json";
import { recordedDefinition, recordedId } from "../../site/deployed/state";
import type { ChangedDefault, Upgrade } from "../../site/upgrade/changedDefault";
import { findSharedUsers, hasSeparateUsers, SHARED_USERS } from "../../site/upgrade/taskUsers";
import { listNeeds } from "../../site/workloads/workload";
import { passwordSecret } from "./plan/agents";
import { resolveRelease } from "./plan/chains";
import { storeAppId } from "./plan/definitions";

const NEW_PASSWORD: ChangedDefault = {
    path: ["secrets", "generations", passwordSecret],
    keep: 1,
    safe: 2,
    harm: "leave the build store a password that every task of `nobody` could read",
};

export function findSharedStore(upgrade: Upgrade): ChangedDefault[] {
    const { site, declared, resources } = upgrade;
    const builds = declared.workloads?.builds;
    if (builds === undefined || builds.store.user !== undefined || site.taskUsers === "shared") return [];
    const store = resources.find((resource) => recordedId(resource) === storeAppId);
    const user = store && recordedDefinition(store)["user"];
    if (user !== (builds.user ?? "nobody") || hasSeparateUsers(upgrade)) return [];
    const harm = "restart the build store as mesos-store, which cannot read the private files of its present user";
    return [
        ...(findSharedUsers(upgrade).length > 0 ? [] : [{ ...SHARED_USERS, harm }]),
        ...(user === "nobody" ? [NEW_PASSWORD] : []),
    ];
}

/** By build. There are none if the store's settings are encrypted. */
function readDeployedChains({ resources }: Upgrade): JsonObject {
    const store = resources.find((resource) => recordedId(resource) === storeAppId);
    const settings = asString(asObject(store && recordedDefinition(store)["env"])["MESOS_BUILDS_STORE"]);
    try {
        return asObject(asObject(JSON.parse(settings))["chains"]);
    } catch {
        return {};
    }
}

export function findUnheededVerdicts(upgrade: Upgrade): ChangedDefault[] {
    const { site } = upgrade;
    const chains = readDeployedChains(upgrade);
    if (Object.keys(chains).length === 0) return [];
    const validations = listNeeds(site, "releases").flatMap(({ name, release, givesVerdicts }) => {
        const named = resolveRelease(site, release);
        if (named === undefined || !givesVerdicts) return [];
        const { validations: deployed, waitFor } = asObject(chains[named.build]);
        const isAwaited = Array.isArray(waitFor) && waitFor.includes(name);
        return { name, release: named.release, isAwaited, isDeployed: Object.hasOwn(asObject(deployed), name) };
    });
    return Object.keys(site.workloads.builds?.releases ?? {}).flatMap((release) => {
        const own = validations.filter((validation) => validation.release === release);
        if (!own.some(({ isDeployed, isAwaited }) => isDeployed && !isAwaited)) return [];
        return {
            path: ["workloads", "builds", "releases", release, "waitFor"],
            keep: own.filter(({ isAwaited }) => isAwaited).map(({ name }) => name),
            safe: own.map(({ name }) => name),
            risk: "a run that fails a validation can become `latest`",
        };
    });
}
