/** Plans the hosts of `workloads`: Work Queue's catalogs and framework, DDS, and the managers of validations and productions. */
import type { CampaignText, Work } from "../../programs/campaign/settings";
import type { ConfigText } from "../../programs/workqueue/settings";
import { renderTemplate } from "../render/templates";
import type { SiteConfig } from "../schema";
import { planAnalysis } from "./analysis";
import type { InstanceContext, PlanContext } from "./context";
import { ddsSecret, planDds } from "./dds";
import { planDeliveries } from "./delivery";
import { enabledUnit, jsonFile, managedDirectory, managedFile } from "./files";
import { frameworkPaths, frameworkSettings, planFramework, unitPath } from "./frameworkHosts";
import { resolveHosts, resolveMembers } from "./hosts";
import { makeHostSpec } from "./makeHostSpec";
import { workQueuePasswordSecret } from "./principals";
import { secretMark } from "./secrets";
import type { CampaignPlan, HostSpec, SecretPlan, WorkloadsPlan, WorkQueuePlan } from "./types";

type WorkQueueConfig = NonNullable<SiteConfig["workloads"]["workQueue"]>;
type CampaignKind = "validations" | "productions";
type CampaignConfig = SiteConfig["workloads"]["validations"][string] | SiteConfig["workloads"]["productions"][string];

const zookeeperSecret = "workqueue-zookeeper";
/** Debian's package of CCTools: catalog, makeflow, worker. */
export const cctoolsPackage = "coop-computing-tools";

const campaignKinds = ["validations", "productions"] as const;
const singular = { validations: "validation", productions: "production" } as const;
const titles = { validations: "Release validation", productions: "Monte Carlo production" } as const;

export function workloadSecrets({ workloads: { workQueue, dds } }: SiteConfig): SecretPlan[] {
    return [
        ...(dds ? [{ name: ddsSecret, length: 32 }] : []),
        ...(workQueue ? [{ name: zookeeperSecret, length: 32 }] : []),
        ...(workQueue?.authentication ? [{ name: workQueuePasswordSecret, length: 32 }] : []),
    ];
}

function catalogAddresses({ catalog }: WorkQueueConfig, hosts: PlanContext["hosts"]): string[] {
    const { existing, port } = catalog;
    return existing ?? resolveHosts(catalog.hosts ?? [], hosts).map(({ address }) => `${address}:${port}`);
}

const program = "mesos-workqueue";
const passwordFile = `${frameworkPaths(program).etc}/password`;

export function workQueueSettings(
    site: SiteConfig,
    config: WorkQueueConfig,
    { catalogs, ...place }: Omit<InstanceContext, "site"> & { readonly catalogs: readonly string[] },
): ConfigText {
    return frameworkSettings(program, site, config, place, {
        catalogs: [...catalogs],
        projects: config.projects,
        roles: Object.keys(config.roles).length === 0 ? undefined : config.roles,
        passwordFile: config.authentication ? passwordFile : undefined,
        passwordFileOnAgents: config.passwordFileOnAgents,
        pollSec: config.pollSec,
        sizes: config.sizes,
        ceiling: config.ceiling,
        idleSec: config.idleSec,
        lifeSec: config.lifeSec,
        startSec: config.startSec,
        avoid: config.avoid,
        worker: config.worker,
        vineWorker: config.vineWorker,
        projectWorkers: config.projectWorkers,
        arguments: config.arguments,
        environment: config.environment,
        container: config.container,
        volumes: config.volumes,
    });
}

function planCatalogs({ catalog, systemUser }: WorkQueueConfig, hosts: PlanContext["hosts"]): HostSpec[] {
    const { port, lifetimeSec, healthTimeoutSec } = catalog;
    const members = resolveMembers(catalog.hosts ?? [], hosts);
    const name = "workqueue-catalog";
    const stateDir = `/var/lib/${name}`;
    return resolveHosts(catalog.hosts ?? [], hosts).map((host) => {
        const unit = renderTemplate("workload.service", {
            title: "Work Queue catalog",
            user: systemUser,
            // By default, a catalog reports itself to public ones: `--update-host` keeps it to itself.
            command: `/usr/bin/catalog_server --port=${port} --lifetime=${lifetimeSec} --update-host=127.0.0.1 --history=${stateDir} --name=${host.address}`,
        });
        return makeHostSpec(host, {
            rollout: { tier: "workQueue/catalog", healthTimeoutSec },
            packages: [{ name: cctoolsPackage }],
            users: [{ name: systemUser }],
            directories: { [stateDir]: managedDirectory(systemUser) },
            files: {
                [unitPath(name)]: managedFile(unit),
                // The catalog never deletes its history and reads only the newest part.
                [`/etc/tmpfiles.d/${name}.conf`]: managedFile(`e ${stateDir} - - - 30d\n`),
            },
            units: { [`${name}.service`]: enabledUnit([unitPath(name)]) },
            service: { kind: "workQueueCatalog", port, members },
        });
    });
}

