/** Makes the plan of a whole site. */
import type { Issue } from "../../common/issue";
import type { SiteConfig } from "../schema";
import { planPrerequisites } from "../workloads/prerequisites";
import { workloads } from "../workloads/workload";
import { planAgents } from "./agents";
import { planCertificates } from "./certificates";
import type { PlanContext, SiteFiles } from "./context";
import {} from "../services/discovery/plan";
import { planFirewalls } from "./firewall";
import { siteSecrets } from "./generations";
import { withPorts } from "./hostPorts";
import type { Host } from "./hosts";
import { masterEndpoints, masterMembers, planMasters, quorumSize } from "./masters";
import { mesosClientTls } from "./mesosTls";
import { planOpenStack } from "./openstack";
import { planPages, withPages } from "./pages";
import { loginPrincipal, principalSecret } from "./principals";
import { stripComments } from "./publicKeys";
import { planSchedulers } from "./schedulers";
import { listServices, type ServicesPlan } from "./services";
import { requireMounts } from "./startDropIns";
import { planStoreAccess } from "../services/backup/storeAccess";
import type { Endpoint, HostSpec, PoolPlan, ServiceName, SitePlan, WorkloadsPlan } from "./types";
import { mastersStateOwner, planZooKeeper, zookeeperMembers, zookeeperServers } from "./zookeeper";
import { listStates, planZooKeeperRoot } from "./zookeeperRoot";
import { coreServices } from "../services/service";

function planPools(context: PlanContext): PoolPlan[] {
    const { site } = context;
    const withPrerequisites = planPrerequisites(site);
    return Object.entries(site.pools).map(([name, pool]) => ({
        name,
        agents: planAgents(context, name, pool).map((agent) =>
            // Last to first: states record the order of an agent's packages.
            requireMounts(
                workloads
                    .list()
                    .reduceRight(
                        (spec, { extendAgent }) => extendAgent?.(context, name, spec) ?? spec,
                        withPrerequisites(agent),
                    ),
            ),
        ),
        autoscale: pool.autoscale,
    }));
}

function zookeeperEndpoints({ site, hosts }: PlanContext): Endpoint[] {
    const { existing, clientPort: port } = site.zookeeper;
    if (existing === undefined)
        return zookeeperMembers(site, hosts).map(({ name, address }) => ({ name, address, port }));
    return existing.servers.map((server) => {
        const [address = "", existingPort] = server.split(":");
        return { name: address, address, port: Number(existingPort) };
    });
}

function agentEndpoints({ site, hosts }: PlanContext, pools: readonly PoolPlan[]): SitePlan["endpoints"]["agents"] {
    return pools.flatMap(({ name: pool, agents }) =>
        agents.map(({ host, connection }) => ({
            name: host,
            address: connection.address,
            port: site.pools[pool]?.port ?? 5051,
            pool,
            zone: hosts.get(host)?.zone ?? "",
        })),
    );
}

/** Everything that runs on hosts, except their firewalls. */
function planServices(context: PlanContext): ServicesPlan {
    const { site, servers, masters } = context;
    const schedulers = planSchedulers(context);
    const pools = planPools(context);
    const ofWorkloads = Object.assign({}, ...workloads.list().map(({ plan }) => plan(context, pools))) as WorkloadsPlan;
    const services = Object.fromEntries(coreServices.list().map(({ kind }) => [kind, [] as HostSpec[]])) as Record<
        ServiceName,
        HostSpec[]
    >;
    const plan: ServicesPlan = {
        cluster: site.cluster,
        zookeeper: {
            members: planZooKeeper(context),
            connect: servers.join(","),
            root: planZooKeeperRoot(site, listStates({ schedulers, workloads: ofWorkloads })),
        },
        masters: {
            members: planMasters(context),
            quorum: quorumSize(site, masters.length),
            state: mastersStateOwner(site, servers),
            tls: mesosClientTls(site),
            endpoints: masters,
        },
        schedulers,
        workloads: ofWorkloads,
        services,
        pages: planPages(site, context.hosts),
        pools,
        endpoints: { zookeeper: zookeeperEndpoints(context), masters, agents: agentEndpoints(context, pools) },
    };
    for (const service of coreServices.list()) services[service.kind] = service.plan(context, plan);
    return plan;
}

/**
 * Plans a site without faults. The result depends only on the arguments.
 * @param hosts every host of the site
 * @param warnings of the validation; they become part of the plan
 */
export function makePlan(
    site: SiteConfig,
    hosts: ReadonlyMap<string, Host>,
    warnings: readonly Issue[],
    siteFiles?: SiteFiles,
): SitePlan {
    const servers = zookeeperServers(site, zookeeperMembers(site, hosts));
    const masters = masterEndpoints(site, masterMembers(site, hosts));
    const context = { site, hosts: withPages(site, withPorts(site, hosts)), servers, masters, siteFiles };
    const services = planServices(context);
    const specs = listServices(services);
    const openstack = planOpenStack(context, specs);
    return {
        ...services,
        storeAccess: planStoreAccess(site),
        firewalls: planFirewalls(context, specs),
        authorizedKeys: site.ssh.authorizedKeys && stripComments(site.ssh.authorizedKeys),
        revokedKeys: site.ssh.revokedKeys && stripComments(site.ssh.revokedKeys),
        openstack,
        instances: openstack?.instances ?? [],
        secrets: siteSecrets(site),
        renewsSecrets: site.secrets && true,
        certificates: planCertificates(context),
        operator: { principal: loginPrincipal(site), secret: principalSecret(loginPrincipal(site)) },
        frameworks: Object.entries(site.frameworks).map(([principal, { roles }]) => ({
            principal,
            secret: principalSecret(principal),
            roles,
        })),
        warnings,
        confirm: site.confirm,
    };
}
