/** Registers the resources of a planned site. */
import * as pulumi from "@pulumi/pulumi";
import type { MastersArgs, RouteArgs } from "../../provider/sdk";
import type { HostSetupPlan, SitePlan } from "../../site";
import { findLeavingServers } from "../../site/deployed/leaving";
import { DeployedPackages } from "../../site/deployed/packages";
import { listElasticPools, listPoolHosts } from "../../site/plan/elastic";
import { declaredPrincipals, principalSecret } from "../../site/plan/principals";
import { routeTo, routeToScheduler } from "../../site/plan/routes";
import type { WorkPlan } from "../../site/plan/work";
import type { ProgramWork } from "../../site/programWork";
import type { ServicePart } from "../../site/services/service";
import { MarathonWork } from "../marathon/marathonWork";
import { type AgentPoolArgs, type IAgentPool, waitForAgents } from "../mesos/agents";
import type { IMesosMasters, MesosMastersArgs } from "../mesos/masters";
import { createOperatorSettings } from "../mesos/operatorSettings";
import { MetronomeWork } from "../metronome/metronomeWork";
import type { SiteCloud } from "../openstack";
import type { ProgramCloud } from "../openstack/programCloud";
import { SiteCertificates } from "../shared/certificates";
import { closeAgents, findLeavingAgents } from "../shared/departures";
import { Firewall } from "../shared/firewalls";
import { settleFormerServices } from "../shared/formerServices";
import { type IHost, routeArgs } from "../shared/host";
import type { HostSetup, HostSetupArgs } from "../shared/hostSetup";
import { previewImages } from "../shared/imagePreview";
import { findLaggingHosts } from "../shared/laggingHosts";
import { waitForRegistration, waitWithoutDependency } from "../shared/outputs";
import type { IScheduler, SchedulerServiceArgs } from "../shared/schedulerService";
import { findScope, scopedName } from "../shared/scope";
import { SiteSecrets } from "../shared/secrets";
import type { SiteContext } from "../shared/serviceHost";
import type { GivenSecrets } from "../shared/stackConfig";
import type { PlannedSite } from "../shared/stackFile";
import { readRecorded } from "../shared/stackState";
import { TeamKeys } from "../shared/teamKeys";
import type { RunCheck } from "../shared/guard";
import { endpointArgs, type PoolWait, type ProgramResources } from "../shared/work";
import { createWorkData, type DataLookup } from "../shared/workData";
import { workloadComponents, type WorkloadOutputs, type WorkloadSite } from "../workload";
import type { IZooKeeperEnsemble, ZooKeeperEnsembleArgs } from "../zookeeper/ensemble";
import { CoreServices } from "./coreServices";
import type { MissingAddresses } from "./missingAddresses";
import { createRecord, type ProgramRecord } from "./record";
import { createHosts } from "./siteHosts";

type Options = pulumi.ComponentResourceOptions;
type SchedulerKind = "marathon" | "metronome";
export type Pool = pulumi.Resource & IAgentPool;

/** Where the resources of a site go: into new components, or into those that the program has declared. */
export interface Layout {
    /** The component that has the site's scope. @default - the site is the stack's own */
    readonly owner?: pulumi.Resource;
    /** Options of the components that belong to the whole site, or to one of its parts. */
    optionsFor(part: "site" | "masters" | SchedulerKind): Options;
    /** @default - the program has declared no hosts of its own */
    readonly hosts?: ReadonlyMap<string, IHost & { readonly component?: pulumi.Resource }>;
    readonly cloud?: ProgramCloud;
    /** @default - the stack file declares all work */
    readonly program?: ProgramResources;
    /** @default - the stack file declares the site */
    readonly record?: ProgramRecord;
    /** No verb opens such a site. @default false */
    readonly isEnsembleOnly?: boolean;
    /** Called if the plan needs ports first. Their project is a child of the owner, so the owner cannot wait for the plan. */
    readonly releaseOwner?: () => void;
    /** Each of these registers the resources of a part. `options` are for a new component. */
    zookeeper(args: ZooKeeperEnsembleArgs, options: Options): IZooKeeperEnsemble;
    masters(args: MesosMastersArgs, options: Options): IMesosMasters;
    pool(name: string, args: AgentPoolArgs, options: Options): Pool;
    scheduler(kind: SchedulerKind, args: SchedulerServiceArgs, options: Options): IScheduler;
    /** The parent of the services of a part. */
    component(part: ServicePart, options: Options): pulumi.Resource;
}

