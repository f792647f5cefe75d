/**
 * The components as the package exports them. Besides a `ComponentSite`, they accept two deprecated forms of arguments:
 *
 * - Chained: the ensemble begins a site, the masters name the ensemble and have the site's settings, and the others name the masters.
 * - Planned: a part of a site's plan with its `SiteContext`. A site that is declared as a whole creates its parts this way.
 */
import * as pulumi from "@pulumi/pulumi";
import { ComponentSite, type ComponentSiteArgs, draftOf } from "./componentSite";
import {
    Discovery as DiscoveryPart,
    type DiscoverySettings,
    LoadBalancer as LoadBalancerPart,
    type LoadBalancerSettings,
} from "./discovery/discovery";
import { MarathonService as MarathonPart, type MarathonSettings } from "./marathon/marathonService";
import { AgentPool as PoolPart, type PoolSettings } from "./mesos/agentPool";
import { type AgentPoolArgs, createAgents, type IAgentPool } from "./mesos/agents";
import { createMasters, type IMesosMasters, type MasterEndpoint, type MesosMastersArgs } from "./mesos/masters";
import { MesosMasters as MastersPart, type MastersSettings } from "./mesos/mesosMasters";
import { MetronomeService as MetronomePart, type MetronomeSettings } from "./metronome/metronomeService";
import { Monitoring as MonitoringPart, type MonitoringSettings } from "./monitoring/monitoring";
import { createMonitors, type MonitoringArgs } from "./monitoring/monitors";
import type { DeclaredHost } from "./shared/host";
import { createScheduler, type IScheduler, type SchedulerServiceArgs } from "./shared/schedulerService";
import { createServices, type ServiceGroupArgs } from "./shared/serviceGroup";
import type { SiteContext } from "./shared/serviceHost";
import { findSite, NO_SITE } from "./site/part";
import { createEnsemble, type IZooKeeperEnsemble, type ZooKeeperEnsembleArgs } from "./zookeeper/ensemble";
import { ZooKeeperEnsemble as EnsemblePart, type ZooKeeperSettings } from "./zookeeper/zooKeeperEnsemble";

type Options = pulumi.ComponentResourceOptions;
type Resources = readonly pulumi.Resource[];

const SETTINGS = [
    "authentication",
    "backup",
    "certificates",
    "cluster",
    "confirm",
    "distribution",
    "domain",
    "frameworks",
    "givenSecrets",
    "nodejs",
    "readers",
    "secrets",
    "ssh",
    "taskUsers",
] as const;

export type ZooKeeperDeclaration = Omit<ZooKeeperSettings, "site"> &
    Pick<ComponentSiteArgs, "cluster" | "confirm" | "ssh" | "certificates" | "secrets" | "givenSecrets">;

export interface MastersDeclaration
    extends Omit<MastersSettings, "site">, Pick<ComponentSiteArgs, (typeof SETTINGS)[number]> {
    /** @deprecated Pass a `ComponentSite` as `site`. */
    readonly zookeeper: ZooKeeperEnsemble;
    readonly distribution: NonNullable<ComponentSiteArgs["distribution"]>;
}

type Chained<Settings> = Omit<Settings, "site"> & {
    /** @deprecated Pass a `ComponentSite` as `site`. */
    readonly masters: MesosMasters;
};

export type PoolDeclaration = Chained<PoolSettings> & { readonly hosts: readonly DeclaredHost[] };
export type MarathonDeclaration = Chained<MarathonSettings>;
export type MetronomeDeclaration = Chained<MetronomeSettings>;
export type DiscoveryArgs = Required<ServiceGroupArgs>;

const PLANNED = { site: NO_SITE } as never;

const isPlanned = (args: object): args is { readonly site: SiteContext } =>
    "site" in args && "plan" in Object(args.site);

/** Replaces the argument that names another component with the site of that component. */
function followChain(args: object, link: string): { readonly site: ComponentSite } {
    const { [link]: part, ...fields } = args as Record<string, object | undefined>;
    const site = part && findSite(part);
    if (site !== undefined) return { ...fields, site };
    throw new pulumi.RunError(
        "the component belongs to no site\n  fix: pass a ComponentSite as `site`; to extend a MesosSite, add to its declaration",
    );
}

const joinMasters = <Settings extends object>(args: Settings | Chained<Settings>): Settings =>
    ("site" in args ? args : followChain(args, "masters")) as Settings;

/** Moves the site's settings from the arguments to their site, whose cluster is named after the component by default. */
function moveSettings(args: { readonly site: ComponentSite }, type: string, name: string): typeof args {
    const select = (isSetting: boolean): object =>
        Object.fromEntries(Object.entries(args).filter(([key]) => SETTINGS.some((one) => one === key) === isSetting));
    const draft = draftOf(args.site);
    draft.addSettings(select(true), `${type} "${name}"`);
    draft.defaultCluster = name;
    return { ...select(false), site: args.site };
}

function requirePlanned<T>(planned: T | undefined, field: string, instead: string): T {
    if (planned !== undefined) return planned;
    throw new pulumi.RunError(`\`${field}\` is not known before the site is planned\n  fix: use \`${instead}\``);
}

const beginSite = (name: string, args: ZooKeeperSettings | ZooKeeperDeclaration, opts?: Options): ZooKeeperSettings =>
    "site" in args
        ? args
        : moveSettings({ ...args, site: new ComponentSite(name, {}, opts) }, "ZooKeeperEnsemble", name);

const joinEnsemble = (name: string, args: MastersSettings | MastersDeclaration): MastersSettings =>
    "site" in args ? args : moveSettings(followChain(args, "zookeeper"), "MesosMasters", name);

