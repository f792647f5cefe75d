/** A whole site from one declaration. */
import * as pulumi from "@pulumi/pulumi";
import type { MastersArgs, RouteArgs } from "../provider/sdk";
import type { HostSetupPlan, SchedulerPlan, SitePlan } from "../site";
import { findAbsentHosts, keepMembers, listElasticPools } from "../site/plan/elastic";
import { routeTo, routeToScheduler } from "../site/plan/routes";
import { listServices } from "../site/plan/services";
import type { WorkPlan } from "../site/plan/work";
import { Autoscaler } from "./autoscale/autoscaler";
import { readMembers } from "./autoscale/members";
import { HostBackups } from "./backup/hostBackups";
import { BareMetalHost } from "./baremetal/bareMetalHost";
import { Discovery, LoadBalancer } from "./discovery/discovery";
import { MarathonService } from "./marathon/marathonService";
import { MarathonWork } from "./marathon/marathonWork";
import { AgentPool } from "./mesos/agentPool";
import { type IMesosMasters, MesosMasters } from "./mesos/mesosMasters";
import { OperatorSettings } from "./mesos/operatorSettings";
import { MetronomeFirewall } from "./metronome/metronomeFirewall";
import { MetronomeService } from "./metronome/metronomeService";
import { MetronomeWork } from "./metronome/metronomeWork";
import { Monitoring } from "./monitoring/monitoring";
import { SiteCertificates } from "./shared/certificates";
import { type IHost, routeArgs } from "./shared/host";
import type { HostSetup, HostSetupArgs } from "./shared/hostSetup";
import { waitWithoutDependency } from "./shared/outputs";
import type { IScheduler } from "./shared/schedulerService";
import { SiteSecrets } from "./shared/secrets";
import { countServicesByHost, type SiteContext } from "./shared/serviceHost";
import { readStackSecret } from "./shared/stackConfig";
import { readSite, readWork, requireOwnKeys, requireSecrets, type SiteDeclaration } from "./shared/stackFile";
import { guardVolumes, type VolumeCheck } from "./shared/volumeGuard";
import { endpointArgs } from "./shared/work";
import { workloadComponents, type WorkloadOutputs, type WorkloadSite } from "./workload";
import { type IZooKeeperEnsemble, ZooKeeperEnsemble } from "./zookeeper/zooKeeperEnsemble";

export interface MesosSiteArgs {
    /**
     * The declaration, as documented in docs/reference.md.
     * @default - `site` in the stack's configuration
     */
    readonly site?: SiteDeclaration;
}

type Options = Pick<pulumi.ComponentResourceOptions, "parent">;

function createHosts(
    plan: SitePlan,
    { parent }: Options,
    checkVolumes: VolumeCheck | undefined,
): Pick<SiteContext, "hosts" | "gate" | "turns"> {
    const hosts = new Map<string, IHost>(listServices(plan).map(({ host }) => [host, new BareMetalHost(host)]));
    if (plan.openstack === undefined) return { hosts };
    // Loaded only when it is needed: the OpenStack SDK takes most of the time that a program needs to start.
    // eslint-disable-next-line @typescript-eslint/no-require-imports
    const { createVirtualMachines } = require("./openstack") as typeof import("./openstack");
    const machines = createVirtualMachines(plan.openstack, {
        confirmed: plan.confirm === plan.cluster,
        services: countServicesByHost(plan),
        checkVolumes,
        parent,
    });
    for (const host of machines.hosts) hosts.set(host.name, host);
    return { hosts, gate: machines.gate, turns: machines.turns };
}

/**
 * A Mesos site: ZooKeeper, masters, agent pools, schedulers, monitoring, backups, and the site's work.
 *
 * It groups components and is not a resource itself. A program can declare one site, because the components' names are fixed.
 */
export class MesosSite {
    public readonly zookeeper: IZooKeeperEnsemble;
    public readonly masters: IMesosMasters;
    /** By name. */
    public readonly pools: ReadonlyMap<string, AgentPool>;
    /** The cluster's name, when all agents are registered with the engine. */
    public readonly cluster: pulumi.Output<string>;
    /** Addresses of the site's servers, by kind. */
    public readonly endpoints: SitePlan["endpoints"];
    /** The credential for Mesos' operator API. */
    public readonly operator: { readonly principal: string; readonly secret: pulumi.Output<string> };
    /** Certificates of the site's own authority, PEM; empty if it has none. */
    public readonly authorities: pulumi.Output<string>;
    /** Secrets of the frameworks, by principal. */
    public readonly frameworks: Readonly<Record<string, { readonly secret: pulumi.Output<string> }>>;
    public readonly workloads: WorkloadOutputs;

    private readonly options: pulumi.ComponentResourceOptions;
    private readonly plan: SitePlan;
    private readonly work: WorkPlan;
    private readonly routes: Readonly<Record<"masters" | "marathon" | "metronome", RouteArgs | undefined>>;
    private readonly secrets: SiteSecrets;
    /** What further components of the site need, for example an {@link AgentPool}. */
    public readonly context: SiteContext;

