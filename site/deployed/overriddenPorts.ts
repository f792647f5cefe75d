/** An override of other resources once reset an agent's ports. With different ones, the agent would lose its tasks and volumes. */
import { formatPath } from "../fieldPath";
import { overridesByHost } from "../plan/agents";
import type { PoolConfig } from "../schema";

export const DEFAULT_PORTS = "31000-32000";

export const portsPath = (pool: string, host: string): string =>
    formatPath(["pools", pool, "overrides", host, "resources", "ports"]);

interface OverriddenPorts {
    /** By host, the ports that it inherits today, where it once got the default ones. */
    readonly inherited: ReadonlyMap<string, readonly string[]>;
    readonly withOwnPorts: ReadonlySet<string>;
}

export function findOverriddenPorts(pool: PoolConfig): OverriddenPorts {
    const inherited = new Map<string, readonly string[]>();
    const withOwnPorts = new Set<string>();
    for (const [host, overrides] of overridesByHost(pool)) {
        const given = overrides.flatMap(({ resources }) => resources ?? []);
        const ports = given.reduce((earlier, resources) => resources.ports ?? earlier, pool.resources.ports);
        if (given.at(-1)?.ports !== undefined) withOwnPorts.add(host);
        else if (given.length > 0 && ports.join() !== DEFAULT_PORTS) inherited.set(host, ports);
    }
    return { inherited, withOwnPorts };
}
