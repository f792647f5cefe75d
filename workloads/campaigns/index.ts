/** Campaigns: release validations and Monte Carlo productions, which run on Work Queue. */
import { formatPath } from "../../site/fieldPath";
import type { WorkloadsPlan } from "../../site/plan/types";
import type { Placement } from "../../site/ports";
import { dropped } from "../../site/rehearsal/fieldClass";
import type { SiteConfig } from "../../site/schema";
import type { Needs, WorkloadData } from "../../site/workloads/needs";
import type { Parts, Workload } from "../../site/workloads/workload";
import { chainKeySecret } from "../builds/plan/logins";
import { listCampaignAlerts } from "./alerts";
import { checkCampaigns } from "./checks";
import { checkUpgrade, findMovedFolders, listDeployedPorts } from "./deployed";
import { findChangedEncryption, listPlainSecrets } from "./encryption";
import { checkMixedVersions } from "./mixedVersions";
import { campaignUnit, NOT_SAVED } from "./paths";
import {
    campaignDir,
    campaignProjectName,
    campaignTokenSecret,
    type DeclaredCampaign,
    findPasswordSecret,
    findPort,
    hasCredentials,
    listCampaigns,
    listCopies,
    planCampaigns,
    portOf,
} from "./plan";
import { listPrerequisites } from "./prerequisites";
import { campaignFields, campaignFolders, PREFERRED_PORTS } from "./schema";
import { checkUsedSeeds, recordSeeds } from "./seeds";
import { chooseWorkers, findSharedWorkers } from "./separation";
import { checkStarvation } from "./starvation";
import { reportCampaign } from "./status";
import { listCampaignTasks } from "./tasks";

function listData(site: SiteConfig): WorkloadData[] | undefined {
    const user = site.workloads.workQueue?.systemUser;
    const data = listCampaigns(site).map((campaign): WorkloadData => {
        const { kind, name, config } = campaign;
        const unit = `${campaignUnit(campaignProjectName(kind, name))}.service`;
        const service = user === undefined ? undefined : { unit, user };
        const [path, setting] = [campaignDir(site, campaign), formatPath(["workloads", kind, name, "dir"])];
        return { section: kind, name, host: config.host, path, setting, service, exclude: NOT_SAVED };
    });
    return data.length === 0 ? undefined : data;
}

const describePort = (site: SiteConfig, campaign: DeclaredCampaign, field: keyof typeof PREFERRED_PORTS) => ({
    field,
    value: findPort(site, campaign, field),
    preferred: campaign.config[field] === undefined ? PREFERRED_PORTS[field] : undefined,
});

function listNeeds(site: SiteConfig): Partial<Needs> {
    const protection = site.workloads.workQueue?.authentication === true ? "password" : "no login";
    const placements = listCampaigns(site).map(({ kind, name, config }): Placement => ({
        role: "campaign",
        section: ["workloads", kind, name],
        hosts: { field: "host", name: config.host },
        ports: [
            // Workers run on agents, or wherever somebody starts them by hand.
            { ...describePort(site, { kind, name, config }, "port"), audience: "hostsAndClients", protection },
            {
                ...describePort(site, { kind, name, config }, "statusPort"),
                audience: "web",
                title: "campaign page",
                page: {
                    title: `${kind === "validations" ? "validation" : "production"} ${name}`,
                    name: campaignProjectName(kind, name),
                    user: site.workloads.workQueue?.systemUser ?? "",
                    servesSecrets: hasCredentials({ config }),
                    owners: config.owners,
                    ownersPath: formatPath(["workloads", kind, name, "owners"]),
                },
                protection: "token for logs, results and actions",
            },
        ],
    }));
    const siteFiles = listCampaigns(site).flatMap(listCopies);
    const secrets = listCampaigns(site)
        .flatMap(({ kind, name, config }) => [
            campaignTokenSecret(kind, name),
            ...[findPasswordSecret(site, { kind, name, config }) ?? []].flat(),
            ...(config.release === undefined ? [] : [chainKeySecret(campaignProjectName(kind, name))]),
        ])
        .map((name) => ({ name, length: 32 }));
    const releases = listCampaigns(site).flatMap((campaign) => {
        const { kind, name } = campaign;
        const { release, host } = campaign.config;
        const page = { host, port: portOf(site, campaign, "statusPort") };
        const path = formatPath(["workloads", kind, name, "release"]);
        return release === undefined ? [] : { name, path, release, page, givesVerdicts: kind === "validations" };
    });
    const prerequisites = listCampaigns(site).flatMap((campaign) => listPrerequisites(campaign, site));
    const managers = listCampaigns(site).map((campaign) => ({
        project: campaignProjectName(campaign.kind, campaign.name),
        host: campaign.config.host,
        port: portOf(site, campaign, "port"),
        passwordSecret: findPasswordSecret(site, campaign),
        hasCredentials: hasCredentials(campaign),
    }));
    return {
        plainSecrets: listPlainSecrets(site),
        placements,
        prerequisites,
        managers,
        releases,
        secrets,
        siteFiles,
        tasks: listCampaignTasks(site),
        data: listData(site),
    };
}

const listParts = (plan: WorkloadsPlan): Partial<Parts> => ({
    services: plan.campaigns.map(({ member }) => member),
    pages: plan.campaigns.map(({ name, url }) => ({ title: `campaign ${name}`, url })),
    alerts: plan.campaigns.flatMap(listCampaignAlerts).map((alert) => ({ group: "campaigns", alert })),
});

export const campaigns: Workload = {
    name: "campaigns",
    title: "validations, productions",
    fields: campaignFields,
    folders: campaignFolders,
    choose(site, choices, resources) {
        recordSeeds(site, choices, resources);
        return chooseWorkers(site, choices);
    },
    findChangedDefaults: (upgrade) => [
        ...findSharedWorkers(upgrade),
        ...findChangedEncryption(upgrade),
        ...findMovedFolders(upgrade),
    ],
    listDeployedPorts,
    refuseChange: (site, resources) => [...checkUsedSeeds(site, resources), ...checkUpgrade(site, resources)],
    rehearsal: { campaigns: dropped(), validations: dropped({}), productions: dropped({}) },
    listNeeds,
    check: checkCampaigns,
    checkDefinitions: checkStarvation,
    checkSoftware: checkMixedVersions,
    plan: (context) => ({ campaigns: planCampaigns(context) }),
    listParts,
    reportWork: (_, plan) => plan.campaigns.map(reportCampaign),
};
