/** DNS names of apps and of the leading master, in the scheme of Mesos-DNS. */
import { isIPv4 } from "node:net";
import type { DiscoveryReport } from "../../clients/discoveryReport";
import { appLabel, shortenLabel } from "../../definitions/marathon/dnsLabels";
import { addressOfPort } from "./endpoints";
import type { Service } from "./services";

export interface NameSettings {
    /** E.g. "mesos": apps are NAME.marathon.mesos. */
    readonly domain: string;
    /** The second part of the names, e.g. "marathon". */
    readonly framework: string;
    readonly ttlSec: number;
}

/** A port of a task, for an SRV record. */
export interface ServiceTarget {
    /** Name with the address of the task. */
    readonly target: string;
    readonly port: number;
}

/** All names, in lower case and without the final dot. */
export interface Names {
    readonly addresses: ReadonlyMap<string, readonly string[]>;
    readonly services: ReadonlyMap<string, readonly ServiceTarget[]>;
    /** Names without records of their own, above others: they exist, but are empty. */
    readonly parents: ReadonlySet<string>;
    /** Whether a name without a record may exist all the same. @default - none may */
    readonly isUncertain?: (name: string) => boolean;
    /** @default - the server has none */
    readonly report?: DiscoveryReport;
}

const PROTOCOLS = ["tcp", "udp"];

/** What precedes a service's name in the SRV records of a port. `_port1` always means the index. */
function listPortPrefixes(index: number, name = ""): string[] {
    const prefixes = ["", `_port${index}.`];
    return name === "" || /^port\d+$/.test(name) ? prefixes : [...prefixes, `_${name}.`];
}

/** @param leader `address:port` of the leading master, if there is one */
export function buildNames(
    services: readonly Service[],
    leader: string | undefined,
    { domain, framework }: NameSettings,
): Names {
    const addresses = new Map<string, Set<string>>();
    const targets = new Map<string, ServiceTarget[]>();
    const addAddress = (name: string, address: string): void =>
        void addresses.set(name, (addresses.get(name) ?? new Set()).add(address));
    const addTarget = (name: string, target: ServiceTarget): void => {
        const list = targets.get(name) ?? [];
        list.push(target);
        targets.set(name, list);
    };
    for (const { app, tasks, portNames } of services) {
        const label = appLabel(app);
        const appNames = [...new Set([label, app.split("/").filter(Boolean).reverse().join(".")])];
        const serviceNames = appNames.flatMap((name) =>
            PROTOCOLS.map((protocol) => `_${name}._${protocol}.${framework}.${domain}`),
        );
        for (const task of tasks) {
            const { id, address, ports } = task;
            if (!isIPv4(address)) continue;
            for (const name of appNames) addAddress(`${name}.${framework}.${domain}`, address);
            const addTaskName = (source: string, taskAddress: string): string => {
                const name = `${shortenLabel(label, source)}.${framework}.${domain}`;
                addAddress(name, taskAddress);
                return name;
            };
            const taskName = addTaskName(id, address);
            for (const [index, port] of ports.entries()) {
                const portAddress = addressOfPort(task, index);
                if (port === 0 || !isIPv4(portAddress)) continue;
                const target = portAddress === address ? taskName : addTaskName(`${id} ${portAddress}`, portAddress);
                for (const prefix of listPortPrefixes(index, portNames?.[index]))
                    for (const service of serviceNames) addTarget(`${prefix}${service}`, { target, port });
            }
        }
    }
    const [leaderAddress = "", leaderPort] = leader?.split(":") ?? [];
    if (isIPv4(leaderAddress)) {
        const target = `leader.${domain}`;
        addAddress(target, leaderAddress);
        for (const protocol of PROTOCOLS)
            addTarget(`_leader._${protocol}.${domain}`, { target, port: Number(leaderPort) });
    }
    return {
        addresses: new Map([...addresses].map(([name, values]) => [name, [...values].sort()])),
        services: targets,
        parents: new Set([domain, ...[...addresses.keys(), ...targets.keys()].flatMap(listParents)]),
    };
}

function listParents(name: string): string[] {
    const labels = name.split(".");
    return labels.slice(1).map((_, index) => labels.slice(index + 1).join("."));
}
