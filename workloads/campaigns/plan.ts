/** Plans the managers of validations and productions. */
import { basename, isAbsolute } from "node:path/posix";
import { formatPath } from "../../site/fieldPath";
import { expandRanges } from "../../site/hostRanges";
import type { PlanContext } from "../../site/plan/context";
import { DATA_GUARD } from "../../site/services/backup/dataPlan";
import { enabledUnit, jsonFile, managedDirectory, managedFile, unitPath } from "../../site/plan/files";
import { resolveHosts, resolveMembers } from "../../site/plan/hosts";
import { makeHostSpec } from "../../site/plan/makeHostSpec";
import { domainUrl } from "../../site/plan/pages";
import { secretMark } from "../../site/plan/secrets";
import type { ManagedFile } from "../../site/plan/types";
import { renderTemplate } from "../../site/render/templates";
import type { SiteConfig } from "../../site/schema";
import { planProgram } from "../../site/workloads/hostProgram";
import type { ListParser, SiteFile } from "../../site/workloads/needs";
import { resolveRelease } from "../builds/plan/chains";
import { chainKeySecret } from "../builds/plan/logins";
import { workQueuePasswordSecret } from "../workQueue/agentFiles";
import { cctoolsPackage, cctoolsProgram } from "../workQueue/cctools";
import { catalogAddresses, type WorkQueueConfig, workQueueUrls } from "../workQueue/plan";
import { describeWorkerEnvironment } from "../workQueue/program/workerEnvironment";
import { planHandOver } from "./handOver";
import { campaignPaths, campaignUnit, SETTINGS_DIR } from "./paths";
import { identifyService } from "./program/identity";
import { parseInputList } from "./program/inputList";
import type { Campaign, Work } from "./program/settings";
import hostProgram from "./program.json";
import { PREFERRED_PORTS } from "./schema";
import type { CampaignPlan } from "./types";

type CampaignKind = "validations" | "productions";
type CampaignConfig = SiteConfig["workloads"]["validations"][string] | SiteConfig["workloads"]["productions"][string];

const campaignKinds = ["validations", "productions"] as const;
const singular = { validations: "validation", productions: "production" } as const;
const titles = { validations: "Release validation", productions: "Monte Carlo production" } as const;

/** Debian's package of Work Queue's manager library. */
const libraryPackage = "python3-workqueue";
/** An idle worker leaves up to 10 s late. The framework then needs an offer to start another. */
const WORKER_START_SEC = 25;

export interface DeclaredCampaign {
    readonly kind: CampaignKind;
    readonly name: string;
    readonly config: CampaignConfig;
}

export const listCampaigns = ({ workloads }: SiteConfig): DeclaredCampaign[] =>
    campaignKinds.flatMap((kind) =>
        Object.entries<CampaignConfig>(workloads[kind]).map(([name, config]) => ({ kind, name, config })),
    );

/** The work of a campaign without its host, ports, folder, workers and owners. */
export function campaignWork(kind: CampaignKind, config: CampaignConfig): Work {
    const placement = ["host", "port", "statusPort", "dir", "ownWorkers", "owners"];
    const work = Object.entries(config).filter(([name]) => !placement.includes(name));
    return { kind: singular[kind], ...Object.fromEntries(work) } as Work;
}

/** The campaign's name in the catalog. */
export const campaignProjectName = (kind: CampaignKind, name: string): string => `${singular[kind]}-${name}`;

/** The secret with which a campaign's owner reads and controls it. */
export const campaignTokenSecret = (kind: CampaignKind, name: string): string =>
    `campaign-${campaignProjectName(kind, name)}-token`;

export const hasOwnWorkers = ({ workloads, masters }: SiteConfig, { config }: DeclaredCampaign): boolean =>
    workloads.workQueue?.authentication === true && (config.ownWorkers ?? masters.existing === undefined);

/** The secret that only the campaign and its workers know. @returns undefined if it takes the site's workers */
export const findPasswordSecret = (site: SiteConfig, campaign: DeclaredCampaign): string | undefined =>
    hasOwnWorkers(site, campaign)
        ? `campaign-${campaignProjectName(campaign.kind, campaign.name)}-password`
        : undefined;

export const hasCredentials = ({ config }: Pick<DeclaredCampaign, "config">): boolean =>
    (config.credentials ?? []).length > 0;

/** Workers that somebody starts by hand need an option for TLS, so a campaign that may have some encrypts only if it must. */
export function chooseTls(site: SiteConfig, campaign: DeclaredCampaign): Campaign["tls"] {
    const declared = site.workloads.workQueue?.tls;
    if (declared !== undefined) return declared ? "required" : undefined;
    return site.masters.tls !== undefined && hasOwnWorkers(site, campaign) ? "wanted" : undefined;
}