/** A site that has passed its checks. */
export interface PreparedSite {
    readonly site: PlannedSite;
    /** Without the absent hosts of elastic pools. */
    readonly plan: SitePlan;
    readonly work: WorkPlan;
    /** Undefined if no host has steps, not even an absent one. */
    readonly setup: readonly HostSetupPlan[] | undefined;
    readonly cloud: SiteCloud | undefined;
    readonly checkRun: RunCheck | undefined;
    readonly missing: MissingAddresses;
    /** Plans the work again. @param earlier its warnings are not repeated */
    readonly planWork: (program: ProgramWork, earlier: WorkPlan) => WorkPlan;
}

/** A registered site: ZooKeeper, masters, agent pools, schedulers, monitoring, backups, and the site's work. */
export class Site {
    public readonly zookeeper: IZooKeeperEnsemble;
    public readonly masters: IMesosMasters;
    /** By name. */
    public readonly pools: ReadonlyMap<string, Pool>;
    public readonly schedulers: Partial<Record<SchedulerKind, IScheduler>> = {};
    /** The cluster's name, when all agents are registered with the engine. */
    public readonly cluster: pulumi.Output<string>;
    /** Addresses of the site's servers, by kind. */
    public readonly endpoints: SitePlan["endpoints"];
    /** The credential for Mesos' operator API. */
    public readonly operator: { readonly principal: string; readonly secret: pulumi.Output<string> };
    /** Certificates of the site's own authority, PEM; empty if it has none. */
    public readonly authorities: pulumi.Output<string>;
    /** Secrets of the frameworks and readers, by principal. */
    public readonly frameworks: Readonly<Record<string, { readonly secret: pulumi.Output<string> }>>;
    public readonly workloads: WorkloadOutputs;

    /** What further components of the site need. */
    public readonly context: SiteContext;
    public readonly plan: SitePlan;
    /** Resolves when the checks before the run have passed. @default - there are none */
    public readonly gate: Promise<void> | undefined;
    /** For values of the plan that leave the site: makes the texts with a missing address unknown. */
    public readonly tie: MissingAddresses["tie"];
    public readonly work: WorkPlan;
    public readonly planWork: PreparedSite["planWork"];
    /** @default - the site has no such server */
    public marathonWork?: MarathonWork;
    public metronomeWork?: MetronomeWork;

    private readonly agentsClosed: Promise<void>;
    private readonly routes: Readonly<Record<"masters" | "balancers" | SchedulerKind, RouteArgs | undefined>>;
    private readonly given: GivenSecrets;
    private readonly secrets: SiteSecrets;
    private readonly services: CoreServices;

