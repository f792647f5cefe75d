/** Prometheus' alert rules as work. */
import * as z from "zod";
import { listOf, optionalText, parseAnswer } from "../../../clients/answer";
import { groupBy } from "../../../common/groupBy";
import type { WorkState } from "../../../site/workloads/work";
import { formatMoment } from "../amounts";
import type { WorkItem } from "./item";

const annotationsSchema = z.object({ summary: optionalText, runbook: optionalText, page: optionalText }).prefault({});

const ruleSchema = z.object({
    type: z.string(),
    name: z.string(),
    query: optionalText,
    health: optionalText,
    lastError: optionalText,
    labels: z.object({ severity: optionalText }).prefault({}),
    annotations: annotationsSchema,
    alerts: listOf(z.object({ state: z.string(), activeAt: optionalText, annotations: annotationsSchema })),
});

type Rule = z.infer<typeof ruleSchema>;

const rulesSchema = z.object({ data: z.object({ groups: listOf(z.object({ rules: listOf(ruleSchema) })) }) });

/** @param same the rules of one name, from each Prometheus */
function describeRule(same: readonly [Rule, ...Rule[]]): WorkState {
    // Such a rule keeps the alerts of its last good evaluation, or has none.
    const broken = same.find(({ health }) => health === "err");
    if (broken !== undefined) {
        const cause = {
            text: "Prometheus cannot evaluate the rule, so it cannot detect the condition of this alert.",
            evidence: [broken.query, broken.lastError].filter((line) => line !== undefined),
            fix: "try the expression on Prometheus' page; if the rule is the site's own, correct it in `monitoring.rules`",
        };
        return { state: "failing", text: "its rule cannot be evaluated", causes: [cause] };
    }
    const firing = same.flatMap(({ alerts }) => alerts).filter(({ state }) => state === "firing");
    // Each Prometheus has the same alerts.
    const since = new Map(firing.map(({ annotations: { summary = "fires" }, activeAt }) => [summary, activeAt]));
    const [first] = since.keys();
    if (first === undefined) return { state: "ok", text: "does not fire" };
    const { severity = "not set" } = same[0].labels;
    // The heartbeat.
    if (severity === "none") return { state: "ok", text: first };
    const { runbook } = same[0].annotations;
    const pages = new Set(firing.flatMap(({ annotations }) => annotations.page ?? []));
    const cause = {
        text: `Its severity is ${severity}.`,
        evidence: [
            ...Array.from(since, ([summary, at]) => `since ${formatMoment(at)}: ${summary}`),
            ...[...pages].map((page) => `see ${page}`),
        ],
        fix: runbook && `follow ${runbook}${runbook.startsWith("docs/") ? " of pulumi-mesos" : ""}`,
    };
    const more = since.size > 1 ? ` (and ${since.size - 1} more)` : "";
    return { state: "failing", text: `${first}${more}`, causes: [cause] };
}

/** @param answers of each Prometheus to `/api/v1/rules` (docs/querying/api.md of Prometheus) */
export function describeAlerts(answers: readonly unknown[]): WorkItem[] {
    const rules = answers
        .flatMap((answer) => parseAnswer(rulesSchema, answer, "the rules of Prometheus").data.groups)
        .flatMap((group) => group.rules)
        .filter(({ type }) => type === "alerting");
    return Array.from(
        groupBy(rules, ({ name }) => name),
        ([name, same]): WorkItem => ({ kind: "alert", name, ...describeRule(same) }),
    );
}
