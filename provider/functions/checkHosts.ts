/** Tells a program whether the hosts that it adds are what it declares: machines of their own, with their addresses. Changes nothing. */
import { isIPv4 } from "node:net";
import pLimit from "p-limit";
import type { Connection } from "../../clients/ssh/connection";
import type { Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { asString } from "../../common/json";
import { isDnsName } from "../../site/plan/addresses";
import { runOnHost, toPython } from "../host/library";
import { bindsAddress, type HostAddresses } from "../host/system";
import { ADDRESS_FIX, describeLackedAddress } from "../host/systemChecks";
import type { PluginFunction } from "../resources/resource";

export interface CheckedHost {
    readonly host: string;
    readonly address: string;
    readonly connection: Connection;
    /** A host with a changed address is `new`. */
    readonly role: "new" | "staying" | "leaving";
    /** Of its services. */
    readonly kinds: readonly string[];
    /** Its setup scripts run later, and may add its address. @default false */
    readonly hasSetup?: boolean;
}

export interface CheckHostsResult {
    readonly faults?: readonly string[];
    readonly warnings?: readonly string[];
}

/** The answer of `identify_machine` in host_system.py. */
export interface MachineIdentity {
    /** Null if the kernel does not tell. */
    readonly id: string | null;
    /** It has had a service of some site. */
    readonly isSetUp: boolean;
    readonly addresses: HostAddresses;
}

type Identified = CheckedHost & MachineIdentity;

const MAX_CONNECTIONS = 32;

/** By cluster and leaving host. */
const otherConnections = new Map<string, readonly Connection[]>();

/** For a deletion: the connections of the hosts that stay, and are the same machine as this one. */
export const listOtherConnections = (leaving: {
    readonly cluster: string;
    readonly host: string;
}): readonly Connection[] => otherConnections.get(`${leaving.cluster} ${leaving.host}`) ?? [];

/** Leaves out the hosts that cannot be asked. Other checks report those, and a later run asks again. */
async function identify(ssh: Ssh, hosts: readonly CheckedHost[]): Promise<Identified[]> {
    const limit = pLimit(MAX_CONNECTIONS);
    const counts = { answered: 0, silent: 0 };
    const ask = async (one: CheckedHost): Promise<Identified[]> => {
        // Without a way to the site, a preview must not wait for each of its hosts.
        if (counts.answered === 0 && counts.silent >= MAX_CONNECTIONS) return [];
        const address = one.role === "new" && one.hasSetup !== true && isIPv4(one.address) ? one.address : null;
        const code = `print(json.dumps(identify_machine(${toPython(address)})))`;
        try {
            const program = { modules: ["host_system"], code, step: "identify", timeoutSec: 30 } as const;
            const identity = (await runOnHost(ssh, one.host, one.connection, program)) as MachineIdentity;
            counts.answered += 1;
            return [{ ...one, ...identity }];
        } catch (error) {
            if (!(error instanceof HostError)) throw error;
            counts.silent += 1;
            return [];
        }
    };
    return (await Promise.all(hosts.map((one) => limit(() => ask(one))))).flat();
}

/** A site may have thousands of hosts, so only those are asked that can be one of the changing machines. */
function listSuspects(staying: readonly CheckedHost[], changing: readonly Identified[]): CheckedHost[] {
    const addresses = new Set(changing.flatMap((one) => one.addresses.all));
    const isAnySetUp = changing.some(({ isSetUp }) => isSetUp);
    return staying.filter(({ address }) => (isDnsName(address) ? isAnySetUp : addresses.has(address)));
}

const nameHosts = (hosts: readonly CheckedHost[]): string =>
    new Intl.ListFormat("en").format(hosts.map(({ host, address }) => `${host} (${address})`));

/** @param names those of one machine */
function findSharedMachine(names: readonly CheckedHost[]): string[] {
    const declared = names.filter(({ role }) => role !== "leaving");
    const [added] = names.filter(({ role }) => role === "new");
    if (added === undefined) return [];
    if (declared.length > 1)
        return [
            `${nameHosts(declared)} are the same machine, so their services would overwrite each other\n  fix: declare it as one host, or correct \`address\` and \`ssh.address\``,
        ];
    const former = names.find((one) => one.role === "leaving" && one.kinds.some((kind) => added.kinds.includes(kind)));
    if (former === undefined) return [];
    return [
        `${nameHosts([former, added])} are the same machine, and a host cannot be renamed in one run\n  fix: remove ${former.host} and run up, which drains it; then add the machine as ${added.host}`,
    ];
}

/** Its argument `hosts` is JSON, because the SDK is slow with many values. */
export const checkHosts =
    (ssh: Ssh): PluginFunction =>
    async (args) => {
        const hosts = JSON.parse(asString(args["hosts"])) as CheckedHost[];
        const changing = await identify(
            ssh,
            hosts.filter(({ role }) => role !== "staying"),
        );
        const staying = await identify(
            ssh,
            listSuspects(
                hosts.filter(({ role }) => role === "staying"),
                changing,
            ),
        );
        const identified = [...staying, ...changing].filter(({ id }) => id !== null);
        const machines = [...groupBy(identified, ({ id }) => id).values()];
        for (const names of machines) {
            const connections = names.filter(({ role }) => role === "staying").map(({ connection }) => connection);
            for (const { host } of names.filter(({ role }) => role === "leaving"))
                otherConnections.set(`${asString(args["cluster"])} ${host}`, connections);
        }
        const result = { faults: machines.flatMap(findSharedMachine), warnings: [] as string[] };
        for (const { host, address, addresses, kinds } of changing.filter((one) => one.addresses.lacksOwn)) {
            const lack = `${host}: preflight: ${describeLackedAddress(address, addresses)}`;
            if (kinds.some(bindsAddress))
                result.faults.push(`${lack}, so its services cannot listen there\n  fix: ${ADDRESS_FIX}`);
            else result.warnings.push(`${lack}\n  fix: unless a router forwards that address to it, ${ADDRESS_FIX}`);
        }
        return result;
    };
