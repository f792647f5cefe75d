/** Reads a site's agents and queues. */
import type { MesosState, RoleState } from "../../clients/mesos/state";
import type { Resources } from "../../definitions/marathon/demand";
import type { RegisteredAgent } from "../../clients/mesos/agentList";
import { HttpMesosClient } from "../../clients/mesos/client";
import { firstLine } from "../../common/errors";
import { quotaRoleOf } from "../../definitions/mesos/roles";
import { applyGpuPolicy, findWaitingInstances, findWaitingRuns, type Waiting } from "../../programs/sharing/waiting";
import type { PoolCloud } from "../../provider/functions/poolCloud";
import type { PoolPlan, SitePlan } from "../../site";
import type { Room } from "../../site/deployed/roomForApps";
import { agentCapacities } from "../../site/plan/capacities";
import { findRecordedHosts } from "../../site/plan/elastic";
import { routeTo } from "../../site/plan/routes";
import { findGpuPolicy } from "../../site/plan/gpuPolicy";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import { serviceKinds } from "../../site/serviceKinds";
import type { DeclaredFramework } from "../../site/workloads/needs";
import { listNeeds, listParts } from "../../site/workloads/workload";
import type { StackLocation } from "../../stack/location";
import { resourceKinds } from "../observe/amounts";
import { connectServers, openSite } from "../observe/connect";
import { readLeaderStatus } from "../observe/shares/frameworks";
import type { SiteServers } from "../observe/servers";
import { readTaskQueue } from "../observe/shares/taskQueues";
import type { Slot } from "./decide";
import type { RecordedState } from "./engine";
import { agentResource } from "./guard";

const LEADER_ANSWER_MS = 10_000;

export interface Observation {
    readonly mesos: MesosState;
    readonly waiting: readonly Waiting[];
    /** Queues that could not be read, and why. */
    readonly unread: readonly string[];
}

/** A persistent volume counts as use, and so does a framework's reservation, which may be about to get one. */
function isInUse({ total, free, resources }: RegisteredAgent): boolean {
    const isKept = resources.reserved.some(
        ({ disk, reservations = [] }) =>
            disk?.persistence !== undefined || reservations.some(({ type }) => type === "DYNAMIC"),
    );
    return isKept || free.cpus < total.cpus || free.memMiB < total.memMiB;
}

/** An agent that takes no tasks has nothing free. */
export function listFree({ agents }: MesosState): Room["free"] {
    const free: Record<string, Resources> = {};
    for (const agent of agents) {
        const { cpus, memMiB, diskMiB, gpus } = agent.free;
        if (agent.trouble === undefined) free[agent.hostname] = { cpus, memMiB, diskMiB, gpus };
        else free[agent.hostname] ??= { cpus: 0, memMiB: 0, diskMiB: 0, gpus: 0 };
    }
    return free;
}

/** Hosts that are declared as drained are left out unless they exist: they must not be created. */
export function listSlots(
    { site, plan }: { readonly site: SiteConfig; readonly plan: SitePlan },
    pool: PoolPlan,
    { resources }: RecordedState,
    mesos: MesosState,
    cloud: Pick<PoolCloud, "findLoss" | "isZoneDown">,
): Slot[] {
    const recorded = findRecordedHosts(resources, plan);
    const capacities = agentCapacities(site, { ...plan, pools: [pool] });
    const stateOf = (host: string, hostname: string): Slot["state"] => {
        if (!recorded.has(host)) return "absent";
        const agents = mesos.agents.filter((agent) => agent.hostname === hostname);
        // The cloud's answer is older than that of the masters, which go on counting the tasks of an agent that is away.
        const isAway = agents.every(({ trouble }) => trouble === "disconnected");
        const isDown = agents.every(({ trouble }) => trouble !== undefined);
        if ((isDown && cloud.findLoss(host) !== undefined) || (isAway && cloud.isZoneDown(host))) return "lost";
        if (agents.some(isInUse)) return "busy";
        if (agents.some(({ trouble }) => trouble === undefined)) return "idle";
        const resource = resources.find(({ urn }) => urn.endsWith(agentResource(host)));
        return resource === undefined || (resource.initErrors ?? []).length > 0 ? "incomplete" : "unavailable";
    };
    return pool.agents.flatMap(({ host, service }, index): Slot[] => {
        const capacity = capacities[index];
        if (capacity === undefined || service.kind !== "mesosAgent") return [];
        const state = stateOf(host, service.hostname);
        if (service.drained !== true || state === "lost") return [{ host, capacity, state }];
        return state === "absent" ? [] : [{ host, capacity, state: "drained" }];
    });
}

/**
 * Leaves out tasks beyond the quota of their role: Mesos would not offer them a new agent. The tasks of `a/b` use up the quota of `a`, but
 * Mesos does not hold them to it.
 */
