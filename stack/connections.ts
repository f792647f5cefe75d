/** Connections to virtual machines. Their host keys and external addresses are only in Pulumi's state. */
import type { Connection } from "../clients/ssh/connection";
import type { SitePlan } from "../site/plan/types";
import type { PulumiStack, StateResource } from "./pulumiStack";

interface ConnectedHost {
    readonly host: string;
    readonly connection: Connection;
}

/** Changes the connection of every host in a value, at any depth. */
function mapConnections<T>(value: T, change: (host: ConnectedHost) => Connection): T {
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map((item: unknown) => mapConnections(item, change)) as T;
    const copy = Object.fromEntries(
        Object.entries(value).map(([key, item]) => [key, mapConnections<unknown>(item, change)]),
    );
    if ("host" in value && "connection" in value) copy["connection"] = change(value as unknown as ConnectedHost);
    return copy as T;
}

/** The plan with the address and the host keys of its bastion, if that is a virtual machine. */
export async function connectBastion(plan: SitePlan, stack: Pick<PulumiStack, "exportState">): Promise<SitePlan> {
    if (plan.openstack?.instances.some(({ connection }) => connection.isBastion) !== true) return plan;
    return completeConnections(plan, (await stack.exportState())?.resources ?? []);
}

/** Gives every host in a value the address and the host keys that the state has for it. */
export function completeConnections<T>(value: T, resources: readonly StateResource[]): T {
    const machines = new Map<string, Connection>();
    for (const { type, inputs, outputs } of resources) {
        if (type !== "mesos:index:Machine") continue;
        const { host, connection } = inputs as unknown as ConnectedHost;
        const hostKeys = outputs?.["hostKeys"] as readonly string[] | undefined;
        machines.set(host, { ...connection, hostKeys: hostKeys ?? connection.hostKeys });
    }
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
