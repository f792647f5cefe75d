/** What systemd prepares before an agent starts. A running agent does not need it, so a change restarts none. */
import { listControllers } from "../../clients/mesos/cgroups";
import { renderTemplate } from "../render/templates";
import type { Distribution, PoolConfig } from "../schema";
import { managedFile } from "./files";
import { agentPaths } from "./paths";
import type { ManagedFile } from "./types";

/**
 * With the launcher `linux`, clusterd always runs its cgroup isolator, which expects the root cgroup to exist and enables controllers
 * only below it (`Cgroups2IsolatorProcess::prepare`). Its `main` creates that cgroup only for the flag `agent_subsystems`, which also
 * moves the agent out of its unit.
 */
export function rootCgroupDropIn(pool: PoolConfig, { flavour }: Distribution): Record<string, ManagedFile> {
    if (flavour !== "clusterd" || pool.launcher !== "linux" || !pool.containerizers.includes("mesos")) return {};
    const parts = ["/sys/fs/cgroup", ...pool.cgroupsRoot.split("/").filter((part) => part !== "")];
    const text = renderTemplate("root-cgroup.conf", {
        cgroups: parts.map((_, index) => parts.slice(0, index + 1).join("/")),
        controllers: listControllers("v2", pool.isolation)
            .map((name) => `+${name}`)
            .join(" "),
    });
    return { [`${agentPaths.unit}.d/root-cgroup.conf`]: managedFile(text) };
}

/** The agent's environment file, and with it the pool's `flags`, takes precedence over this. */
export const reconnectDropIn: Readonly<Record<string, ManagedFile>> = {
    [`${agentPaths.unit}.d/reconnect.conf`]: managedFile(
        [
            "# Written by pulumi-mesos: a restarted agent kills executors that reconnect late, and 2 s are too few under load.",
            "[Service]",
            "Environment=MESOS_EXECUTOR_REREGISTRATION_TIMEOUT=10secs\n",
        ].join("\n"),
    ),
};
