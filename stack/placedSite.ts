/** A site with the addresses, regions and ports that only its state knows. */
import { isDeepStrictEqual } from "node:util";
import type { RecordedResource } from "../clients/pulumiState";
import { UserError } from "../common/errors";
import { placeSite, type SitePlan } from "../site";
import { Choices } from "../site/deployed/choices";
import { choosePorts } from "../site/deployed/chosenPorts";
import { readPlace } from "../site/deployed/place";
import { selectSiteResources } from "../site/deployed/record";
import { keepMembers, listAssigned } from "../site/plan/elastic";
import { expandHosts } from "../site/plan/hosts";
import { makePlan } from "../site/plan/site";
import type { SiteConfig } from "../site/schema";
import { hasPlaceholder } from "../site/unknownValues";
import { ExcerptStack } from "./excerptStack";
import { keepDeployed, type StackLocation } from "./location";
import type { PulumiStack, StateResource } from "./pulumiStack";

interface Planned {
    readonly site: SiteConfig;
    readonly plan: SitePlan;
}

type Location = Pick<StackLocation, "stack" | "folder" | "recorded">;

/** {@link keepDeployed} with the stack's state. If that cannot be read, the defaults apply; whatever needs the state reports why. */
export async function locateDeployed(
    location: StackLocation,
    stack: Pick<PulumiStack, "exportState"> = new ExcerptStack(location.folder, location.stack),
): Promise<StackLocation> {
    const state = await stack.exportState().catch(() => undefined);
    return keepDeployed(location, state?.resources ?? []);
}

/** Elastic pools keep the hosts that they have in the plan. */
export function withPlace(planned: Planned, { recorded }: Location, resources: readonly StateResource[]): Planned {
    const own = selectSiteResources(recorded?.name, resources as readonly RecordedResource[]);
    const withPorts = choosePorts(planned.site, new Choices(own), own);
    if (planned.plan.openstack === undefined)
        return isDeepStrictEqual(withPorts.chosenPorts, planned.site.chosenPorts)
            ? planned
            : { site: withPorts, plan: makePlan(withPorts, expandHosts(withPorts).hosts, planned.plan.warnings) };
    const { site, plan } = placeSite(withPorts, readPlace(own));
    return { site, plan: keepMembers(plan, new Set(planned.plan.instances.map(({ host }) => host))) };
}

export async function readPlacedSite(
    planned: Planned,
    location: Location,
    stack = new ExcerptStack(location.folder, location.stack),
): Promise<Planned> {
    const state = await stack.exportState();
    return withPlace(planned, location, state?.resources ?? []);
}

/** @throws {UserError} if no master has an address */
export function requireAddresses({ masters }: SitePlan, { stack }: Location): void {
    if (masters.endpoints.every(({ address }) => hasPlaceholder(address)))
        throw new UserError(
            `the addresses of the masters are unknown: the stack ${stack} has no state with their ports\n  fix: run pulumi-mesos up first; if the site already runs, check the backend, or see docs/runbooks/rescue.md`,
        );
}

/** For a verb that asks the running site. It reads the state only if OpenStack assigns addresses, or the site chooses ports. */
export async function completeAddresses(planned: Planned, location: Location, stack?: ExcerptStack): Promise<Planned> {
    if (listAssigned(planned.plan.openstack).length === 0)
        // Without the state, all but these few ports are still right.
        return planned.site.chosenPorts === undefined
            ? planned
            : readPlacedSite(planned, location, stack).catch(() => planned);
    const placed = await readPlacedSite(planned, location, stack);
    requireAddresses(placed.plan, location);
    return placed;
}
