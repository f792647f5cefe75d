/** Servers that the state has and the plan does not. If one is down, it keeps its password for ZooKeeper, and could rejoin with it. */
import type { RecordedResource } from "../../clients/pulumiState";
import { masterPaths } from "../plan/paths";
import { listServices } from "../plan/services";
import type { HostSpec, SitePlan } from "../plan/types";
import { hasLeader } from "../serviceKinds";
import { SERVICES } from "./resources";

export type LeavingServer = Pick<HostSpec, "host" | "connection" | "offline">;

/** The name of the secret with which a master or a scheduler writes to ZooKeeper; undefined for other services. */
export function findStateSecret({ service, files }: HostSpec): string | undefined {
    if (service.kind === "mesosMaster") return files[masterPaths.zk]?.secrets[0];
    const secrets = "zookeeper" in service ? Object.values(files).flatMap((file) => file.secrets) : [];
    return secrets.find((name) => name.endsWith("-zookeeper"));
}

/** @returns by the name of their secret. Virtual machines are left out: they are deleted. */
export function findLeavingServers(
    plan: SitePlan,
    resources: readonly RecordedResource[],
): Map<string, LeavingServer[]> {
    const planned = listServices(plan);
    const leaving = new Map<string, LeavingServer[]>();
    for (const { host, connection, offline, rollout, service, machine } of SERVICES.list(resources)) {
        if (machine !== undefined || !hasLeader(service.kind)) continue;
        const tier = planned.filter((spec) => spec.rollout.tier === rollout.tier);
        const secret = tier[0] && findStateSecret(tier[0]);
        if (secret === undefined || tier.some((spec) => spec.host === host)) continue;
        // One whose address is a secret cannot be asked, so it counts as down.
        const server: LeavingServer = connection
            ? { host, connection, offline }
            : { host, connection: { address: host }, offline: true };
        leaving.set(secret, [...(leaving.get(secret) ?? []), server]);
    }
    return leaving;
}
