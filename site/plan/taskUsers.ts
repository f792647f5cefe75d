/** `taskUsers: separate`: a system user for the tasks of each framework, and one each for builds, their store, and checks. */
import { createHash } from "node:crypto";
import type { SiteConfig, SiteDeclaration } from "../schema";
import type { BuildsConfig } from "./builds";
import { hasChecks } from "./pullChecks";

/** Runs the code of pull requests. */
export const checkUser = "mesos-check";
const ownUsers = { builds: "mesos-build", store: "mesos-store", checks: checkUser };

/** The system user of the build store. */
export const storeUserOf = ({ user, store }: BuildsConfig): string => store.user ?? user;

/** `task-PRINCIPAL`. Where that would be no login name (32 lower-case characters), a digest keeps it unique. */
export function taskUserOf(principal: string): string {
    if (/^[a-z0-9_-]{1,27}$/.test(principal)) return `task-${principal}`;
    const name = principal.toLowerCase().replace(/[^a-z0-9_-]/g, "-");
    return `task-${name.slice(0, 20)}-${createHash("sha256").update(principal).digest("hex").slice(0, 6)}`;
}

/**
 * Fills in the users that the stack file leaves out, lets the pools create them, and lets the schedulers start builds and store.
 * @param declared as written, which tells a default from a `nobody` that is meant
 */
export function withTaskUsers(parsed: SiteConfig, declared: SiteDeclaration): SiteConfig {
    if (parsed.taskUsers !== "separate") return parsed;
    const site = structuredClone(parsed);
    const { builds } = site.workloads;
    for (const [principal, framework] of Object.entries(site.frameworks))
        if (declared.frameworks?.[principal]?.users === undefined) framework.users = [taskUserOf(principal)];
    const used = Object.values(site.frameworks).flatMap(({ users }) => users);
    if (builds !== undefined) {
        if (declared.workloads?.builds?.user === undefined) builds.user = ownUsers.builds;
        builds.store.user ??= ownUsers.store;
        used.push(builds.user, builds.store.user);
        allowUser(site, "metronome", builds.user);
        allowUser(site, "marathon", builds.store.user);
        if (hasChecks(builds)) {
            used.push(checkUser);
            allowUser(site, "metronome", checkUser);
        }
    }
    const created = [...Object.keys(site.frameworks).map(taskUserOf), ...Object.values(ownUsers)].filter((name) =>
        used.includes(name),
    );
    for (const pool of Object.values(site.pools)) {
        const missing = created.filter((name) => pool.users.every((user) => user.name !== name));
        pool.users = [...pool.users, ...missing.map((name) => ({ name }))];
    }
    return site;
}

/** Adds it as the last user: the first is that of tasks which name none. */
function allowUser(site: SiteConfig, kind: "marathon" | "metronome", user: string): void {
    const framework = site.frameworks[site[kind]?.principal ?? ""];
    if (framework?.users.includes(user) === false) framework.users = [...framework.users, user];
}
