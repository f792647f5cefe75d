/** A build store that was deployed as the user of the builds. */
import { recordedDefinition, recordedId } from "../../site/deployed/state";
import type { ChangedDefault, Upgrade } from "../../site/upgrade/changedDefault";
import { findSharedUsers, hasSeparateUsers, SHARED_USERS } from "../../site/upgrade/taskUsers";
import { passwordSecret } from "./plan/agents";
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
