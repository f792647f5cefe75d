/** With `taskUsers: separate`, builds, their store and checks each have a system user of their own. */
import { taskUserOf, withPoolUsers } from "../../../site/plan/taskUsers";
import type { SiteConfig, SiteDeclaration } from "../../../site/schema";
import type { BuildsConfig } from "../schema";
import { FRAMEWORK_NAME, launchesBuilds, principalOf } from "./launcher";
import { hasChecks } from "./pullChecks";

/** Runs the code of pull requests. */
export const checkUser = "mesos-check";
const ownUsers = { builds: "mesos-build", store: "mesos-store", checks: checkUser };

/** The system user of the build store. */
export const storeUserOf = ({ user, store }: BuildsConfig): string => store.user ?? user;

/** The users of builds and store, except `nobody`, which has a warning of its own. */
export function reservedUsers({ workloads: { builds } }: SiteConfig): string[] {
    return builds === undefined ? [] : [builds.user, storeUserOf(builds)].filter((user) => user !== "nobody");
}

/** Adds it as the last user: the first is that of tasks which name none. */
export function allowUser(site: SiteConfig, principal: string | undefined, user: string): SiteConfig {
    const framework = site.frameworks[principal ?? ""];
    if (principal === undefined || framework?.users.includes(user) !== false) return site;
    return {
        ...site,
        frameworks: { ...site.frameworks, [principal]: { ...framework, users: [...framework.users, user] } },
    };
}

/** Declares the principal of a store that launches builds, unless the stack file does. */
function withPrincipal(site: SiteConfig, user = "nobody"): SiteConfig {
    const { builds } = site.workloads;
    if (builds === undefined || !launchesBuilds(site) || Object.hasOwn(site.frameworks, principalOf(builds)))
        return site;
    const rights = { roles: [FRAMEWORK_NAME], users: [user], reserve: false, viewTasks: false };
    return { ...site, frameworks: { ...site.frameworks, [principalOf(builds)]: rights } };
}

/**
 * Fills in the users that the stack file leaves out, lets the pools create them, and lets the store start builds and Marathon the store.
 * @param declared as written, which tells a default from a `nobody` that is meant
 */
export function withBuildUsers(parsed: SiteConfig, declared: SiteDeclaration): SiteConfig {
    if (parsed.taskUsers !== "separate") return withPrincipal(parsed, parsed.workloads.builds?.user);
    const user = declared.workloads?.builds?.user ?? ownUsers.builds;
    let site = withPrincipal(parsed, user);
    const { builds } = site.workloads;
    const used = Object.values(site.frameworks).flatMap(({ users }) => users);
    if (builds !== undefined) {
        const store = { ...builds.store, user: builds.store.user ?? ownUsers.store };
        site = { ...site, workloads: { ...site.workloads, builds: { ...builds, user, store } } };
        used.push(user, store.user);
        site = allowUser(site, principalOf(builds), user);
        site = allowUser(site, site.marathon?.principal, store.user);
        if (hasChecks(builds)) {
            used.push(checkUser);
            site = allowUser(site, principalOf(builds), checkUser);
        }
    }
    return withPoolUsers(site, [...Object.keys(site.frameworks).map(taskUserOf), ...Object.values(ownUsers)], used);
}
