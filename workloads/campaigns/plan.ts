/** Plans the managers of validations and productions. */
import { basename, isAbsolute } from "node:path/posix";
import type { PlanContext } from "../../site/plan/context";
import { enabledUnit, jsonFile, managedDirectory, managedFile, unitPath } from "../../site/plan/files";
import { resolveMembers } from "../../site/plan/hosts";
import { makeHostSpec } from "../../site/plan/makeHostSpec";
import { secretMark } from "../../site/plan/secrets";
import { renderTemplate } from "../../site/render/templates";
import type { SiteConfig } from "../../site/schema";
import { planProgram } from "../../site/workloads/hostProgram";
import { catalogAddresses, cctoolsPackage, type WorkQueueConfig, workQueuePasswordSecret } from "../workQueue/plan";
import { identifyService } from "./program/identity";
import type { Campaign, Work } from "./program/settings";
import hostProgram from "./program.json";
import type { CampaignPlan } from "./types";

type CampaignKind = "validations" | "productions";
type CampaignConfig = SiteConfig["workloads"]["validations"][string] | SiteConfig["workloads"]["productions"][string];

const campaignKinds = ["validations", "productions"] as const;
const singular = { validations: "validation", productions: "production" } as const;
const titles = { validations: "Release validation", productions: "Monte Carlo production" } as const;

/** Debian's package of Work Queue's manager library. */
const libraryPackage = "python3-workqueue";
/** Time for the framework to notice that a worker has left, get an offer and start another. */
const WORKER_START_SEC = 15;

export interface DeclaredCampaign {
    readonly kind: CampaignKind;
    readonly name: string;
    readonly config: CampaignConfig;
}

export const listCampaigns = ({ workloads }: SiteConfig): DeclaredCampaign[] =>
    campaignKinds.flatMap((kind) =>
        Object.entries<CampaignConfig>(workloads[kind]).map(([name, config]) => ({ kind, name, config })),
    );

/** The work of a campaign without its host, ports and folder. */
export function campaignWork(kind: CampaignKind, config: CampaignConfig): Work {
    const placement = ["host", "port", "statusPort", "dir"];
    const work = Object.entries(config).filter(([name]) => !placement.includes(name));
    return { kind: singular[kind], ...Object.fromEntries(work) } as Work;
}

/** The campaign's name in the catalog. */
export const campaignProjectName = (kind: CampaignKind, name: string): string => `${singular[kind]}-${name}`;

/** The secret with which a campaign's owner reads and controls it. */
export const campaignTokenSecret = (kind: CampaignKind, name: string): string =>
    `campaign-${campaignProjectName(kind, name)}-token`;

function planCampaign(
    { kind, name, config }: DeclaredCampaign,
    workQueue: WorkQueueConfig,
    { hosts, siteFiles }: PlanContext,
): CampaignPlan[] {
    const host = hosts.get(config.host);
    if (host === undefined) return [];
    const project = campaignProjectName(kind, name);
    const etc = "/etc/mesos-campaign";
    const paths = {
        settings: `${etc}/${project}.json`,
        password: `${etc}/${project}-password`,
        token: `${etc}/${project}.token`,
        identity: `${etc}/${project}.identity`,
    };
    const tokenSecret = campaignTokenSecret(kind, name);
    const dir = config.dir ?? `/var/lib/mesos-campaign/${project}`;
    const { authentication, systemUser } = workQueue;
    const { port, statusPort } = config;
    const copies = `${etc}/${project}.files`;
    const pathOnHost = (file: string): string => (isAbsolute(file) ? file : `${copies}/${basename(file)}`);
    const copied = config.files.flatMap((file) => {
        const text = siteFiles?.get(file);
        // Not the mode in the checkout, which some systems do not keep.
        return text === undefined
            ? []
            : [[pathOnHost(file), managedFile(text, text.startsWith("#!") ? "0755" : "0644")] as const];
    });
    const settings: Campaign = {
        name,
        dir,
        catalogs: catalogAddresses(workQueue, hosts),
        passwordFile: authentication ? paths.password : undefined,
        tokenFile: paths.token,
        replaceWorkerSec: workQueue.idleSec + WORKER_START_SEC,
        port,
        statusPort,
        work: { ...campaignWork(kind, config), files: config.files.map(pathOnHost) },
    };
    const unitName = `mesos-campaign-${project}`;
    const software = planProgram(hostProgram);
    const readAtStart = {
        ...software.files,
        ...Object.fromEntries(copied),
        [paths.identity]: managedFile(`# Digest of the settings that need a restart.\n${identifyService(settings)}\n`),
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
        packages: [...software.packages, { name: cctoolsPackage }, { name: libraryPackage }],
        users: [{ name: systemUser }],
        directories: {
            [etc]: managedDirectory(),
            ...(copied.length > 0 && { [copies]: managedDirectory() }),
            [dir]: managedDirectory(systemUser),
        },
        files: {
            ...readAtStart,
            [paths.settings]: jsonFile(settings),
            [paths.token]: managedFile(secretMark(tokenSecret), "0600", systemUser),
        },
        units: { [`${unitName}.service`]: enabledUnit(Object.keys(readAtStart)) },
        service: { kind: "campaign", port: statusPort, members: resolveMembers([host.name], hosts) },
    });
    return [{ name, kind: singular[kind], member, tokenSecret, url: `http://${host.address}:${statusPort}/` }];
}

export function planCampaigns(context: PlanContext): CampaignPlan[] {
    const { site } = context;
    const { workQueue } = site.workloads;
    return workQueue === undefined
        ? []
        : listCampaigns(site).flatMap((campaign) => planCampaign(campaign, workQueue, context));
}
