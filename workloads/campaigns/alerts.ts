/** Alerts for a campaign that has failed, or cannot go on. */
import type { Alert } from "../../site/services/monitoring/alerts";
import type { CampaignPlan } from "./types";

export function listCampaignAlerts({ name, kind, url }: CampaignPlan): Alert[] {
    const own = `campaign="${name}",kind="${kind}"`;
    const warn = (alert: string, expr: string, finding: string): Alert => ({
        alert,
        expr,
        severity: "warning",
        labels: { campaign: name, kind },
        summary: `the ${kind} ${name} ${finding}`,
        runbook: "work",
        page: url,
    });
    const negative = warn(
        "NegativeVerdict",
        `campaign_failure{${own},cause="verdict"} == 1`,
        "differs from its reference",
    );
    return [
        warn("CampaignFailed", `campaign_failure{${own},cause="error"} == 1`, "has failed"),
        warn(
            "CampaignStalled",
            `campaign_troubles{campaign="${name}"} > 0 and on (instance) campaign_at_rest{${own}} == 0`,
            "is held up by a problem",
        ),
        ...(kind === "validation" ? [negative] : []),
    ];
}
