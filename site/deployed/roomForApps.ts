/** The hosts that elastic pools gain for the apps of a run. The autoscaler cannot add them: it needs the lock that the run holds while it waits. */
import {
    type App,
    classifyChange,
    type Demand,
    demandOfApp,
    demandOfPod,
    factsFromFlags,
    keepAssignedPorts,
    normalizeApp,
    normalizePod,
} from "../../definitions/marathon";
import { keepScale } from "../../definitions/marathon/autoscaled";
import type { Resources } from "../../definitions/marathon/demand";
import { RESOURCE_KEYS } from "../../definitions/placement/amounts";
import { withGpuPolicy } from "../../definitions/placement/rule";
import { fillEncrypted, type RecordedResource } from "../../clients/pulumiState";
import { agentCapacities } from "../plan/capacities";
import { findAbsentHosts, listElasticPools, listPoolHosts } from "../plan/elastic";
import { type EmptyAgent, packTasks, type Tasks } from "../../definitions/placement/packing";
import { findGpuPolicy } from "../plan/gpuPolicy";
import type { SitePlan } from "../plan/types";
import { listAllWork, type WorkPlan } from "../plan/work";
import type { SiteConfig } from "../schema";
import { isWork, recordedDefinition, recordedId } from "./state";

/** What the autoscaler knows about the running site. */
export interface Room {
    /** By the names of the agents. */
    readonly free: Readonly<Record<string, Resources>>;
    /** Hosts that the cloud would refuse, because of a quota or a full zone. */
    readonly refused: readonly string[];
}

/** How many new instances do not fit into the room that the old ones leave. */
function countForRestart(old: Demand, next: Demand): number {
    const share = Math.min(1, ...RESOURCE_KEYS.filter((key) => next[key] > 0).map((key) => old[key] / next[key]));
    const overlap = next.startsNewFirst === true && next.instances >= old.instances ? 1 : 0;
    return Math.min(next.instances, Math.max(overlap, next.instances - Math.floor(old.instances * share)));
}

/** The instances that the run starts, for each app and pod. */
export function listNewInstances(work: WorkPlan, recorded: readonly RecordedResource[]): Tasks[] {
    const { marathon } = work;
    if (marathon === undefined) return [];
    const facts = { ...factsFromFlags(marathon), enforcedGroups: marathon.enforcedGroups };
    const deployed = new Map(recorded.filter(isWork).map((resource) => [recordedId(resource), resource]));
    return listAllWork(work).items.flatMap(({ id, kind, definition }): Tasks[] => {
        const demandOf = kind === "app" ? demandOfApp : demandOfPod;
        const declared = (kind === "app" ? normalizeApp : normalizePod)(definition, facts);
        const resource = deployed.get(id);
        if (resource === undefined) {
            const demand = demandOf(declared);
            return [{ name: id, count: demand.instances, demand }];
        }
        const old = fillEncrypted(recordedDefinition(resource), declared) as App;
        const next = keepScale(keepAssignedPorts(declared, old), old);
        // A default role may come from the running server.
        const change = classifyChange({ ...old, role: "" }, { ...next, role: "" });
        const restarts =
            change.kind === "restart" || change.kind === "replace" || resource.initErrors?.[0] !== undefined;
        const [before, demand] = [demandOf(old), demandOf(next)];
        const count = restarts ? countForRestart(before, demand) : demand.instances - before.instances;
        return restarts || count > 0 ? [{ name: id, count, demand }] : [];
    });
}

const applyGpuPolicy = (site: SiteConfig, apps: readonly Tasks[]): Tasks[] =>
    apps.map((app) => ({ ...app, demand: withGpuPolicy(app.demand, findGpuPolicy(site, "marathon")) }));

function listAgents(site: SiteConfig, plan: SitePlan): EmptyAgent[] {
    const capacities = agentCapacities(site, plan);
    return plan.pools
        .flatMap(({ agents }) => agents)
        .flatMap(({ host, service, offline }, index) => {
            const capacity = capacities[index];
            const takesTasks = offline !== true && service.kind === "mesosAgent" && service.drained !== true;
            return capacity !== undefined && takesTasks ? [{ host, capacity }] : [];
        });
}

/** Whether all declared apps fit on a site's agents, leaving other work aside. */
export class AppRoom {
    private readonly agents: readonly EmptyAgent[];
    private readonly apps: readonly Tasks[];

    public constructor(
        private readonly planned: { readonly site: SiteConfig; readonly plan: SitePlan },
        work: WorkPlan,
    ) {
        this.agents = listAgents(planned.site, planned.plan);
        this.apps = applyGpuPolicy(planned.site, listNewInstances(work, []));
    }

    private countLeft(members: ReadonlySet<string>): Map<string, number> {
        const absent = findAbsentHosts(this.planned.plan, members);
        const agents = this.agents.filter(({ host }) => !absent.has(host));
        return new Map(packTasks(this.apps, agents).left.map(({ name, count }) => [name, count]));
    }

    /** The apps that have room for fewer instances without one member, and with another host in its place. */
    public listDisplaced(members: ReadonlySet<string>, leaving: string, joining?: string): string[] {
        const others = [...members].filter((host) => host !== leaving);
        const after = this.countLeft(new Set(joining === undefined ? others : [...others, joining]));
        if (after.size === 0) return [];
        const before = this.countLeft(members);
        return [...after].flatMap(([name, count]) => (count > (before.get(name) ?? 0) ? name : []));
    }
}

/**
 * @param members the hosts that the pools have anyway
 * @param room without it, all agents count as empty
 */
export function chooseHostsForApps(
    { site, plan }: { readonly site: SiteConfig; readonly plan: SitePlan },
    members: ReadonlySet<string>,
    instances: readonly Tasks[],
    room: Room = { free: {}, refused: [] },
): string[] {
    const apps = applyGpuPolicy(site, instances);
    const absent = findAbsentHosts(plan, members);
    const agents = listAgents(site, plan)
        .filter(({ host }) => !absent.has(host) || !room.refused.includes(host))
        .sort((a, b) => Number(absent.has(a.host)) - Number(absent.has(b.host)));
    const asUsed = agents.map(({ host, capacity }) => ({
        host,
        capacity: absent.has(host) ? capacity : { ...capacity, ...room.free[capacity.hostname] },
    }));
    // Constraints such as UNIQUE also count the instances that stay.
    const wholeApps = apps.map((app) => ({ ...app, count: app.demand.instances }));
    const used = new Set([...packTasks(apps, asUsed).hosts, ...packTasks(wholeApps, agents).hosts]);
    return listElasticPools(plan).flatMap((pool) => {
        const hosts = listPoolHosts(pool);
        const vacancies = pool.autoscale.max - hosts.filter((host) => members.has(host)).length;
        return hosts.filter((host) => absent.has(host) && used.has(host)).slice(0, vacancies);
    });
}
