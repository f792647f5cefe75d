/** Which hosts reboot next. */
import { compareNames } from "../../common/wording";
import type { HostConfigInputs } from "../../provider/host/config";
import type { Role } from "../../provider/rollout/order";
import { serviceKinds } from "../../site/serviceKinds";
import { type DeployedHost, poolOf } from "./hosts";

/** Whether others depend on the service, so that its hosts must take turns. */
export const isServer = ({ service: { kind } }: HostConfigInputs): boolean =>
    kind !== "mesosAgent" && kind !== "nodeExporter" && serviceKinds()[kind].servers !== "timer";

/** @returns the present role of each server of a host */
export type ReadRoles = (host: DeployedHost) => Promise<readonly Role[]>;

/** A host whose server is down loses nothing. A master that leads counts most: its election holds up all frameworks. */
function rankHost({ services }: DeployedHost, roles: readonly Role[]): number {
    if (roles.includes("down")) return -1;
    const weights = services.filter(isServer).map(({ service }) => (service.kind === "mesosMaster" ? 100 : 1));
    return roles.reduce((rank, role, index) => rank + (role === "leader" ? (weights[index] ?? 1) : 0), 0);
}

/**
 * Hosts with servers go first, one at a time and leaders last; then the agents of one pool after the other. Roles are read again for
 * each turn, because leaders change meanwhile.
 *
 * @returns none when no host remains
 */
export async function chooseNext(remaining: readonly DeployedHost[], readRoles: ReadRoles): Promise<DeployedHost[]> {
    const servers = remaining.filter(({ services }) => services.some(isServer));
    const ranks = await Promise.all(servers.map(async (host) => rankHost(host, await readRoles(host))));
    const server = servers[ranks.indexOf(Math.min(...ranks))];
    if (server !== undefined) return [server];
    const [first] = [...remaining].sort((a, b) => compareNames(poolOf(a) ?? "", poolOf(b) ?? ""));
    if (first === undefined) return [];
    const agent = first.services.find(({ service }) => service.kind === "mesosAgent");
    return remaining.filter((host) => poolOf(host) === poolOf(first)).slice(0, agent?.rollout.maxUnavailable ?? 1);
}
