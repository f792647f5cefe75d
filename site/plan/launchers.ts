/** Scripts that start other projects' servers, and keep their secrets out of the journal. */
import { renderTemplate } from "../render/templates";
import { managedDirectory, managedFile } from "./files";
import { secretMark } from "./secrets";
import type { HostSpec, SitePlan } from "./types";

const launcherDir = "/usr/local/lib/pulumi-mesos";
const listName = "masked-secrets";

export const launcherPath = (name: string): string => `${launcherDir}/${name}-launch`;

/** Such a file only repeats the secrets of other files. */
export const isMaskList = (path: string): boolean => path.endsWith(`/${listName}`);

/**
 * The script at {@link launcherPath}, which runs its arguments, and the list of what it masks.
 * @param name of the service, and of its folder in /etc
 * @param user runs the service
 * @param secrets their names
 */
export function maskingLauncher(
    name: string,
    user: string,
    secrets: readonly string[],
): Pick<HostSpec, "files" | "directories"> {
    const list = `/etc/${name}/${listName}`;
    const lines = secrets.map(
        (secret) => `${secret}=${secretMark(secret)}\n${secret}.json=${secretMark(secret, ["json"])}\n`,
    );
    return {
        directories: { [launcherDir]: managedDirectory() },
        files: {
            [launcherPath(name)]: managedFile(renderTemplate("masked-launch", { name, list }), "0755"),
            [list]: managedFile(lines.join(""), "0600", user),
        },
    };
}

/**
 * Makes Mesos' launchers fit the ZooKeeper password in the stack's configuration. The usual script masks it up to the first `@`.
 * Sites whose password needs no other script keep it, since a new one restarts every agent.
 */
export function fitMesosLaunchers(plan: SitePlan, password = ""): SitePlan {
    if (!password.includes("@")) return plan;
    const replaceLauncher = (specs: readonly HostSpec[], program: string): HostSpec[] => {
        const script = managedFile(renderTemplate("mesos-launch", { program, hasAtSign: true }), "0755");
        return specs.map((spec) => ({ ...spec, files: { ...spec.files, [launcherPath(program)]: script } }));
    };
    return {
        ...plan,
        masters: { ...plan.masters, members: replaceLauncher(plan.masters.members, "mesos-master") },
        pools: plan.pools.map((pool) => ({ ...pool, agents: replaceLauncher(pool.agents, "mesos-agent") })),
    };
}
