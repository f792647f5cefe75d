/** Asks hosts whether the disks of their data are mounted. */
import type { Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { runOnHost, toPython } from "../../provider/host/library";
import { agentShapes, workDirOf } from "../../site/plan/agents";
import { listAgents } from "../../site/plan/services";
import type { HostSpec } from "../../site/plan/types";
import type { SiteServers } from "../observe/servers";
import type { Instance } from "./reasons/instances";

/** @returns the bare mount points at or above the folders; undefined if the host cannot be asked */
export async function readMissingMounts(
    ssh: Ssh,
    { host, connection }: Pick<HostSpec, "host" | "connection">,
    folders: readonly string[],
): Promise<string[] | undefined> {
    if (folders.length === 0) return [];
    const code = `print(json.dumps(find_missing_mounts(${toPython(folders)})))`;
    try {
        return (await runOnHost(ssh, host, connection, { code, step: "mounts", timeoutSec: 30 })) as string[];
    } catch (error) {
        if (error instanceof HostError) return undefined;
        throw error;
    }
}

/** Completes the instances that have persistent volumes and do not run. */
export function addMissingMounts({ access }: SiteServers, instances: readonly Instance[]): Promise<Instance[]> {
    const askHost = async (hostname: string): Promise<string[] | undefined> => {
        const agent = listAgents(access.plan).find((one) => one.hostname === hostname);
        const pool = agent && access.site.pools[agent.pool];
        if (agent === undefined || pool === undefined) return undefined;
        const disks = agentShapes(pool).flatMap(({ resources }) => resources.disks ?? []);
        const folders = new Set([pool.dataDir, workDirOf(pool), ...disks.map(({ path }) => path)]);
        return readMissingMounts(access.ssh, agent, [...folders]);
    };
    const answers = new Map<string, ReturnType<typeof askHost>>();
    return Promise.all(
        instances.map(async (instance) => {
            const { state, host, volumeAgentId } = instance;
            if (state === "running" || volumeAgentId === undefined) return instance;
            if (!answers.has(host)) answers.set(host, askHost(host));
            return { ...instance, missingMounts: await answers.get(host) };
        }),
    );
}
