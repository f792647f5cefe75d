/** What the containerizers of a pool need on its hosts, and how a rollout tests them. */
import { TASK_USER_PARAMETER } from "../../definitions/mesos/dockerUser";
import { quoteForShell } from "../../common/formats/shell";
import { renderTemplate } from "../render/templates";
import type { Distribution, PoolConfig, SiteConfig } from "../schema";
import { dockerAccess } from "./dockerAccess";
import { managedFile } from "./files";
import type { TestTasks } from "./hostSpec";
import { agentPaths } from "./paths";
import type { ManagedFile, ManagedPackage } from "./types";

/** Whether the Mesos containerizer pulls Docker images. */
export const pullsImages = ({ containerizers, imageProviders }: PoolConfig): boolean =>
    containerizers.includes("mesos") && imageProviders.includes("docker");

export const usesDocker = ({ containerizers }: PoolConfig): boolean => containerizers.includes("docker");

/** With `docker_mesos_image`, executors run in that image, which lacks the wrapper. */
export const wrapsDocker = (pool: PoolConfig): boolean =>
    usesDocker(pool) && pool.flags["docker_mesos_image"] === undefined;

/** Whether every agent that may get a Docker task understands {@link TASK_USER_PARAMETER}. */
export const canSetDockerUser = ({ masters, pools }: SiteConfig): boolean =>
    masters.existing === undefined && Object.values(pools).filter(usesDocker).every(wrapsDocker);

export function dockerWrapper(pool: PoolConfig): Record<string, ManagedFile> {
    if (!wrapsDocker(pool)) return {};
    const values = { program: quoteForShell(dockerAccess(pool.flags).program), taskUser: TASK_USER_PARAMETER.value };
    return { [agentPaths.dockerClient]: managedFile(renderTemplate("docker-client", values), "0755") };
}

/**
 * The pool's packages, and the programs that Mesos runs but does not depend on: curl for HTTP checks and images, tar and gzip for
 * their layers. Hosts that get Mesos without a package manager may have none; the preflight warns there.
 */
export function listPackages(pool: PoolConfig, { kind }: Distribution): ManagedPackage[] {
    const names = pool.packages;
    const needed = pullsImages(pool) || usesDocker(pool) ? ["curl", "tar", "gzip"] : ["curl"];
    const tools = kind === "installed" || kind === "tarball" ? [] : needed.filter((name) => !names.includes(name));
    return [...names.map((name) => ({ name })), ...tools.map((name) => ({ name, isTool: true }))];
}

/**
 * clusterd's Docker executor crashes unless both directories of CNI are set (src/launcher/docker_executor.cpp). Empty ones suffice.
 * @returns those that the pool's `flags` lack, by flag
 */
export function cniDirectories(pool: PoolConfig, flavour: Distribution["flavour"]): Record<string, string> {
    if (flavour !== "clusterd" || !usesDocker(pool)) return {};
    const defaults = { network_cni_config_dir: agentPaths.cniConfig, network_cni_plugins_dir: agentPaths.cniPlugins };
    return Object.fromEntries(Object.entries(defaults).filter(([flag]) => pool.flags[flag] === undefined));
}

/**
 * Test tasks run with the rights of one of the site's frameworks, so nobody needs more rights for them.
 * @returns undefined if they are turned off, or if no framework can use the pool with a user who is known to exist there
 */
export function planTestTasks({ frameworks }: SiteConfig, pool: PoolConfig): TestTasks | undefined {
    if (!pool.testTasks) return undefined;
    const { defaultRole } = pool;
    const knownUsers = ["nobody", ...pool.users.map(({ name }) => name), "root"];
    for (const [principal, framework] of Object.entries(frameworks).sort(([a], [b]) => (a < b ? -1 : 1))) {
        const roles = framework.roles.filter((role) => defaultRole === "*" || `${role}/`.startsWith(`${defaultRole}/`));
        const user = knownUsers.find((name) => framework.users.includes(name));
        if (roles.length > 0 && user !== undefined) return { principal, roles: [...new Set(roles)], user };
    }
    return undefined;
}