    /**
     * @param args the declaration
     * @param options `parent` of all components. @default - the stack
     * @throws {pulumi.RunError} with every error in the declaration, before any resource is registered
     */
    public constructor({ site: declaration }: MesosSiteArgs = {}, options: Options = {}) {
        const site = readSite(declaration);
        const members = readMembers(site.plan);
        const plan = keepMembers(site.plan, members);
        this.plan = plan;
        // Apps and jobs are checked against the agents that elastic pools can have.
        const { work, setup: declaredSetup } = readWork(site);
        const absent = findAbsentHosts(site.plan, members);
        const setup = declaredSetup.filter(({ host }) => !absent.has(host));
        this.work = work;
        requireSecrets(plan, this.work);
        requireOwnKeys(site);

        const checkVolumes = guardVolumes(plan);
        const machines = createHosts(plan, options, checkVolumes);
        const gate = checkVolumes && (machines.gate ?? checkVolumes([]));
        // Resources wait for their parents, so this holds back the whole site.
        this.options = gate ? pulumi.mergeOptions(options, { dependsOn: waitWithoutDependency(gate) }) : options;

        const certificates = plan.certificates && new SiteCertificates("certificates", plan.certificates, this.options);
        this.secrets = new SiteSecrets("secrets", plan.secrets, readStackSecret, certificates?.values, this.options);
        const hosts = { plan, secrets: this.secrets, ...machines };
        this.context = { ...hosts, ...(declaredSetup.length > 0 && { setup: this.createSetup(setup, hosts) }) };
        this.routes = {
            masters: routeArgs(routeTo(site, plan.masters.members), machines.hosts),
            marathon: routeArgs(routeToScheduler(site, "marathon"), machines.hosts),
            metronome: routeArgs(routeToScheduler(site, "metronome"), machines.hosts),
        };
        this.zookeeper = this.createZooKeeper();
        this.masters = this.createMasters();
        this.pools = this.createPools();
        this.createServicesBesideMesos();
        this.workloads = this.createWork();

        this.cluster = pulumi.output(Promise.all(this.registrations()).then(() => plan.cluster));
        this.endpoints = plan.endpoints;
        this.operator = { principal: plan.operator.principal, secret: this.secrets.value(plan.operator.secret) };
        this.authorities = certificates?.trusted ?? pulumi.output("");
        this.frameworks = Object.fromEntries(
            plan.frameworks.map(({ principal, secret }) => [principal, { secret: this.secrets.value(secret) }]),
        );
    }

    private createSetup(hosts: readonly HostSetupPlan[], site: HostSetupArgs["site"]): HostSetup {
        // Loaded only when it is needed, like the OpenStack SDK.
        // eslint-disable-next-line @typescript-eslint/no-require-imports
        const loaded = require("./shared/hostSetup") as typeof import("./shared/hostSetup");
        return new loaded.HostSetup("setup", { hosts, secret: this.readSecret, site }, this.options);
    }

    private createZooKeeper(): IZooKeeperEnsemble {
        const { zookeeper } = this.plan;
        return zookeeper.members.length > 0
            ? new ZooKeeperEnsemble("zookeeper", { ...zookeeper, site: this.context }, this.options)
            : ZooKeeperEnsemble.fromExisting(zookeeper.connect);
    }

    private createMasters(): IMesosMasters {
        const { masters } = this.plan;
        const { zookeeper, context } = this;
        return masters.members.length > 0
            ? new MesosMasters("masters", { ...masters, zookeeper, site: context }, this.options)
            : MesosMasters.fromExisting(masters.endpoints);
    }

    private createPools(): ReadonlyMap<string, AgentPool> {
        const { masters, context, servers, options } = this;
        const marathon = servers.marathon && endpointArgs(servers.marathon, this.readSecret);
        return new Map(
            this.plan.pools.map(({ name, agents }) => [
                name,
                new AgentPool(name, { agents, masters, site: context, ...(marathon && { marathon }) }, options),
            ]),
        );
    }

    /** Backups, monitoring and the autoscaler. */
    private createServicesBesideMesos(): void {
        const { plan, options } = this;
        const args = { site: this.context, after: this.quorum };
        if (plan.backups.length > 0) new HostBackups("backups", { members: plan.backups, ...args }, options);
        if (plan.autoscaler !== undefined)
            new Autoscaler("autoscaler", { members: [plan.autoscaler], ...args }, options);
        if (plan.monitoring !== undefined) new Monitoring("monitoring", { ...plan.monitoring, ...args }, options);
    }