    public constructor(
        prepared: PreparedSite,
        private readonly layout: Layout,
    ) {
        const { site, plan, work, setup, checkRun, missing } = prepared;
        this.given = site.secrets;
        this.plan = plan;
        this.work = work;
        this.planWork = prepared.planWork;
        this.tie = missing.tie;

        const machines = createHosts(prepared, layout.hosts);
        this.gate = checkRun && (machines.gate ?? checkRun([]));

        const { options, scoped } = this;
        const recorded = site.state.isOutdated === true ? [] : readRecorded(findScope(layout.owner));
        const { leaving, departures } = findLeavingAgents(plan, layout.owner);
        const certificates =
            plan.certificates &&
            new SiteCertificates(
                scoped("certificates"),
                plan.certificates,
                findLaggingHosts(plan, recorded),
                machines.hosts,
                options,
            );
        this.secrets = new SiteSecrets(
            scoped("secrets"),
            plan.secrets,
            this.given.value,
            certificates?.values,
            findLeavingServers(plan, recorded),
            options,
            (secrets) => createRecord(site, work, layout.record, secrets, certificates?.trusted),
            site.choices,
            Promise.resolve(this.gate).then(() =>
                settleFormerServices(plan, readRecorded(findScope(layout.owner)), layout.owner),
            ),
            departures,
        );
        const packages = new DeployedPackages(readRecorded(findScope(layout.owner)));
        const hosts = { plan, packages, secrets: this.secrets, lacksAddresses: !missing.isEmpty, ...machines };
        this.routes = {
            masters: routeArgs(routeTo(site, plan.masters.members), machines.hosts),
            balancers: routeArgs(routeTo(site, plan.services.loadBalancer), machines.hosts),
            marathon: routeArgs(routeToScheduler(site, "marathon"), machines.hosts),
            metronome: routeArgs(routeToScheduler(site, "metronome"), machines.hosts),
        };
        const marathon = this.servers.marathon && endpointArgs(this.servers.marathon, this.readSecret);
        const context = { ...hosts, marathon, departures, setup: setup && this.createSetup(setup, hosts) };
        this.context = { ...context, firewalls: this.createFirewalls(context) };
        if (plan.authorizedKeys !== undefined) new TeamKeys(scoped("keys"), plan, this.context, options);
        this.zookeeper = this.createZooKeeper();
        this.masters = this.createMasters();
        this.agentsClosed = closeAgents(leaving, this, layout.owner);
        this.pools = this.createPools();
        this.services = new CoreServices({
            plan: plan.services,
            site: this.context,
            scoped,
            optionsFor: (parent) => this.optionsFor(parent),
            createPart: (part) => layout.component(part, options),
        });
        this.services.createAfter("nothing", []);
        this.services.createAfter("quorum", this.quorum);
        const timers = this.services.ready.dataBackup ?? [];
        const data = { declaration: site.site, plan, site: this.context, pools: [...this.fixedPools.values()], timers };
        this.workloads = this.createWork(createWorkData(scoped("data"), data, options));
        previewImages(work.images, { site: this.context, pools: plan.pools, owner: layout.owner, locate: site.locate });

        // The program must not end before large pools are registered: the SDK waits for outputs, not for future resources.
        const registered = [...this.pools.values()].flatMap((pool) => pool.registered ?? []);
        this.cluster = pulumi.output(Promise.all([this.agentsClosed, ...registered]).then(() => plan.cluster));
        this.endpoints = plan.endpoints;
        this.operator = { principal: plan.operator.principal, secret: this.secrets.value(plan.operator.secret) };
        this.authorities = certificates?.trusted ?? pulumi.output("");
        this.frameworks = Object.fromEntries(
            declaredPrincipals(site.site).map((name) => [name, { secret: this.secrets.value(principalSecret(name)) }]),
        );
    }

    private createSetup(hosts: readonly HostSetupPlan[], site: HostSetupArgs["site"]): HostSetup {
        // Loaded only when it is needed, like the OpenStack SDK.
        // oxlint-disable-next-line typescript/no-require-imports
        const loaded = require("../shared/hostSetup") as typeof import("../shared/hostSetup");
        const recorded = readRecorded(findScope(this.layout.owner));
        const disposable = new Set(listElasticPools(this.plan).flatMap(listPoolHosts));
        return new loaded.HostSetup(
            this.scoped("setup"),
            { hosts, secret: this.readSecret, site, recorded, disposable },
            this.options,
        );
    }

    private createZooKeeper(): IZooKeeperEnsemble {
        const { zookeeper } = this.plan;
        return zookeeper.members.length > 0
            ? this.layout.zookeeper({ ...zookeeper, site: this.context }, this.options)
            : { connect: zookeeper.connect, ready: [] };
    }

    private createMasters(): IMesosMasters {
        const { masters } = this.plan;
        const { zookeeper, context } = this;
        return masters.members.length > 0
            ? this.layout.masters({ ...masters, zookeeper, site: context }, this.options)
            : { endpoints: masters.endpoints, ready: [] };
    }

    private createPools(): ReadonlyMap<string, Pool> {
        const { masters, context, options } = this;
        const { marathon } = context;
        return new Map(
            this.plan.pools.map(({ name, agents }) => [
                name,
                this.layout.pool(name, { agents, masters, site: context, ...(marathon && { marathon }) }, options),
            ]),
        );
    }

