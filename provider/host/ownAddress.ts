/** The IP address with which a host that has a DNS name takes part in Mesos and ZooKeeper. */
import { lookup } from "node:dns/promises";
import type { Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { asObject, asString } from "../../common/json";
import { runOnHost, toPython } from "./library";
import type { DataHost } from "./workData";

/**
 * @param known the last answer. @default - there was none
 * @throws {HostError} if the host cannot be asked, or has no such address
 */
export type FindOwnAddress = (host: DataHost, known?: string) => Promise<string>;

const STEP = "own address";

/** The host resolves the name, as its units do: this machine may see another address, or none behind a bastion. */
export const ownAddressFinder =
    (ssh: Ssh): FindOwnAddress =>
    async ({ host, connection }, known) => {
        const name = connection.address;
        if (known !== undefined) {
            // Saves a login to each host in each preview.
            const here = await lookup(name, 4).catch(() => undefined);
            if (here?.address === known) return known;
        }
        const code = `print(json.dumps(resolve_own_name(${toPython(name)})))`;
        const program = { step: STEP, modules: ["host_system"], code, timeoutSec: 60, isBrief: true } as const;
        const { address, isLocal } = asObject(await runOnHost(ssh, host, connection, program));
        if (isLocal === true) return asString(address);
        const fix = `add its address for ${name} to DNS or to its /etc/hosts, or use the IP address as \`address\``;
        throw new HostError(host, STEP, `the host does not resolve ${name} to an address of its own`, fix);
    };