function planWorkQueue(config: WorkQueueConfig, context: PlanContext): WorkQueuePlan {
    const { site, hosts, servers } = context;
    const catalogs = catalogAddresses(config, hosts);
    const { authentication, systemUser } = config;
    const password = managedFile(secretMark(workQueuePasswordSecret), "0600", systemUser);
    const framework = planFramework(context, config, {
        kind: "workQueue",
        program,
        title: "Workers for Work Queue projects on Mesos",
        stateOwner: { user: "workqueue", secret: zookeeperSecret },
        settings: (address) => workQueueSettings(site, config, { catalogs, servers, address }),
        files: authentication ? { [passwordFile]: password } : {},
    });
    return {
        ...framework,
        catalogs: planCatalogs(config, hosts),
        catalogAddresses: catalogs,
        password: authentication ? workQueuePasswordSecret : undefined,
    };
}

/** The work of a campaign without its host, ports and folder. */
export function campaignWork(kind: CampaignKind, config: CampaignConfig): Work {
    const placement = ["host", "port", "statusPort", "dir"];
    const work = Object.entries(config).filter(([name]) => !placement.includes(name));
    return { kind: singular[kind], ...Object.fromEntries(work) } as Work;
}

/** The campaign's name in the catalog. */
export const campaignProjectName = (kind: CampaignKind, name: string): string => `${singular[kind]}-${name}`;

function planCampaign(
    kind: CampaignKind,
    name: string,
    config: CampaignConfig,
    workQueue: WorkQueueConfig,
    hosts: PlanContext["hosts"],
): CampaignPlan[] {
    const host = hosts.get(config.host);
    if (host === undefined) return [];
    const project = campaignProjectName(kind, name);
    const etc = "/etc/mesos-campaign";
    const paths = { settings: `${etc}/${project}.json`, password: `${etc}/${project}-password` };
    const dir = config.dir ?? `/var/lib/mesos-campaign/${project}`;
    const { authentication, systemUser } = workQueue;
    const { port, statusPort } = config;
    const settings: CampaignText = {
        name,
        dir,
        catalogs: catalogAddresses(workQueue, hosts),
        passwordFile: authentication ? paths.password : undefined,
        port,
        statusPort,
        work: campaignWork(kind, config),
    };
    const unitName = `mesos-campaign-${project}`;
    const files = {
        [paths.settings]: jsonFile(settings),
        ...(authentication && {
            [paths.password]: managedFile(secretMark(workQueuePasswordSecret), "0600", systemUser),
        }),
        [unitPath(unitName)]: managedFile(
            renderTemplate("workload.service", {
                title: `${titles[kind]} ${name}`,
                user: systemUser,
                command: `/usr/bin/mesos-campaign ${paths.settings}`,
            }),
        ),
    };
    const member = makeHostSpec(host, {
        rollout: { tier: `${singular[kind]}/${name}`, healthTimeoutSec: 60 },
        packages: [{ name: "mesos-campaign" }, { name: cctoolsPackage }],
        users: [{ name: systemUser }],
        directories: { [etc]: managedDirectory(), [dir]: managedDirectory(systemUser) },
        files,
        units: { [`${unitName}.service`]: enabledUnit(Object.keys(files)) },
        service: { kind: "campaign", port: statusPort, members: resolveMembers([host.name], hosts) },
    });
    return [{ name, kind: singular[kind], member, url: `http://${host.address}:${statusPort}/` }];
}

export function planWorkloads(context: PlanContext): WorkloadsPlan {
    const { workloads } = context.site;
    const { workQueue } = workloads;
    return {
        dds: planDds(context),
        analysis: planAnalysis(context),
        deliveries: planDeliveries(context),
        workQueue: workQueue && planWorkQueue(workQueue, context),
        campaigns: campaignKinds.flatMap((kind) =>
            Object.entries<CampaignConfig>(workloads[kind]).flatMap(([name, config]) =>
                workQueue === undefined ? [] : planCampaign(kind, name, config, workQueue, context.hosts),
            ),
        ),
    };
}