    /** Settings of the masters, schedulers with their apps and jobs, discovery, and the site's own frameworks. */
    private createWork(): WorkloadOutputs {
        const { plan, work, servers, options } = this;
        const settings = this.createOperatorSettings();
        const secret = this.readSecret;
        const marathon = servers.marathon && {
            server: servers.marathon,
            secret,
            service: this.createScheduler("marathon"),
        };
        const metronome = servers.metronome && {
            server: servers.metronome,
            secret,
            service: this.createScheduler("metronome"),
        };
        this.createDiscovery(marathon?.service);
        if (marathon !== undefined) {
            // Apps are compared with the agents of the stack, or with those that the masters report.
            const agents = plan.pools.length === 0 ? { agents: this.mastersArgs() } : {};
            const confirmation = { cluster: plan.cluster, confirmed: plan.confirm === plan.cluster };
            new MarathonWork("marathon", { ...work, ...marathon, ...agents, ...confirmation }, options);
        }
        if (metronome !== undefined) new MetronomeWork("metronome", { ...work, ...metronome }, options);
        const site: WorkloadSite = {
            plan: plan.workloads,
            core: { zookeeper: this.zookeeper, masters: this.masters, site: this.context },
            work: work.workloads,
            marathon,
            metronome,
            pools: [...this.fixedPools.values()],
            settings,
            offered: [],
            options,
        };
        const outputs: Partial<WorkloadOutputs> = {
            ...(marathon && { marathon: endpointArgs(marathon.server, secret) }),
            ...(metronome && { metronome: endpointArgs(metronome.server, secret) }),
        };
        return Object.assign(outputs, ...workloadComponents.list().map((create) => create(site))) as WorkloadOutputs;
    }

    private createOperatorSettings(): pulumi.Resource[] {
        const { plan, work, fixedPools: pools } = this;
        if (work.quotas.length + work.weights.length + work.maintenance.length + work.reservations.length === 0)
            return [];
        const args = {
            ...work,
            masters: this.mastersArgs(),
            cluster: plan.cluster,
            confirmed: plan.confirm === plan.cluster,
            after: this.masters.ready,
            pools,
        };
        return [new OperatorSettings("settings", args, this.options)];
    }

    private createScheduler(kind: SchedulerPlan["kind"]): IScheduler {
        const { zookeeper, masters, context } = this;
        const scheduler = this.plan.schedulers.find((candidate) => candidate.kind === kind);
        const Service = kind === "marathon" ? MarathonService : MetronomeService;
        const after = kind === "metronome" ? this.createFirewalls(scheduler) : [];
        return scheduler === undefined
            ? Service.fromExisting()
            : new Service(kind, { ...scheduler, zookeeper, masters, after, site: context }, this.options);
    }

    /** @returns those on Metronome's own hosts, which it must not start without */
    private createFirewalls(metronome: SchedulerPlan | undefined): pulumi.Resource[] {
        const { firewalls: members = [] } = this.plan;
        if (metronome === undefined || members.length === 0) return [];
        const { ready } = new MetronomeFirewall("firewall", { members, site: this.context }, this.options);
        return ready.filter((_, index) => metronome.members.some(({ host }) => host === members[index]?.host));
    }

    private createDiscovery(marathon: IScheduler | undefined): void {
        const { loadBalancers, nameServers } = this.plan;
        const args = { site: this.context, after: [...this.quorum, ...(marathon?.ready ?? [])] };
        if (loadBalancers.length > 0)
            new LoadBalancer("load-balancer", { members: loadBalancers, ...args }, this.options);
        if (nameServers.length > 0) new Discovery("discovery", { members: nameServers, ...args }, this.options);
    }

    /** Nothing may depend on an elastic pool: the engine would refuse to delete its agents alone. */
    private get fixedPools(): ReadonlyMap<string, AgentPool> {
        const elastic = new Set(listElasticPools(this.plan).map(({ name }) => name));
        return new Map([...this.pools].filter(([name]) => !elastic.has(name)));
    }

    /** Marathon and Metronome, with the routes to them. */
    private get servers() {
        const { work, routes } = this;
        return {
            marathon: work.marathon && { ...work.marathon, route: routes.marathon },
            metronome: work.metronome && { ...work.metronome, route: routes.metronome },
        };
    }

    /** The services that all others need. */
    private get quorum(): readonly pulumi.Resource[] {
        return [...this.zookeeper.ready, ...this.masters.ready];
    }

    private mastersArgs(): MastersArgs {
        const { masters, operator } = this.plan;
        return {
            masters: this.masters.endpoints,
            connection: this.routes.masters,
            operator: { principal: operator.principal, secret: this.secrets.value(operator.secret) },
            ...(masters.tls && { tls: { mode: masters.tls.mode, ca: this.secrets.fillText(masters.tls.ca) } }),
        };
    }

    /** A secret of the site, or of the stack's configuration. */
    private readonly readSecret = (name: string): pulumi.Output<string> => {
        const value = this.secrets.has(name) ? this.secrets.value(name) : readStackSecret(name);
        if (value === undefined) throw new pulumi.RunError(`the stack has no secret ${name}`);
        return value;
    };

    /** The program must not end before large pools are registered: the SDK waits for outputs, not for future resources. */
    private registrations(): Promise<void>[] {
        return [...this.pools.values()].flatMap((pool) => pool.registered ?? []);
    }
}
