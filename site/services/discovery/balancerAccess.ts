/** The load balancers that are asked whether they serve the site's apps. */
import { ANY_BALANCER, listAppAddresses } from "../../../definitions/balancer/addresses";
import { listGroups } from "../../../definitions/balancer/labels";
import { readLabelledApp } from "../../../definitions/balancer/ports";
import { groupBy } from "../../../common/groupBy";
import type { JsonObject } from "../../../common/json";
import { recordedDefinition, type StackState } from "../../deployed/state";
import type { SiteConfig } from "../../schema";
import { planBalancerTls } from "./balancerTls";
import type { SitePlan } from "../../plan/types";
import { parseApp } from "../../../definitions/marathon/parsed";

export interface BalancerAccess {
    /** Of their health ports. */
    readonly urls: readonly string[];
    /** @default - another stack runs them */
    readonly group?: string;
    readonly hasTls?: boolean;
}

/** @returns undefined if the site knows none that is in service */
export function planBalancerAccess(site: SiteConfig, plan: Pick<SitePlan, "services">): BalancerAccess | undefined {
    const { loadBalancer, marathon } = site;
    const own = plan.services.loadBalancer.filter(({ offline }) => offline !== true);
    const urls = [
        ...own.map(({ connection }) => `http://${connection.address}:${loadBalancer?.healthPort}`),
        ...(marathon?.existing?.loadBalancers ?? []),
    ];
    if (urls.length === 0) return undefined;
    if (loadBalancer === undefined) return { urls };
    return { urls, group: loadBalancer.group, hasTls: planBalancerTls(site) !== undefined };
}

/**
 * One app of a stack may replace another at an address: it stands by until the other has left or changed.
 *
 * @param apps the declared ones, in normal form
 * @returns for each app that asks for load balancers, the stack's other apps that may have one of its addresses
 */
export function findAddressPeers(apps: readonly JsonObject[], state: StackState | undefined): Map<string, string[]> {
    const isBalanced = (app: JsonObject): boolean => listGroups(readLabelledApp(app)).length > 0;
    const idOf = (app: JsonObject): string => parseApp(app).id ?? "";
    const declared = apps.filter(isBalanced);
    if (declared.length === 0) return new Map();
    const recorded = (state?.resources() ?? [])
        .filter(({ type }) => type === "mesos:index:MarathonApp")
        .map(recordedDefinition)
        .filter(isBalanced);
    const addressesOf = new Map([...declared, ...recorded].map((app) => [app, listAppAddresses(app, ANY_BALANCER)]));
    const claims = [...addressesOf].flatMap(([app, own]) => own.map((address) => ({ address, id: idOf(app) })));
    const byAddress = groupBy(claims, ({ address }) => address);
    const ids = new Set(apps.map(idOf));
    // The state does not have the ports that Marathon has assigned.
    const leaving = recorded.filter((app) => !ids.has(idOf(app)) && readLabelledApp(app).servicePorts.includes(0));
    const findPeers = (app: JsonObject): string[] => {
        const addresses = addressesOf.get(app) ?? [];
        const peers = addresses.flatMap((address) => byAddress.get(address) ?? []).map(({ id }) => id);
        if (addresses.some((address) => address.startsWith("port "))) peers.push(...leaving.map(idOf));
        return [...new Set(peers)].filter((id) => id !== idOf(app)).sort();
    };
    return new Map(declared.map((app) => [idOf(app), findPeers(app)]));
}
