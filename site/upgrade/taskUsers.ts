/** A site whose tasks were deployed as `nobody`. */
import type { RecordedResource } from "../../clients/pulumiState";
import { listDeployedServices, readDeployedFiles } from "../deployed/resources";
import { masterPaths } from "../plan/paths";
import { taskUserOf } from "../plan/taskUsers";
import type { ChangedDefault, Upgrade } from "./changedDefault";

export const SHARED_USERS = {
    path: ["taskUsers"],
    keep: "shared",
    safe: "separate",
    risk: "tasks can read each other's files",
} as const;

/** Whether the principal's scheduler has registered as `nobody`, or the masters allow it no other user. */
function runsAsNobody(resources: readonly RecordedResource[], principal: string): boolean {
    const rule = JSON.stringify({ principals: { values: [principal] }, users: { values: ["nobody"] } }).slice(0, -3);
    const readTaskRules = (acls: string): string => /"run_tasks": \[.*?\n {2}\]/s.exec(acls)?.[0] ?? "";
    return (
        listDeployedServices(resources).some(
            ({ service }) => "principal" in service && service.principal === principal && service.user === "nobody",
        ) || readDeployedFiles(resources, masterPaths.acls).some((acls) => readTaskRules(acls).includes(rule))
    );
}

/** The frameworks that would get another first user. */
function listMovingFrameworks({ site, declared, resources }: Upgrade): string[] {
    if (site.taskUsers === "shared") return [];
    return Object.keys(declared.frameworks ?? {}).filter(
        (principal) => declared.frameworks?.[principal]?.users === undefined && runsAsNobody(resources, principal),
    );
}

/** Whether agents have a user that only `taskUsers: separate` creates. */
export function hasSeparateUsers({ site, declared, resources }: Upgrade): boolean {
    const listNames = (pools: readonly { readonly users?: readonly { readonly name?: string }[] }[]): string[] =>
        pools.flatMap(({ users = [] }) => users.flatMap(({ name }) => name ?? []));
    const named = listNames(Object.values(declared.pools ?? {}));
    const deployed = listNames(listDeployedServices(resources, "mesosAgent"));
    return listNames(Object.values(site.pools)).some((name) => !named.includes(name) && deployed.includes(name));
}

/**
 * Mesos keeps the user with which a framework has first registered (`preserveImmutableFields` in src/master/validation.cpp), and
 * gives it to each task that names none. So that user must stay allowed.
 */
export function findSharedUsers(upgrade: Upgrade): ChangedDefault[] {
    const principals = listMovingFrameworks(upgrade);
    const ofFrameworks = principals.map((principal): ChangedDefault => ({
        path: ["frameworks", principal, "users"],
        keep: ["nobody"],
        safe: ["nobody", taskUserOf(principal)],
        harm: `stop new tasks of ${principal}, because Mesos does not let a framework change its first user; only tasks that name ${taskUserOf(principal)} as their \`user\` can move to it`,
    }));
    if (principals.length === 0 || hasSeparateUsers(upgrade)) return ofFrameworks;
    return [{ ...SHARED_USERS, harm: `change the users of ${principals.join(", ")}` }, ...ofFrameworks];
}
