/** What campaigns send in plain text, and what keeps their credentials out of that. */
import type { Report } from "../../site/checks/report";
import { listDeployedServices } from "../../site/deployed/resources";
import { formatPath } from "../../site/fieldPath";
import type { SiteConfig } from "../../site/schema";
import type { Finder } from "../../site/upgrade/changedDefault";
import type { PlainSecret } from "../../site/workloads/needs";
import { hasOnlyOwnAgents } from "../workQueue/agentFiles";
import { listDeployed } from "./deployed";
import { campaignProjectName, chooseTls, type DeclaredCampaign, hasCredentials, listCampaigns } from "./plan";

const TASKS = "the tasks of campaigns, with the links to their files";

export function listPlainSecrets(site: SiteConfig): PlainSecret[] {
    const campaigns = listCampaigns(site);
    const { tls, cctools } = site.workloads.workQueue ?? {};
    const modes = campaigns.map((campaign) => chooseTls(site, campaign));
    const secrets: PlainSecret[] = [];
    if (campaigns.length > 0 && site.pages?.tls === undefined)
        secrets.push({ what: "the campaigns' tokens", setting: "pages.tls" });
    if (tls === undefined && site.masters.tls !== undefined && modes.includes(undefined))
        secrets.push({
            what: TASKS,
            reason: "shared workers may lack --ssl; if they have it, write `workloads.workQueue.tls: true`",
        });
    else if (cctools === undefined && modes.includes("wanted"))
        secrets.push({ what: TASKS, reason: "on Debian 12, whose CCTools has no TLS" });
    return secrets;
}

/** Tasks fetch credentials by HTTPS, with a password and an authority that are on their agent. */
export function checkCredentials(site: SiteConfig, { kind, name, config }: DeclaredCampaign, report: Report): void {
    const { workQueue } = site.workloads;
    if (workQueue === undefined || !hasCredentials({ config })) return;
    const refuse = (message: string, fix: string): void =>
        report.addError("CAMPAIGN_CREDENTIALS", formatPath(["workloads", kind, name, "credentials"]), message, { fix });
    if (!workQueue.authentication)
        refuse("tasks need a password to fetch credentials", "remove workloads.workQueue.authentication");
    if (!hasOnlyOwnAgents(site, workQueue) && !("WORKER_AUTHORITIES_FILE" in workQueue.environment))
        refuse(
            "its tasks could run on agents of other stacks, which lack this site's certificate authority",
            "name this stack's pools in workloads.workQueue.pools; or put the authority's certificate on all agents, and its path into workloads.workQueue.environment.WORKER_AUTHORITIES_FILE",
        );
}

/** A manager restarts when its encryption changes. With the default `required`, the masters' own finder refuses. */
export const findChangedEncryption: Finder = ({ site, resources }) => {
    const deployed = listDeployed(resources).filter(({ settings }) => "work" in settings);
    const changed = listCampaigns(site).filter((campaign) =>
        deployed.some(
            ({ kind, name, settings }) =>
                kind === campaign.kind && name === campaign.name && settings["tls"] !== chooseTls(site, campaign),
        ),
    );
    const isPlain = listDeployedServices(resources, "mesosMaster").some(
        ({ service }) => !("tlsMode" in service && service.tlsMode),
    );
    if (changed.length === 0 || !isPlain || site.masters.tls?.mode !== "offered") return [];
    const names = changed.map(({ kind, name }) => campaignProjectName(kind, name)).join(", ");
    return [
        { path: ["masters", "tls"], keep: false, safe: { mode: "offered" }, harm: `end the running jobs of ${names}` },
    ];
};
