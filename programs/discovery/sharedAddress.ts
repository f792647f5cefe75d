/** This host's part in the address that keepalived moves between the load balancers. */
import { spawnSync } from "node:child_process";
import { BlockList } from "node:net";
import { networkInterfaces } from "node:os";

const TABLE = "ip pulumi_mesos_handover";

const listAddresses = (): { name: string; address: string; bits: number }[] =>
    Object.entries(networkInterfaces()).flatMap(([name, entries = []]) =>
        entries
            .filter(({ family }) => family === "IPv4")
            .map(({ address, cidr }) => ({ name, address, bits: Number(cidr?.split("/")[1] ?? 32) })),
    );

export const hasAddress = (shared: string): boolean => listAddresses().some(({ address }) => address === shared);

/** @throws {Error} when the address is in none of the host's networks */
export function findInterface(shared: string): string {
    const own = listAddresses();
    const found = own.find(({ address, bits }) => {
        const network = new BlockList();
        network.addSubnet(address, bits);
        return network.check(shared);
    });
    // An alias such as eth0:1 is not an interface.
    if (found !== undefined) return found.name.replace(/:.*/, "");
    const networks = own.map(({ address, bits }) => `${address}/${bits}`).join(", ");
    throw new Error(`loadBalancer.sharedAddress ${shared} is in none of this host's networks: ${networks}`);
}

/** Drops the first packet of new connections. The client's system repeats it, and so reaches the next owner of the address. */
export function holdNewConnections(shared: string): void {
    const commands = [
        `add table ${TABLE}`,
        `add chain ${TABLE} input { type filter hook input priority -10; }`,
        `add rule ${TABLE} input ip daddr ${shared} tcp flags & (syn | ack) == syn drop`,
    ];
    spawnSync("nft", [commands.join("; ")], { stdio: "inherit" });
}
