/** Where clients reach the ports of a task. It depends on the network of its app. */
import type { MarathonTask } from "../../clients/marathon/answers";
import { portMappingsOf } from "../../definitions/balancer/ports";
import type { JsonObject } from "../../common/json";
import { parseApp } from "../../definitions/marathon/parsed";

/** A task's addresses and ports. A balancer saves them to a file, so fields keep their names. */
export interface Endpoints {
    /** The task's own address, or that of its agent. From Marathon, it may also be the name of the agent. */
    readonly address: string;
    /** By index of the app's ports; 0 for a port that cannot be reached. */
    readonly ports: readonly number[];
    /** Addresses of the ports, if the agent forwards some of them to a container with an address of its own. */
    readonly portAddresses?: readonly string[];
}

/** The address at which a port is reached. */
export const addressOfPort = ({ address, portAddresses }: Endpoints, index: number): string =>
    portAddresses?.[index] ?? address;

type Mode = "host" | "bridge" | "container";

/** Marathon before 1.5 has `container.docker.network` and `ipAddress` instead of `networks`. */
function networkMode(app: JsonObject): Mode {
    const { networks, ipAddress, container } = parseApp(app);
    const [mode, network] = [networks?.[0]?.mode, container?.docker?.network];
    if (mode === "container/bridge" || network === "BRIDGE") return "bridge";
    const hasOwnAddress = network === "USER" || ipAddress !== undefined;
    return mode === "container" || (mode === undefined && hasOwnAddress) ? "container" : "host";
}

const isAddress = (text: string): boolean => /^[A-Za-z0-9.-]+$/.test(text);

/**
 * The endpoints of a task, as Marathon itself computes them (`NetworkInfo.scala` of Marathon 1.11): a port that the agent forwards is
 * reached at the agent, any other port of a container network at the container.
 * @param agents addresses of agents by name
 * @returns undefined if the task has no valid address
 */
export function readEndpoints(
    app: JsonObject,
    { host = "", ipAddresses, ports: hostPorts }: MarathonTask,
    agents: Readonly<Record<string, string>>,
): Endpoints | undefined {
    const agent = agents[host] ?? host;
    const ownAddress = ipAddresses.find(({ protocol }) => protocol !== "IPv6")?.ipAddress ?? "";
    const mode = networkMode(app);
    // In a bridge, the own address is valid only on the agent itself.
    const address = mode === "bridge" ? agent : ownAddress || agent;
    if (!isAddress(address)) return undefined;
    if (mode !== "container") return { address, ports: hostPorts };
    // Marathon reports host ports only for mappings that have one.
    const remaining = [...hostPorts];
    const targets = portMappingsOf(app).map(({ hostPort, containerPort = 0 }) => {
        if (hostPort !== undefined) return { address: agent, port: remaining.shift() ?? 0 };
        return { address, port: ownAddress === "" ? 0 : containerPort };
    });
    const ports = targets.map((target) => (isAddress(target.address) ? target.port : 0));
    return targets.some((target) => target.address !== address)
        ? { address, ports, portAddresses: targets.map((target) => target.address) }
        : { address, ports };
}
