/** The inputs with which an app, a job or a setting of the masters reaches its server: address, login, authorities and route. */
import { omitKeys, UNKNOWN } from "../../common/json";
import type { Properties } from "../wire";
import type { ServerName } from "./connections";
import { MASTERS_PROPERTIES } from "./mesosOperator";
import { listAddresses } from "./sameWork";

const listKeys = (server: ServerName): readonly string[] => (server === "masters" ? MASTERS_PROPERTIES : ["server"]);

export const pickAccess = (server: ServerName, inputs: Properties): Properties =>
    Object.fromEntries(Object.entries(inputs).filter(([key]) => listKeys(server).includes(key)));

/** The same resource with the access that `other` has. */
export const withAccess = (server: ServerName, inputs: Properties, other: Properties): Properties => ({
    ...omitKeys(inputs, ...listKeys(server)),
    ...pickAccess(server, other),
});

/** HTTPS has a port of its own, so a server that turns it on keeps only its host. */
function isSameAddress(one: string, other: string): boolean {
    if (!one.startsWith("http") || !URL.canParse(one) || !URL.canParse(other)) return one === other;
    const [a, b] = [new URL(one), new URL(other)];
    return a.protocol === b.protocol ? a.href === b.href : a.hostname === b.hostname;
}

/** Servers are replaced one at a time, so one address in common means the same group of servers. */
export function shareAddress(one: Properties, other: Properties): boolean {
    const addresses = listAddresses(other);
    return listAddresses(one).some((a) => addresses.some((b) => isSameAddress(a, b)));
}

/** A preview may not know an address or a password yet. */
export const isKnownAccess = (server: ServerName, inputs: Properties): boolean =>
    listAddresses(inputs).length > 0 && !JSON.stringify(pickAccess(server, inputs)).includes(UNKNOWN);
