import { createMetric, formatMetrics } from "../../../programs/service/prometheus";
import { STATES, type Status } from "./api";

export function formatCampaignMetrics({ name: campaign, state: currentState, tasks, troubles }: Status): string {
    return formatMetrics("campaign_", [
        createMetric(
            "gauge",
            "tasks",
            "Tasks of the campaign.",
            (["done", "running", "waiting", "failed"] as const).map((state) => ({
                value: tasks[state],
                labels: { campaign, state },
            })),
        ),
        createMetric(
            "gauge",
            "state",
            "Whether the campaign is in this state.",
            STATES.map((state) => ({ value: Number(state === currentState), labels: { campaign, state } })),
        ),
        createMetric("gauge", "troubles", "Problems that need an administrator's attention.", [
            { value: troubles.length, labels: { campaign } },
        ]),
    ]);
}