export function limitToRoleQuotas(waiting: readonly Waiting[], roles: readonly RoleState[]): Waiting[] {
    const quotas = new Map(roles.map(({ name, limits, consumed }) => [name, { limits, used: { ...consumed } }]));
    const limited = waiting.map((work) => {
        const { demand } = work;
        const quota = quotas.get(quotaRoleOf(demand.role));
        if (quota === undefined) return work;
        const { limits, used } = quota;
        const room = resourceKinds
            .filter(({ key }) => demand[key] > 0)
            .map(({ key, field }) =>
                Math.floor(((limits[field] ?? Infinity) - (used[field] ?? 0)) / demand[key] + 1e-9),
            );
        const isLimited = work.keepsParentQuota === true || quotas.get(demand.role) === quota;
        const count = isLimited ? Math.max(0, Math.min(work.count, ...room)) : work.count;
        for (const { key, field } of resourceKinds) used[field] = (used[field] ?? 0) + count * demand[key];
        return { ...work, count };
    });
    return limited.filter(({ count }) => count > 0);
}

export class SiteObserver {
    private readonly masters: HttpMesosClient;

    public constructor(private readonly servers: SiteServers) {
        const { endpoints, members, tls } = servers.access.plan.masters;
        this.masters = new HttpMesosClient(endpoints, servers.access.operator, {
            route: routeTo(servers.access, members),
            tls,
        });
    }

    private async readMesos(): Promise<MesosState> {
        const mesos = await this.servers.readMesos();
        if (mesos === undefined)
            throw new Error(`cannot read the masters: ${this.servers.failures.get("Mesos") ?? ""}`);
        return mesos;
    }

    private async readMissingTasks({
        kind,
        listMissingTasks,
        keepsParentQuota,
    }: DeclaredFramework): Promise<Waiting[]> {
        const framework = listParts(this.servers.access.plan, "frameworks").find((one) => one.kind === kind);
        const leader = framework && (await readLeaderStatus(framework, LEADER_ANSWER_MS));
        if (leader === undefined) throw new Error("no leader answers");
        return listMissingTasks(leader).map((tasks) => ({ ...tasks, keepsParentQuota }));
    }

    /** @throws {Error} when the masters do not answer */
    public async observe(): Promise<Observation> {
        const { marathon, metronome, access } = this.servers;
        const jobRole = access.site.metronome === undefined ? "*" : schedulerRole(access.site, access.site.metronome);
        const unread: string[] = [];
        const tryQueue = async (title: string, reading: Promise<Waiting[]> | undefined): Promise<Waiting[]> => {
            try {
                return (await reading) ?? [];
            } catch (error) {
                unread.push(`cannot read the queue of ${title}: ${firstLine(error)}`);
                return [];
            }
        };
        const withPolicyOf = (kind: "marathon" | "metronome") => (waiting: readonly Waiting[]) =>
            applyGpuPolicy(waiting, findGpuPolicy(access.site, kind));
        const [mesos, ...queues] = await Promise.all([
            this.readMesos(),
            ...listNeeds(access.site, "frameworks")
                .filter(({ growsPools }) => growsPools)
                .map((framework) => tryQueue(serviceKinds()[framework.kind].title, this.readMissingTasks(framework))),
            ...listNeeds(access.site, "queues").map((queue) =>
                tryQueue(queue.title, readTaskQueue(access.plan, queue)),
            ),
            tryQueue("Marathon", marathon?.readQueue().then(findWaitingInstances).then(withPolicyOf("marathon"))),
            tryQueue(
                "Metronome",
                metronome
                    ?.listJobsWithRuns()
                    .then((jobs) => findWaitingRuns(jobs, jobRole))
                    .then(withPolicyOf("metronome")),
            ),
        ]);
        return { mesos, waiting: limitToRoleQuotas(queues.flat(), mesos.roles), unread };
    }

    private findAgents(hosts: readonly string[], { agents }: MesosState): RegisteredAgent[] {
        const names = this.servers.access.plan.pools
            .flatMap((pool) => pool.agents)
            .flatMap(({ host, service }) =>
                hosts.includes(host) && service.kind === "mesosAgent" ? [service.hostname] : [],
            );
        return agents.filter(({ hostname }) => names.includes(hostname));
    }

    /**
     * Stops the offers of agents, so that no task starts on them before they are removed.
     * @returns false if one has got a task since the decision
     */
    public async closeAgents(hosts: readonly string[]): Promise<boolean> {
        for (const { id, trouble } of this.findAgents(hosts, await this.readMesos()))
            if (trouble === undefined) await this.masters.deactivateAgent(id);
        return !this.findAgents(hosts, await this.readMesos()).some(isInUse);
    }

    /** Undoes {@link closeAgents}. */
    public async reopenAgents(hosts: readonly string[]): Promise<void> {
        for (const { id, trouble } of this.findAgents(hosts, await this.readMesos()))
            if (trouble === "deactivated" || trouble === "drained") await this.masters.reactivateAgent(id);
    }
}

/** The declaration in the checkout, with all declared hosts, and the connections to its servers. */
export async function connectToSite({ stack, folder }: StackLocation) {
    const open = await openSite({ stack, cwd: folder });
    // A query would go on without the passwords.
    await open.state.readRecord();
    const servers = await connectServers({ ...open, plan: open.declared });
    const observer: Pick<SiteObserver, "observe" | "closeAgents" | "reopenAgents"> = new SiteObserver(servers);
    return { site: open.site, plan: servers.access.plan, observer };
}
