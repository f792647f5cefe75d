/** A build store that was deployed as the user of the builds, or that does not wait for verdicts. */
import * as z from "zod";
import { recordedDefinition, recordedId } from "../../site/deployed/state";
import type { ChangedDefault, Upgrade } from "../../site/upgrade/changedDefault";
import { findSharedUsers, hasSeparateUsers, SHARED_USERS } from "../../site/upgrade/taskUsers";
import { listNeeds } from "../../site/workloads/workload";
import { passwordSecret } from "./plan/agents";
import { resolveRelease } from "./plan/chains";
import { storeAppId } from "./plan/definitions";
import { chainSchema, type ChainConfig } from "./program/settings";

const NEW_PASSWORD: ChangedDefault = {
    path: ["secrets", "generations", passwordSecret],
    keep: 1,
    safe: 2,
    harm: "leave the build store with a password that every task of the user `nobody` could read",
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

const storeAppSchema = z.object({ env: z.object({ MESOS_BUILDS_STORE: z.string().startsWith("{") }) });
const chainsSchema = z.object({ chains: z.record(z.string(), chainSchema) });

/** By build. There are none if the store's settings are encrypted. */
function readDeployedChains({ resources }: Upgrade): Record<string, ChainConfig> {
    const store = resources.find((resource) => recordedId(resource) === storeAppId);
    const settings = storeAppSchema.safeParse(store && recordedDefinition(store)).data?.env.MESOS_BUILDS_STORE;
    return chainsSchema.safeParse(JSON.parse(settings ?? "{}")).data?.chains ?? {};
}

export function findUnheededVerdicts(upgrade: Upgrade): ChangedDefault[] {
    const { site } = upgrade;
    const chains = readDeployedChains(upgrade);
    if (Object.keys(chains).length === 0) return [];
    const validations = listNeeds(site, "releases").flatMap(({ name, release, givesVerdicts }) => {
        const named = resolveRelease(site, release);
        if (named === undefined || !givesVerdicts) return [];
        const { validations: deployed = {}, waitFor } = chains[named.build] ?? {};
        const isAwaited = waitFor?.includes(name) === true;
        return { name, release: named.release, isAwaited, isDeployed: Object.hasOwn(deployed, name) };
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
