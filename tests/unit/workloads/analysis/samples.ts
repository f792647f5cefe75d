import type { Offer } from "../../../../clients/scheduler";
import type { Lease } from "../../../../workloads/analysis/program/requests";
import { type Config, type ConfigText, readConfig } from "../../../../workloads/analysis/program/settings";
import type { Size } from "../../../../workloads/analysis/program/sizes";

export const sizeOf = (cpus: number): Size => ({ cpus, memMiB: 1000 * cpus, diskMiB: 10 * cpus });

const userOf = (name: string, weight: number): ConfigText["users"][string] => ({
    user: `analyst-${name}`,
    role: `analysis/${name}`,
    weight,
    limits: { cpus: 10 },
    maxWorkers: 8,
    tokenFile: `/etc/${name}`,
    software: {},
});

export const config: Config = readConfig(
    JSON.stringify({
        masters: ["master:5050"],
        zookeeper: "zk://zk:2181/analysis",
        user: "nobody",
        users: { alice: userOf("alice", 1), bob: userOf("bob", 2) },
        agents: { a: sizeOf(6), b: sizeOf(4), c: sizeOf(6) },
        clustersPerUser: 2,
        leaseSec: 60,
        shareSec: 5,
        retireSec: 30,
    } satisfies ConfigText),
);

export const leaseOf = (changes: Partial<Lease> = {}): Lease => ({
    cluster: "0123456789abcdef",
    scheduler: "tls://notebooks:31001",
    size: sizeOf(1),
    threads: 1,
    waiting: [],
    connected: [],
    sentMs: Date.now(),
    ...changes,
});

export function offerOf(user: string, hostname: string, cpus: number): Offer {
    const { memMiB: mem, diskMiB: disk } = sizeOf(cpus);
    return {
        id: { value: "offer" },
        framework_id: { value: "analysis" },
        agent_id: { value: `id-${hostname}` },
        hostname,
        allocation_info: { role: `analysis/${user}` },
        resources: [
            ...Object.entries({ cpus, mem, disk }).map(([name, value]) => ({
                name,
                type: "SCALAR" as const,
                scalar: { value },
            })),
            { name: "ports", type: "RANGES", ranges: { range: [{ begin: 31000, end: 31100 }] } },
        ],
    };
}
