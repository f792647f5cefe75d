/** Which campaigns are kept apart from other work. */
import type { Report } from "../../site/checks/report";
import type { Choices } from "../../site/deployed/choices";
import { formatPath } from "../../site/fieldPath";
import type { SiteConfig } from "../../site/schema";
import type { ChangedDefault, Upgrade } from "../../site/upgrade/changedDefault";
import { chooseUsers } from "../workQueue/ownWorkers";
import { listDeployed } from "./deployed";
import { campaignProjectName, type DeclaredCampaign, hasOwnWorkers, listCampaigns } from "./plan";

const FIELD = "ownWorkers";
const GUIDE = "docs/campaigns.md#who-can-work-for-a-campaign";
const RISK =
    "anyone with the site's Work Queue password, which every job has, can take the campaign's tasks and credentials";

const pathOf = ({ kind, name }: DeclaredCampaign): string => formatPath(["workloads", kind, name, FIELD]);
const projectOf = ({ kind, name }: DeclaredCampaign): string => campaignProjectName(kind, name);

/** Gives each campaign its user. */
export function chooseWorkers(site: SiteConfig, choices: Choices): SiteConfig {
    const projects = listCampaigns(site).map(projectOf);
    return projects.length === 0 ? site : { ...site, chosenUsers: chooseUsers(projects, choices) };
}

/** Campaigns that are deployed with the site's workers. */
export function findSharedWorkers({ site, resources }: Upgrade): ChangedDefault[] {
    if (site.workloads.workQueue?.authentication !== true) return [];
    const deployed = listDeployed(resources).filter(({ hasSitePassword }) => hasSitePassword);
    return listCampaigns(site)
        .filter(({ kind, name }) => deployed.some((one) => one.kind === kind && one.name === name))
        .map(({ kind, name }) => ({
            path: ["workloads", kind, name, FIELD],
            keep: false,
            safe: true,
            risk: RISK,
            harm: `restart the campaign's running jobs, and lock out workers that you start by hand until they have the campaign's own password (${GUIDE})`,
        }));
}

export function checkOwnWorkers(site: SiteConfig, campaign: DeclaredCampaign, report: Report): void {
    const { workQueue } = site.workloads;
    if (workQueue === undefined) return;
    const [path, value] = [pathOf(campaign), campaign.config[FIELD]];
    const hasOwnMasters = site.masters.existing === undefined;
    const refuse = (message: string, fix: string): void =>
        report.addError("CAMPAIGN_WORKERS", path, message, { value, allowed: "false", fix });
    if (!workQueue.authentication) {
        if (value === true)
            refuse("the site's managers have no passwords", "remove workloads.workQueue.authentication");
    } else if (value === true && !hasOwnMasters && workQueue.pools === undefined)
        refuse(
            "its workers could start on agents of other stacks, which lack their user and password",
            "name this stack's pools in workloads.workQueue.pools",
        );
    else if (value === undefined && !hasOwnMasters)
        report.addError(
            "CAMPAIGN_WORKERS",
            path,
            `must be set with existing masters: without its own workers, ${RISK}`,
            {
                fix: `allow the campaign's user on the masters, and write \`${FIELD}: true\` (${GUIDE}); or write \`${FIELD}: false\``,
            },
        );
    const pools = Object.entries(site.pools).filter(
        ([name, { switchUser }]) => !switchUser && workQueue.pools?.includes(name) !== false,
    );
    if (hasOwnWorkers(site, campaign))
        for (const [name] of pools)
            report.addWarning(
                "CAMPAIGN_WORKERS",
                formatPath(["pools", name, "switchUser"]),
                "the tasks of this pool run as root, and can read the passwords and credentials of all campaigns",
                { value: false, fix: "remove this setting, or leave this pool out of workloads.workQueue.pools" },
            );
}
