import { isNegative } from "../../../clients/releases/types";
import { createMetric, formatMetrics } from "../../../programs/service/prometheus";
import { STATES, type Status } from "./api";

/** A validation that follows a release leaves the outcomes of its runs to the build store, which knows the decisions on them. */
function findFailure({ state, summary, release, verdicts }: Status): "error" | "verdict" | undefined {
    if (state !== "failed") return undefined;
    if (verdicts === undefined) return summary?.verdict === "differs" ? "verdict" : "error";
    return summary !== undefined || isNegative(verdicts.find(({ run }) => run === release?.run)) ? undefined : "error";
}

export function formatCampaignMetrics(status: Status): string {
    const { name: campaign, kind, state: currentState, tasks, troubles, isWaiting } = status;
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
        createMetric(
            "gauge",
            "failure",
            "Whether the campaign has failed for this cause.",
            ["error", "verdict"].map((cause) => ({
                value: Number(cause === findFailure(status)),
                labels: { campaign, kind, cause },
            })),
        ),
        createMetric("gauge", "at_rest", "Whether the campaign has failed, is cancelled, or waits as declared.", [
            {
                value: Number(isWaiting || currentState === "failed" || currentState === "cancelled"),
                labels: { campaign, kind },
            },
        ]),
    ]);
}
