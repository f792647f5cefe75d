/** Services that the state has and the plan does not. The engine removes them last, so they run during all other changes. */
import type { RecordedResource } from "../../clients/pulumiState";
import type { HostSpec, SitePlan } from "../plan/types";
import { SECRETS_TYPE } from "./record";
import { listRecordedServices, type PlacedService, type ReachableService } from "./resources";

/** An output of the site's secrets, because every site has that component. */
export const DEPARTURES = "departures";

/** By host, when a run last began to remove its agent. */
export type Departures = Readonly<Record<string, string>>;

/** An agent under another host's name stays. */
const identify = ({ host, service }: PlacedService): string =>
    service.kind === "mesosAgent" ? service.hostname : host;

/** Leaves out those that cannot be reached. @param planned all services of this kind */
export function findLeaving(
    kind: HostSpec["service"]["kind"],
    planned: readonly HostSpec[],
    resources: readonly RecordedResource[],
): ReachableService[] {
    const staying = new Set(planned.flatMap((spec) => [spec.host, identify(spec)]));
    return listRecordedServices(resources.filter(({ retainOnDelete }) => retainOnDelete !== true)).filter(
        (spec) =>
            spec.service.kind === kind &&
            spec.offline !== true &&
            !staying.has(spec.host) &&
            !staying.has(identify(spec)),
    );
}

/**
 * An entry stays while its agent is declared. It is an input of that agent, so a run that takes a removal back updates the agent, and
 * lets it take tasks again.
 *
 * @returns undefined if there are none
 */
export function planDepartures(
    { pools }: SitePlan,
    leaving: readonly PlacedService[],
    resources: readonly RecordedResource[],
    now: Date,
): Departures | undefined {
    const recorded = (resources.find(({ type }) => type === SECRETS_TYPE)?.outputs?.[DEPARTURES] ?? {}) as Departures;
    const known = new Set(
        [...pools.flatMap(({ agents }) => agents), ...listRecordedServices(resources)].map(({ host }) => host),
    );
    const entries = [
        ...Object.entries(recorded).filter(([host]) => known.has(host)),
        ...leaving.map(({ host }) => [host, now.toISOString()] as const),
    ];
    return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