/** The mount point of a host's data volume. */
function findDataMount({ hosts }: SiteConfig, host: string): string | undefined {
    for (const [range, entry] of Object.entries(hosts))
        if (entry.kind === "openstack" && entry.dataVolume !== undefined && expandRanges([range]).includes(host))
            return entry.dataVolume.mount;
    return undefined;
}

export const campaignDir = (site: SiteConfig, { kind, name, config }: DeclaredCampaign): string =>
    config.dir?.replace(/(?<=.)\/+$/, "") ??
    `${findDataMount(site, config.host) ?? "/var/lib"}/mesos-campaign/${campaignProjectName(kind, name)}`;

type PortField = keyof typeof PREFERRED_PORTS;

/** @returns undefined until the site has chosen a port that is left open */
export const findPort = (
    site: SiteConfig,
    { kind, name, config }: DeclaredCampaign,
    field: PortField,
): number | undefined => config[field] ?? site.chosenPorts?.[formatPath(["workloads", kind, name, field])];

export const portOf = (site: SiteConfig, campaign: DeclaredCampaign, field: PortField): number =>
    findPort(site, campaign, field) ?? PREFERRED_PORTS[field];

const parseList: ListParser = (text) => {
    const { inputs, faults, isCut } = parseInputList(text);
    return { entries: inputs, faults, isCut };
};

const locateFile = (project: string, file: string): string =>
    isAbsolute(file) ? file : `${campaignPaths(project).copies}/${basename(file)}`;

/** The files that come from the project's folder, each with its path on the host. */
export function listCopies({ kind, name, config }: DeclaredCampaign): (SiteFile & { readonly target: string })[] {
    const section = formatPath(["workloads", kind, name]);
    const project = campaignProjectName(kind, name);
    const files = config.files.map((file, index) => ({
        file,
        path: `${section}.files[${index}]`,
        target: locateFile(project, file),
    }));
    const list = "inputList" in config ? config.inputList : undefined;
    const target = campaignPaths(project).inputList;
    const lists = list === undefined ? [] : [{ file: list, path: `${section}.inputList`, target, parseList }];
    return [...files, ...lists].filter(({ file }) => !isAbsolute(file));
}

export const findProduction = (site: SiteConfig, name: string | undefined): DeclaredCampaign | undefined =>
    listCampaigns(site).find((campaign) => campaign.kind === "productions" && campaign.name === name);

/** The work with paths on the host in place of the project's files and of a production's name. */
function resolveWork({ kind, name, config }: DeclaredCampaign, site: SiteConfig): Work {
    const project = campaignProjectName(kind, name);
    const work = { ...campaignWork(kind, config), files: config.files.map((file) => locateFile(project, file)) };
    if (work.kind === "production") return work;
    const isListCopied = work.inputList !== undefined && !isAbsolute(work.inputList);
    const production = findProduction(site, work.inputsFrom);
    return {
        ...work,
        inputList: isListCopied ? campaignPaths(project).inputList : work.inputList,
        inputsFrom: production && campaignDir(site, production),
    };
}

function planReleases(
    name: string | undefined,
    project: string,
    { site, hosts }: Pick<PlanContext, "site" | "hosts">,
): Campaign["releases"] {
    const named = name === undefined ? undefined : resolveRelease(site, name);
    const store = site.workloads.builds?.store;
    if (named?.source === undefined || store === undefined) return undefined;
    const url = `http://${hosts.get(store.host)?.address}:${store.statusPort}/`;
    const identity = { part: project, keyFile: campaignPaths(project).chainKey };
    return { store: url, build: named.build, run: named.run, ...named.source, identity };
}

/** By address. A virtual machine needs no entry, because it calls itself as the stack file does. */
const listHostNames = ({ site, hosts }: Pick<PlanContext, "site" | "hosts">): Record<string, string> =>
    Object.fromEntries(
        Object.values(site.pools)
            .flatMap((pool) => resolveHosts(pool.hosts, hosts))
            .filter(({ vm }) => vm === undefined)
            .map(({ address, name }) => [address, name]),
    );

/** Of the agents that get workers. @returns undefined if this stack has none */
function findLargestDiskMiB({ pools }: SiteConfig, workQueue: WorkQueueConfig): number | undefined {
    const sizes = Object.entries(pools)
        .filter(([name]) => workQueue.pools?.includes(name) ?? true)
        .flatMap(([, pool]) => [pool, ...Object.values(pool.overrides)])
        .map(({ resources }) => resources?.diskMiB ?? 0);
    return Math.max(0, ...sizes) || undefined;
}