    /** Settings of the masters, schedulers with their apps and jobs, discovery, and the site's own frameworks. */
    private createWork(dataOf: DataLookup): WorkloadOutputs {
        const { plan, work, servers, options, scoped } = this;
        const settings = this.createOperatorSettings();
        const secret = this.readSecret;
        const scheduler = servers.marathon && {
            server: servers.marathon,
            secret,
            service: this.createScheduler("marathon"),
        };
        const metronome = servers.metronome && {
            server: servers.metronome,
            secret,
            service: this.createScheduler("metronome"),
        };
        this.services.createAfter("marathon", [...this.quorum, ...(scheduler?.service.ready ?? [])]);
        const changed = Promise.allSettled((this.services.ready.loadBalancer ?? []).map(waitForRegistration));
        const balancers = work.balancers && { ...work.balancers, route: this.routes.balancers, changed };
        const marathon = scheduler && { ...scheduler, balancers };
        const waitForPools: PoolWait = (names) =>
            Promise.all([this.agentsClosed, ...names.flatMap((name) => this.pools.get(name) ?? []).map(waitForAgents)]);
        const shared = { ...work, waitForPools, program: this.layout.program };
        if (marathon !== undefined) {
            // Apps are compared with the agents of the stack, or with those that the masters report.
            const agents = plan.pools.length === 0 ? { agents: this.mastersArgs() } : { mesos: this.mastersArgs() };
            const confirmation = { cluster: plan.cluster, confirm: plan.confirm };
            const args = { ...shared, ...marathon, ...agents, ...confirmation };
            this.marathonWork = new MarathonWork(scoped("marathon"), args, options);
        }
        this.metronomeWork = metronome && new MetronomeWork(scoped("metronome"), { ...shared, ...metronome }, options);
        const site: WorkloadSite = {
            plan: plan.workloads,
            core: { zookeeper: this.zookeeper, masters: this.masters, site: this.context },
            work: work.workloads,
            marathon,
            pools: [...this.fixedPools.values()],
            dataOf,
            settings,
            offered: [],
            options,
            scoped,
        };
        const outputs: Partial<WorkloadOutputs> = {
            ...(marathon && { marathon: endpointArgs(marathon.server, secret) }),
            ...(metronome && { metronome: endpointArgs(metronome.server, secret) }),
        };
        return Object.assign(outputs, ...workloadComponents.list().map((create) => create(site))) as WorkloadOutputs;
    }

    private createOperatorSettings(): pulumi.Resource[] {
        const { plan, work, fixedPools: pools } = this;
        const { cluster, confirm } = plan;
        const args = { ...work, masters: this.mastersArgs(), cluster, confirm, after: this.masters.ready, pools };
        return createOperatorSettings(this.scoped("settings"), args, this.options);
    }

    private createScheduler(kind: SchedulerKind): IScheduler {
        const { zookeeper, masters, context } = this;
        const scheduler = this.plan.schedulers.find((candidate) => candidate.kind === kind);
        const args = scheduler && { ...scheduler, zookeeper, masters, site: context };
        this.schedulers[kind] = args === undefined ? { ready: [] } : this.layout.scheduler(kind, args, this.options);
        return this.schedulers[kind];
    }

    private createFirewalls(site: SiteContext): SiteContext["firewalls"] {
        const { firewalls: members = [] } = this.plan;
        if (members.length === 0) return undefined;
        const formerParent = this.layout.optionsFor("metronome").parent;
        return new Firewall(this.scoped("firewall"), { members, site, formerParent }, this.options).loaded;
    }

    /** Resources wait for their parents, so the gate holds back the whole site. */
    private optionsFor(part: Parameters<Layout["optionsFor"]>[0]): Options {
        const options = this.layout.optionsFor(part);
        return this.gate ? pulumi.mergeOptions(options, { dependsOn: waitWithoutDependency(this.gate) }) : options;
    }

    private get options(): Options {
        return this.optionsFor("site");
    }

    private readonly scoped = (name: string): string => scopedName(this.layout.owner, name);

    /** Nothing may depend on an elastic pool: the engine would refuse to delete its agents alone. */
    public get fixedPools(): ReadonlyMap<string, Pool> {
        const elastic = new Set(listElasticPools(this.plan).map(({ name }) => name));
        return new Map([...this.pools].filter(([name]) => !elastic.has(name)));
    }

    /** Marathon and Metronome, with the routes to them. */
    public get servers() {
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

    public mastersArgs(): MastersArgs {
        const { masters, operator } = this.plan;
        return {
            masters: this.masters.endpoints,
            connection: this.routes.masters,
            operator: { principal: operator.principal, secret: this.secrets.value(operator.secret) },
            ...(masters.tls && { tls: { mode: masters.tls.mode, ca: this.secrets.fillText(masters.tls.ca) } }),
        };
    }

    /** A secret of the site, generated or given. */
    public readonly readSecret = (name: string): pulumi.Output<string> => {
        const value = this.secrets.has(name) ? this.secrets.value(name) : this.given.value(name);
        if (value === undefined) throw new pulumi.RunError(`the stack has no secret ${name}`);
        return value;
    };
}
