/** IPv4 addresses as numbers, and networks of them. */
import { isIPv4 } from "node:net";
import { mergeRanges } from "../../common/ranges";
import { hasPlaceholder } from "../unknownValues";

/** Whether a host's `address` is a DNS name. */
export const isDnsName = (address: string): boolean => /^[\w.-]+$/.test(address) && /[a-z]/i.test(address);

/** 10.0.0.1 → 167772161; undefined if the text is not an IPv4 address. */
export function addressToNumber(address: string): number | undefined {
    return isIPv4(address) ? address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0) : undefined;
}

/** 167772161 → 10.0.0.1 */
export function numberToAddress(number: number): string {
    return [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join(".");
}

export interface Network {
    readonly first: number;
    readonly last: number;
}

/** @returns undefined if the text is not a network, or if its address has bits below the prefix */
export function parseCidr(text: string): Network | undefined {
    const [address = "", bits] = text.split("/");
    const first = addressToNumber(address);
    const prefix = Number(bits);
    if (first === undefined || !(prefix >= 0 && prefix <= 32)) return undefined;
    const size = 2 ** (32 - prefix);
    return first % size === 0 ? { first, last: first + size - 1 } : undefined;
}

/** Whether a host in the network can have the address: the network's and the broadcast address are reserved. */
export function isHostIn({ first, last }: Network, address: string): boolean {
    const number = addressToNumber(address);
    if (number === undefined) return false;
    return last - first < 2 ? number >= first && number <= last : number > first && number < last;
}

/** The fewest networks that contain the same addresses. Texts that are not networks are ignored. */
export function mergeNetworks(cidrs: readonly string[]): string[] {
    const ranges = cidrs.flatMap((cidr) => parseCidr(cidr) ?? []).map(({ first, last }) => [first, last] as const);
    const networks: string[] = [];
    for (const [start, last] of mergeRanges(ranges))
        for (let first = start; first <= last;) {
            let size = 1;
            while (first % (size * 2) === 0 && first + size * 2 - 1 <= last) size *= 2;
            networks.push(`${numberToAddress(first)}/${32 - Math.log2(size)}`);
            first += size;
        }
    return networks;
}

/** The fewest networks that contain these addresses and no others. Texts that are not IPv4 addresses are ignored. */
export const coveringNetworks = (addresses: readonly string[]): string[] =>
    mergeNetworks(addresses.map((address) => `${address}/32`));

/** Whether a network lies within one of the others. */
export function isWithin(cidr: string, others: readonly string[]): boolean {
    const inner = parseCidr(cidr);
    const outers = others.flatMap((other) => parseCidr(other) ?? []);
    return inner !== undefined && outers.some(({ first, last }) => first <= inner.first && inner.last <= last);
}

/** The known networks, and a guess of 256 addresses around each host outside them. */
export function suggestNetworks(known: readonly string[], addresses: readonly string[]): string[] {
    const outside = addresses.filter((address) => !hasPlaceholder(address) && !isWithin(`${address}/32`, known));
    return mergeNetworks([...known, ...outside.map((address) => address.replace(/\d+$/, "0/24"))]);
}
