/** Corrects what restored masters remember: masters that no longer run, and agents that will never return. */
import { HttpMesosClient } from "../../clients/mesos/client";
import { getAgents } from "../../clients/mesos/operator";
import { listOrphans } from "../../clients/mesos/orphans";
import { sessionOptionsVia } from "../../clients/zookeeper/client";
import { ZooKeeperSession } from "../../clients/zookeeper/session";
import { UserError } from "../../common/errors";
import { withAuthorities } from "../../site/plan/certificates";
import { zookeeperSecret } from "../../site/plan/principals";
import { routeTo, routeToMembers } from "../../site/plan/routes";
import type { SitePlan } from "../../site/plan/types";
import { findLostAgents } from "../rescue/decide";
import { controlService, readAgentId } from "../rescue/hosts";
import { pollUntil } from "../../common/poll";
import type { RescueContext, RescueSite } from "../rescue/site";
import type { Credential } from "../../clients/credential";

/** For the sessions of lost masters to end: a new ensemble counts their time-outs from its start. */
const SESSIONS_SEC = 90;
const GONE_SEC = 120;

/** Adds the certificates of the site's own authority to the plan, if there is one. */
export async function addAuthorities({ site, stack }: RescueContext): Promise<SitePlan> {
    const { plan } = site;
    if (plan.certificates === undefined) return plan;
    const authorities = (await stack.readRecord())?.authorities;
    return authorities ? withAuthorities(plan, authorities) : plan;
}

/** @param login of another principal than the operator */
export async function connectToMasters(context: RescueContext, login?: Credential): Promise<HttpMesosClient> {
    const { principal, secret } = context.site.plan.operator;
    const operator = login ?? { principal, secret: (await context.stack.readSecret(secret)) ?? "" };
    const { endpoints, masters } = await addAuthorities(context);
    const route = routeTo(context.site, masters.members);
    return new HttpMesosClient(endpoints.masters, operator, { route, tls: masters.tls });
}

export interface RegisteredAgents {
    readonly activeCount: number;
    /** In the registry, but not registered again since the leader was elected. */
    readonly missing: readonly { readonly id: string; readonly hostname: string }[];
}

export async function readAgents(mesos: HttpMesosClient): Promise<RegisteredAgents> {
    const { agents, awaited } = await getAgents(mesos);
    return { activeCount: agents.filter(({ active }) => active).length, missing: awaited };
}

/**
 * Removes masters that are not running from ZooKeeper. A copy still has their sessions. A master that is elected too early asks a missing
 * replica for its promise, gets no answer, and waits for it until `registryFetchTimeoutSec`. No master may run meanwhile. Nodes that
 * cannot be removed disappear with their sessions.
 */
export async function forgetMasters(context: RescueContext): Promise<void> {
    const { site, plan } = context.site;
    const servers = plan.endpoints.zookeeper.map(({ address, port }) => `${address}:${port}`);
    const isOpen = site.zookeeper.existing?.authenticated === false;
    const password = isOpen ? undefined : await context.stack.readSecret(zookeeperSecret);
    const route = routeToMembers([...plan.zookeeper.members, ...plan.masters.members]);
    const session = await ZooKeeperSession.open({
        ...sessionOptionsVia(servers, route, SESSIONS_SEC * 1000),
        digest: password === undefined ? undefined : { user: site.masters.zkUser, password },
    });
    try {
        const remaining = await pollUntil(
            SESSIONS_SEC,
            () => removeMasterNodes(session, site.masters.zkPath),
            (paths) => paths.length === 0,
        );
        if (remaining.length > 0)
            throw new UserError(`ZooKeeper still has masters that are not running: ${remaining.join(", ")}`);
    } finally {
        await session.close();
    }
}

/** @returns the nodes that could not be removed */
async function removeMasterNodes(session: ZooKeeperSession, zkPath: string): Promise<string[]> {
    const listNodes = async (path: string): Promise<string[]> =>
        (await session.nodeExists(path)) ? (await session.getChildren(path)).map((name) => `${path}/${name}`) : [];
    const contenders = (await listNodes(zkPath)).filter((path) => /\/(json\.)?info_\d+$/.test(path));
    const replicas = await listNodes(`${zkPath}/log_replicas`);
    const remaining: string[] = [];
    await Promise.all(
        [...contenders, ...replicas].map((path) => session.removeNode(path).catch(() => remaining.push(path))),
    );
    return remaining;
}

/** Ids on the disks of the reachable agents, by host name. */
async function readStoredIds({ plan }: RescueSite): Promise<ReadonlyMap<string, string>> {
    const ids = new Map<string, string>();
    const agents = plan.pools.flatMap((pool) => pool.agents);
    await Promise.all(
        agents.map(async (agent) => {
            if (agent.service.kind !== "mesosAgent") return;
            const id = await readAgentId(agent, agent.service.workDir);
            if (id !== undefined) ids.set(agent.service.hostname, id);
        }),
    );
    return ids;
}

/**
 * Marks agents that will never return as gone, before frameworks ask for their tasks. The leader writes this to the registry, but still
 * waits for the agents. Only a master that starts afterwards does not, so all masters are restarted.
 *
 * @param removed host names of agents that have left the site since the backup
 * @returns host names of the agents
 */
export async function removeLostAgents(context: RescueContext, removed: readonly string[]): Promise<string[]> {
    const mesos = await connectToMasters(context);
    const storedIds = new Map([...removed.map((name) => [name, ""] as const), ...(await readStoredIds(context.site))]);
    const lost = findLostAgents((await readAgents(mesos)).missing, storedIds);
    if (lost.length === 0) return [];
    for (const { id } of lost) await mesos.markGone(id);
    const { registry } = context.site.members;
    await Promise.all(registry.map((member) => controlService(member, "stop")));
    await forgetMasters(context);
    await Promise.all(registry.map((member) => controlService(member, "restart")));
    const lostIds = new Set(lost.map(({ id }) => id));
    const isDone = await pollUntil(
        GONE_SEC,
        () =>
            readAgents(mesos).then(
                ({ missing }) => !missing.some(({ id }) => lostIds.has(id)),
                () => false,
            ),
        (isGone) => isGone,
    );
    if (!isDone) throw new UserError(`no leading master has marked these agents as gone: ${[...lostIds].join(", ")}`);
    return [...new Set(lost.map(({ hostname }) => hostname))].sort();
}

/** Ends the tasks of frameworks; their volumes stay. The site's schedulers are held, so one that is connected is somebody else's. */
export async function endFrameworks(mesos: HttpMesosClient, ids: readonly string[]): Promise<void> {
    for (const { id, taskIds } of await listOrphans(mesos))
        if (ids.includes(id) && taskIds.length > 0) await mesos.tearDownFramework(id);
}
