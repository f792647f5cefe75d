/** Connections to virtual machines. Their host keys and external addresses are only in Pulumi's state. */
import type { Connection } from "../clients/ssh/connection";
import type { SitePlan } from "../site/plan/types";
import type { StateResource } from "./pulumiStack";

interface ConnectedHost {
    readonly host: string;
    readonly connection: Connection;
}

/** Changes the connection of every host in a value, at any depth. */
function mapConnections<T>(value: T, change: (host: ConnectedHost) => Connection): T {
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map((item: unknown) => mapConnections(item, change)) as T;
    // Files are rendered when they are first read, which most verbs never do.
    const mapItem = (key: string, item: unknown): unknown => (key === "files" ? item : mapConnections(item, change));
    const copy = Object.fromEntries(Object.entries(value).map(([key, item]) => [key, mapItem(key, item)]));
    if ("host" in value && "connection" in value) copy["connection"] = change(value as unknown as ConnectedHost);
    return copy as T;
}

/** The connections to the state's machines, with their host keys, by host name. */
function readMachines(resources: readonly StateResource[]): Map<string, Connection> {
    const machines = new Map<string, Connection>();
    for (const { type, inputs, outputs } of resources) {
        if (type !== "mesos:index:Machine") continue;
        const { host, connection } = inputs as unknown as ConnectedHost;
        const hostKeys = outputs?.["hostKeys"] as readonly string[] | undefined;
        machines.set(host, { ...connection, hostKeys: hostKeys ?? connection.hostKeys });
    }
    return machines;
}

/** The plan with the host keys of its virtual machines. It gets their external addresses only if one of them is the bastion. */
export function connectMachines(plan: SitePlan, resources: readonly StateResource[]): SitePlan {
    const instances = plan.openstack?.instances ?? [];
    if (instances.length === 0) return plan;
    if (instances.some(({ connection }) => connection.isBastion)) return completeConnections(plan, resources);
    const machines = readMachines(resources);
    return mapConnections(plan, ({ host, connection }) => ({
        ...connection,
        hostKeys: machines.get(host)?.hostKeys ?? connection.hostKeys,
    }));
}

/** Gives every host in a value the address and the host keys that the state has for it. */
export function completeConnections<T>(value: T, resources: readonly StateResource[]): T {
    const machines = readMachines(resources);
    if (machines.size === 0) return value;
    const complete = (host: string, planned: Connection): Connection => {
        const known = machines.get(host) ?? planned;
        const { jump } = planned;
        return {
            ...planned,
            address: known.address,
            hostKeys: known.hostKeys ?? planned.hostKeys,
            // A machine with an external address is reached directly, even if the others have a bastion.
            jump: jump && known.jump && { ...complete(jump.host, jump), host: jump.host },
        };
    };
    return mapConnections(value, ({ host, connection }) => complete(host, connection));
}