function planCampaign(
    campaign: DeclaredCampaign,
    workQueue: WorkQueueConfig,
    { site, hosts, siteFiles }: PlanContext,
): CampaignPlan[] {
    const { kind, name, config } = campaign;
    const host = hosts.get(config.host);
    if (host === undefined) return [];
    const project = campaignProjectName(kind, name);
    const paths = campaignPaths(project);
    const tokenSecret = campaignTokenSecret(kind, name);
    const dir = campaignDir(site, campaign);
    const { authentication, cctools, systemUser } = workQueue;
    const [port, statusPort] = [portOf(site, campaign, "port"), portOf(site, campaign, "statusPort")];
    const passwordSecret = findPasswordSecret(site, campaign);
    const isPrivate = passwordSecret !== undefined;
    const passwordFile = isPrivate ? paths.ownPassword : paths.password;
    const restrict = (file: ManagedFile): ManagedFile =>
        isPrivate ? { ...file, mode: file.mode.replace(/.$/, "0"), group: systemUser } : file;
    const copied = listCopies(campaign).flatMap(({ path, target }) => {
        const file = siteFiles?.get(path);
        return file === undefined ? [] : [[target, restrict(file)] as const];
    });
    const settings: Campaign = {
        name,
        dir,
        catalogs: catalogAddresses(workQueue, hosts),
        passwordFile: authentication ? passwordFile : undefined,
        isPrivate: isPrivate || undefined,
        tls: chooseTls(site, campaign),
        tokenFile: paths.token,
        hostNamesFile: paths.hostNames,
        python: cctools && cctoolsProgram(cctools, "python3"),
        replaceWorkerSec: workQueue.idleSec + WORKER_START_SEC,
        address: host.address,
        workerDiskMiB: findLargestDiskMiB(site, workQueue),
        frameworkUrls: workQueueUrls(workQueue, hosts),
        port,
        statusPort,
        releases: planReleases(config.release, project, { site, hosts }),
        workers: describeWorkerEnvironment(workQueue, project),
        projectFiles: listCopies(campaign)
            .map(({ target }) => target)
            .sort(),
        work: resolveWork(campaign, site),
    };
    const unitName = campaignUnit(project);
    const software = planProgram(hostProgram);
    const readAtStart = {
        ...software.files,
        ...Object.fromEntries(copied),
        [paths.identity]: managedFile(`# Digest of the settings that need a restart.\n${identifyService(settings)}\n`),
        ...(authentication && {
            [passwordFile]: managedFile(secretMark(passwordSecret ?? workQueuePasswordSecret), "0600", systemUser),
        }),
        [unitPath(unitName)]: managedFile(
            renderTemplate("workload.service", {
                title: `${titles[kind]} ${name}`,
                user: systemUser,
                guard: DATA_GUARD,
                command: `/usr/bin/mesos-campaign ${paths.settings}`,
            }),
        ),
    };
    const handOver = planHandOver(project, config, systemUser);
    const member = makeHostSpec(host, {
        rollout: { tier: `${singular[kind]}/${name}`, healthTimeoutSec: 60 },
        packages: [
            ...software.packages,
            ...(cctools === undefined ? [{ name: cctoolsPackage }, { name: libraryPackage }] : []),
            ...(cctools === undefined && settings.tls !== undefined ? [{ name: "openssl", isTool: true }] : []),
        ],
        users: [{ name: systemUser }],
        directories: {
            [SETTINGS_DIR]: managedDirectory(),
            ...(copied.some(([target]) => target !== paths.inputList) && { [paths.copies]: managedDirectory() }),
            [dir]: managedDirectory(systemUser),
        },
        files: {
            ...readAtStart,
            ...handOver.files,
            [paths.settings]: restrict(jsonFile(settings)),
            [paths.hostNames]: jsonFile(listHostNames({ site, hosts })),
            [paths.token]: managedFile(secretMark(tokenSecret), "0600", systemUser),
            ...(settings.releases && {
                [paths.chainKey]: managedFile(secretMark(chainKeySecret(project)), "0600", systemUser),
            }),
        },
        units: { [`${unitName}.service`]: enabledUnit(Object.keys(readAtStart)), ...handOver.units },
        service: { kind: "campaign", port: statusPort, members: resolveMembers([host.name], hosts) },
    });
    return [
        {
            name,
            kind: singular[kind],
            member,
            tokenSecret,
            passwordSecret,
            url: `http://${host.address}:${statusPort}/`,
            link: domainUrl(site, project),
        },
    ];
}

export function planCampaigns(context: PlanContext): CampaignPlan[] {
    const { site } = context;
    const { workQueue } = site.workloads;
    return workQueue === undefined
        ? []
        : listCampaigns(site).flatMap((campaign) => planCampaign(campaign, workQueue, context));
}