/** A ZooKeeper server on each of an odd number of hosts, in one quorum. */
export class ZooKeeperEnsemble extends EnsemblePart implements IZooKeeperEnsemble {
    readonly #planned: IZooKeeperEnsemble | undefined;

    public constructor(
        name: string,
        args: ZooKeeperSettings | ZooKeeperDeclaration | ZooKeeperEnsembleArgs,
        opts?: Options,
    ) {
        super(name, isPlanned(args) ? PLANNED : beginSite(name, args, opts), opts);
        if (!isPlanned(args)) return;
        this.#planned = createEnsemble(this, args, name);
        this.registerOutputs({ connect: args.connect });
    }

    /** @deprecated Use `connectString`: this throws unless the ensemble was created from a plan. */
    public get connect(): string {
        return requirePlanned(this.#planned, "connect", "connectString").connect;
    }

    public get ready(): Resources {
        return this.#planned?.ready ?? [this];
    }

    /** @deprecated Only an ensemble that was created from a plan has it. */
    public get root(): pulumi.Resource | undefined {
        return this.#planned?.root;
    }

    /** @deprecated Use the argument `existing`. */
    public static fromExisting(connect: string): IZooKeeperEnsemble {
        return { connect, ready: [] };
    }
}

/** Mesos masters with one replicated log, on an odd number of hosts. */
export class MesosMasters extends MastersPart implements IMesosMasters {
    readonly #planned: IMesosMasters | undefined;

    public constructor(name: string, args: MastersSettings | MastersDeclaration | MesosMastersArgs, opts?: Options) {
        super(name, isPlanned(args) ? PLANNED : joinEnsemble(name, args), opts);
        if (isPlanned(args)) this.#planned = createMasters(this, args);
    }

    /** @deprecated Use `api.masters`: this throws unless the masters were created from a plan. */
    public get endpoints(): readonly MasterEndpoint[] {
        return requirePlanned(this.#planned, "endpoints", "api.masters").endpoints;
    }

    public get ready(): Resources {
        return this.#planned?.ready ?? [this];
    }

    /** @deprecated Use the argument `existing`. */
    public static fromExisting(endpoints: readonly MasterEndpoint[]): IMesosMasters {
        return { endpoints, ready: [] };
    }
}

/** Agents with the same settings. An agent that leaves the pool is drained before its host is removed. */
export class AgentPool extends PoolPart implements IAgentPool {
    public readonly registered: IAgentPool["registered"];

    public constructor(name: string, args: PoolSettings | PoolDeclaration | AgentPoolArgs, opts?: Options) {
        super(name, isPlanned(args) ? PLANNED : joinMasters<PoolSettings>(args), opts);
        if (isPlanned(args)) this.registered = createAgents(this, args).registered;
    }
}

/** Marathon on the site's hosts. */
export class MarathonService extends MarathonPart implements IScheduler {
    readonly #planned: IScheduler | undefined;

    public constructor(
        name: string,
        args: MarathonSettings | MarathonDeclaration | SchedulerServiceArgs,
        opts?: Options,
    ) {
        super(name, isPlanned(args) ? PLANNED : joinMasters<MarathonSettings>(args), opts);
        if (isPlanned(args)) this.#planned = createScheduler(this, args);
    }

    public get ready(): Resources {
        return this.#planned?.ready ?? [this];
    }

    /** @deprecated Use the argument `existing`. */
    public static fromExisting(): IScheduler {
        return { ready: [] };
    }
}

/** Metronome on the site's hosts. */
export class MetronomeService extends MetronomePart implements IScheduler {
    readonly #planned: IScheduler | undefined;

    public constructor(
        name: string,
        args: MetronomeSettings | MetronomeDeclaration | SchedulerServiceArgs,
        opts?: Options,
    ) {
        super(name, isPlanned(args) ? PLANNED : joinMasters<MetronomeSettings>(args), opts);
        if (isPlanned(args)) this.#planned = createScheduler(this, args);
    }

    public get ready(): Resources {
        return this.#planned?.ready ?? [this];
    }

    /** @deprecated Use the argument `existing`. */
    public static fromExisting(): IScheduler {
        return { ready: [] };
    }
}

/** Prometheus with the site's alert rules on `hosts`, and the node exporter on every host of the site. */
export class Monitoring extends MonitoringPart {
    public constructor(name: string, args: MonitoringSettings | MonitoringArgs, opts?: Options) {
        super(name, isPlanned(args) ? PLANNED : args, opts);
        if (isPlanned(args)) createMonitors(this, args);
    }
}

/** HAProxy, configured from the labels of Marathon apps. */
export class LoadBalancer extends LoadBalancerPart {
    readonly #planned: Resources | undefined;

    public constructor(name: string, args: LoadBalancerSettings | DiscoveryArgs, opts?: Options) {
        super(name, isPlanned(args) ? PLANNED : args, opts);
        if (isPlanned(args)) this.#planned = createServices(this, args);
    }

    public get ready(): Resources {
        return this.#planned ?? [this];
    }
}

/** Name servers that resolve apps and the leading master. */
export class Discovery extends DiscoveryPart {
    readonly #planned: Resources | undefined;

    public constructor(name: string, args: DiscoverySettings | DiscoveryArgs, opts?: Options) {
        super(name, isPlanned(args) ? PLANNED : args, opts);
        if (isPlanned(args)) this.#planned = createServices(this, args);
    }

    public get ready(): Resources {
        return this.#planned ?? [this];
    }
}
