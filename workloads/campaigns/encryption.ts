/** What campaigns send to their workers in plain text, and how the default differs from what is deployed. */
import { asObject } from "../../common/json";
import type { Report } from "../../site/checks/report";
import type { SiteConfig } from "../../site/schema";
import type { ChangedDefault, Finder } from "../../site/upgrade/changedDefault";
import { listDeployedServices } from "../../site/upgrade/deployed";
import type { PlainSecret } from "../../site/workloads/needs";
import { listDeployed } from "./deployed";
import { campaignProjectName, chooseTls, type DeclaredCampaign, hasCredentials, listCampaigns } from "./plan";

const SETTING = "workloads.workQueue.tls";
const TASKS = "the tasks of campaigns, with the links to their files";

const listNames = (campaigns: readonly DeclaredCampaign[]): string =>
    campaigns.map(({ kind, name }) => campaignProjectName(kind, name)).join(", ");

export function listPlainSecrets(site: SiteConfig): PlainSecret[] {
    const campaigns = listCampaigns(site);
    const { tls, cctools } = site.workloads.workQueue ?? {};
    const modes = campaigns.map((campaign) => chooseTls(site, campaign));
    const secrets: PlainSecret[] = [];
    if (campaigns.length > 0 && site.pages?.tls === undefined)
        secrets.push({ what: "the campaigns' tokens", setting: "pages.tls" });
    if (tls === false && campaigns.some(hasCredentials))
        secrets.push({ what: "the credentials of jobs", setting: SETTING });
    if (tls === undefined && site.masters.tls !== undefined && modes.includes(undefined))
        secrets.push({
            what: TASKS,
            reason: `shared workers may lack --ssl; if they have it, write \`${SETTING}: true\``,
        });
    else if (cctools === undefined && modes.includes("wanted"))
        secrets.push({ what: TASKS, reason: "on Debian 12, whose CCTools has no TLS" });
    return secrets;
}

/** Only the campaign's host knows what its CCTools can do. */
export function checkEncryption(site: SiteConfig, report: Report): void {
    const { workQueue } = site.workloads;
    const campaigns = listCampaigns(site).filter(hasCredentials);
    if (workQueue === undefined || workQueue.tls !== undefined || workQueue.cctools !== undefined) return;
    if (campaigns.length > 0)
        report.addWarning(
            "CAMPAIGN_TLS",
            SETTING,
            `credentials are sent only with TLS, which Debian 12's CCTools lacks, so ${listNames(campaigns)} cannot start on such hosts`,
            {
                fix: "name CCTools 7.4 or later in workloads.workQueue.cctools; if the hosts' packages are that new, write `tls: true`; or accept plain text with `tls: false`",
            },
        );
}

/** A manager restarts when its encryption changes. */
export const findChangedEncryption: Finder = ({ site, resources }) => {
    const deployed = listDeployed(resources).filter(({ settings }) => "work" in settings);
    const changed = listCampaigns(site).filter((campaign) =>
        deployed.some(
            ({ kind, name, settings }) =>
                kind === campaign.kind && name === campaign.name && settings["tls"] !== chooseTls(site, campaign),
        ),
    );
    const changes: ChangedDefault[] = [];
    const [withCredentials, others] = [changed.filter(hasCredentials), changed.filter((one) => !hasCredentials(one))];
    if (withCredentials.length > 0)
        changes.push({
            path: SETTING.split("."),
            keep: false,
            safe: true,
            risk: "the credentials of jobs may travel in plain text",
            harm: `end the running jobs of ${listNames(withCredentials)}, which then need CCTools 7.4 or later`,
        });
    // With the default `required`, the masters' own finder refuses.
    const isPlain = listDeployedServices(resources, "mesosMaster").some(({ service }) => !asObject(service)["tlsMode"]);
    if (others.length > 0 && isPlain && site.masters.tls?.mode === "offered")
        changes.push({
            path: ["masters", "tls"],
            keep: false,
            safe: { mode: "offered" },
            harm: `end the running jobs of ${listNames(others)}`,
        });
    return changes;
};
