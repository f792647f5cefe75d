/** Records the keys of new hosts, after somebody has compared their fingerprints. */
import { homedir } from "node:os";
import { join } from "node:path";
import type { Connection } from "../../clients/ssh/connection";
import { addKnownHost, fingerprintOf, isKnownHost } from "../../clients/ssh/knownHosts";
import { openSsh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";

const FILE = join(homedir(), ".ssh", "known_hosts");

export interface NewHost {
    readonly address: string;
    /** `TYPE BASE64`; empty when the host did not answer. */
    readonly keys: readonly string[];
    readonly error?: string;
}

/** Asks the hosts that `~/.ssh/known_hosts` lacks for their keys. */
export async function findNewHosts(addresses: readonly string[]): Promise<readonly NewHost[]> {
    const unknown = addresses.filter((address) => !isKnownHost(FILE, address));
    return Promise.all(
        unknown.map(async (address) => {
            const connection: Connection = { address, user: "root" };
            try {
                return { address, keys: await openSsh.fetchHostKeys(address, connection) };
            } catch (error) {
                return { address, keys: [], error: firstLine(error) };
            }
        }),
    );
}

export const describeNewHost = ({ address, keys, error }: NewHost): string =>
    `  ${address}  ${error ?? keys.map(fingerprintOf).join(", ")}`;

export function recordHosts(hosts: readonly NewHost[]): void {
    for (const { address, keys } of hosts) if (keys.length > 0) addKnownHost(FILE, address, 22, keys);
}
