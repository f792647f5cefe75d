/** `taskUsers: separate`: a system user for the tasks of each framework. */
import { createHash } from "node:crypto";
import type { SiteConfig, SiteDeclaration } from "../schema";

/** `task-PRINCIPAL`. Where that would be no login name (32 lower-case characters), a digest keeps it unique. */
export function taskUserOf(principal: string): string {
    if (/^[a-z0-9_-]{1,27}$/.test(principal)) return `task-${principal}`;
    const name = principal.toLowerCase().replace(/[^a-z0-9_-]/g, "-");
    return `task-${name.slice(0, 20)}-${createHash("sha256").update(principal).digest("hex").slice(0, 6)}`;
}

/** Adds each candidate that is in use to every pool that does not declare it. */
export function withPoolUsers(site: SiteConfig, candidates: readonly string[], used: readonly string[]): SiteConfig {
    const created = candidates.filter((name) => used.includes(name));
    const pools = Object.entries(site.pools).map(([poolName, pool]) => {
        const missing = created.filter((name) => pool.users.every((user) => user.name !== name));
        const users = [...pool.users, ...missing.map((name) => ({ name }))];
        return [poolName, { ...pool, users }] as const;
    });
    return { ...site, pools: Object.fromEntries(pools) };
}

/**
 * Fills in the users that the stack file leaves out, and lets the pools create them.
 * @param declared as written, which tells a default from a `nobody` that is meant
 */
export function withTaskUsers(parsed: SiteConfig, declared: SiteDeclaration): SiteConfig {
    if (parsed.taskUsers !== "separate") return parsed;
    const frameworks = { ...parsed.frameworks };
    for (const [principal, framework] of Object.entries(frameworks))
        if (declared.frameworks?.[principal]?.users === undefined)
            frameworks[principal] = { ...framework, users: [taskUserOf(principal)] };
    const used = Object.values(frameworks).flatMap(({ users }) => users);
    return withPoolUsers({ ...parsed, frameworks }, Object.keys(frameworks).map(taskUserOf), used);
}
