/** Turns the ports of a security group into its rules. */
import { groupBy } from "../../common/groupBy";
import { mergeRanges, type NumberRange, parseRange } from "../../common/ranges";
import { type Audience, type Port, valueOf } from "../ports";
import type { SecurityRulePlan } from "./types";

/** Neutron adds these to every new security group: egress by IPv4 and by IPv6. */
export const DEFAULT_GROUP_RULES = 2;

export type Remote = SecurityRulePlan["remote"];

export function makeRules(
    protocol: SecurityRulePlan["protocol"],
    ports: number | NumberRange,
    remotes: readonly Remote[],
): SecurityRulePlan[] {
    const range = typeof ports === "number" ? ([ports, ports] as const) : ports;
    return remotes.map((remote) => ({ protocol, ports: range, remote }));
}

export function openPorts(
    ports: readonly Port[],
    remotesOf: (audience: Audience) => readonly Remote[],
): SecurityRulePlan[] {
    const singles = ports.flatMap((port) => {
        const value = valueOf(port);
        if (typeof value !== "number") return [];
        const protocols = port.hasUdp ? (["udp", "tcp"] as const) : (["tcp"] as const);
        return protocols.flatMap((protocol) => makeRules(protocol, value, remotesOf(port.audience)));
    });
    const ranges = [...groupBy(ports, ({ audience }) => audience)].flatMap(([audience, group]) =>
        mergeRanges(group.flatMap(({ value }) => (typeof value === "string" ? [parseRange(value)] : []))).flatMap(
            (range) => makeRules("tcp", range, remotesOf(audience)),
        ),
    );
    return [...singles, ...ranges];
}

export const removeRepeated = (rules: readonly SecurityRulePlan[]): SecurityRulePlan[] => [
    ...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values(),
];

/** Joins adjacent ports. A range that changes closes nothing: it is a new resource, and the engine deletes the old one last. */
export const mergeRules = (rules: readonly SecurityRulePlan[]): SecurityRulePlan[] =>
    [...groupBy(rules, ({ protocol, remote }) => JSON.stringify([protocol, remote])).values()].flatMap((same) =>
        mergeRanges(same.map(({ ports }) => ports)).map((ports) => ({ ...same[0], ports })),
    );
