/** Decides which app gets an address that several want. It stays with the app that has it, for as long as that app asks for it. */
import { listAddresses } from "../../definitions/balancer/addresses";
import { type BalancerFacts, readBalancerLabels } from "../../definitions/balancer/labels";
import type { Service } from "./services";

/** The app of each address. */
export type AddressHolders = ReadonlyMap<string, string>;

/** For a load balancer that has no history: an app with ready tasks comes first, then the one that was changed earlier. */
const compareClaims = (a: Service, b: Service): number =>
    Number(b.tasks.length > 0) - Number(a.tasks.length > 0) || (a.changedAt ?? "").localeCompare(b.changedAt ?? "");

export function assignAddresses(services: readonly Service[], balancer: BalancerFacts): AddressHolders {
    const holders = new Map<string, string>();
    const kept = new Map<string, string>();
    for (const service of [...services].sort(compareClaims))
        for (const address of readBalancerLabels(service, balancer).ports.flatMap(listAddresses)) {
            if (!holders.has(address)) holders.set(address, service.app);
            if (service.held?.includes(address) === true) kept.set(address, service.app);
        }
    return new Map([...holders, ...kept]);
}

/** @returns the services with the addresses that they hold */
export function noteHolders(services: readonly Service[], holders: AddressHolders): Service[] {
    const held = new Map<string, string[]>();
    for (const [address, app] of holders) held.set(app, [...(held.get(app) ?? []), address]);
    return services.map((service) => ({ ...service, held: held.get(service.app) }));
}
