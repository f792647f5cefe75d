/** Scripts that start other projects' servers, and keep their secrets out of the journal. */
import { renderTemplate } from "../render/templates";
import { managedDirectory, managedFile } from "./files";
import { agentPaths, masterPaths } from "./paths";
import { secretMark } from "./secrets";
import type { HostSpec, ManagedFile, SitePlan } from "./types";

const launcherDir = "/usr/local/lib/pulumi-mesos";
const listName = "masked-secrets";

export const launcherPath = (name: string): string => `${launcherDir}/${name}-launch`;

const encodedFiles: readonly string[] = [masterPaths.secretFlags, agentPaths.secretFlags, agentPaths.registries];

/** Whether another file of the service has the same secrets, in a form that is easier to read back. */
export const repeatsSecrets = (path: string): boolean => path.endsWith(`/${listName}`) || encodedFiles.includes(path);

/**
 * The script that replaces the host's DNS name by its IP address, and then runs its arguments.
 * @param name of the service
 * @param variables of the environment that hold the name
 */
export const addressLauncher = (name: string, variables: readonly string[]): Record<string, ManagedFile> => ({
    [launcherPath(`${name}-address`)]: managedFile(renderTemplate("address-launch", { name, variables }), "0755"),
});

/**
 * The script at {@link launcherPath}, which runs its arguments, and the list of what it masks.
 * @param name of the service, and of its folder in /etc
 * @param user runs the service
 * @param secrets their names
 * @param hidesDefinitions of apps, pods and jobs, whose secrets the host does not know
 */
export function maskingLauncher(
    name: string,
    user: string,
    secrets: readonly string[],
    hidesDefinitions = false,
): Pick<HostSpec, "files" | "directories"> {
    const list = `/etc/${name}/${listName}`;
    const lines = secrets.map(
        (secret) => `${secret}=${secretMark(secret)}\n${secret}.json=${secretMark(secret, ["json"])}\n`,
    );
    return {
        directories: { [launcherDir]: managedDirectory() },
        files: {
            [launcherPath(name)]: managedFile(
                renderTemplate("masked-launch", { name, list, hidesDefinitions }),
                "0755",
            ),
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
