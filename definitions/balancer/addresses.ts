/** The addresses at which load balancers serve an app. Each belongs to one app at a time. */
import type { JsonObject } from "../../common/json";
import { ALL_GROUPS, type BalancedPort, type BalancerFacts, readBalancerLabels } from "./labels";
import { readLabelledApp } from "./ports";

/** Load balancers that serve whatever any could. */
export const ANY_BALANCER: BalancerFacts = { group: ALL_GROUPS, certificates: ["any"] };

export const formatPortAddress = (port: number): string => `port ${port}`;

/** E.g. "port 10000" and "example.org/shop". */
export const listAddresses = ({ port, hosts, paths }: BalancedPort): string[] => [
    ...(port === undefined ? [] : [formatPortAddress(port)]),
    ...hosts.flatMap((host) => paths.map((path) => `${host}${path}`)),
];

/** @param app as Marathon returns it, or in its normal form */
export const listAppAddresses = (app: JsonObject, balancer: BalancerFacts): string[] =>
    readBalancerLabels(readLabelledApp(app), balancer).ports.flatMap(listAddresses);
