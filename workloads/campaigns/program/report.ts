/** A campaign's status as a page with a plot, and as metrics. */
import { html, type Html, joinHtml } from "../../../common/html";
import { formatPage, formatTable, formatTroubles } from "../../../programs/service/html";
import { createMetric, formatMetrics } from "../../../programs/service/prometheus";
import type { Counts, Summary } from "./accounting";

const STATES = ["checking", "running", "passed", "failed"] as const;
export type State = (typeof STATES)[number];

/** Served as `/status.json`. */
export interface Status {
    readonly name: string;
    readonly kind: string;
    readonly version: string;
    readonly state: State;
    /** Folder of the run. */
    readonly run: string;
    /** Problems that need an administrator's attention. */
    readonly troubles: readonly string[];
    readonly tasks: Counts;
    readonly stages: readonly (Counts & { readonly name: string })[];
    /** Undefined until the campaign has ended. */
    readonly summary?: Summary | undefined;
}

const COLOURS = ["#1f6fb4", "#d9730d", "#2e8b57", "#8e44ad", "#b03a2e", "#5d6d7e"];
const WIDTH = 720;
const HEIGHT = 260;
/** The area between the axes. */
const PLOT = { left: 50, right: WIDTH - 10, top: 16, bottom: HEIGHT - 30 };

/** Plots the number of finished tasks over time as SVG, with a line for each stage. */
export function plotProgress({ stages, wallSec }: Pick<Summary, "stages" | "wallSec">): Html {
    const { left, right, top, bottom } = PLOT;
    const maxCount = Math.max(1, ...stages.map(({ total }) => total));
    const maxSec = Math.max(wallSec, 0.1);
    const toX = (sec: number): string => (left + ((right - left) * sec) / maxSec).toFixed(1);
    const toY = (count: number): string => (bottom - ((bottom - top) * count) / maxCount).toFixed(1);
    const lines = stages.map(({ name, ends }, index) => {
        const colour = COLOURS[index % COLOURS.length] ?? "black";
        // No more steps than pixels.
        const interval = Math.max(1, Math.ceil(ends.length / WIDTH));
        const steps = ends.map((sec, position) => `H${toX(sec)}V${toY(position + 1)}`);
        const shown = steps.filter((_, position) => position % interval === 0 || position === steps.length - 1);
        const path = `M${toX(0)} ${toY(0)}${shown.join("")}H${toX(maxSec)}`;
        return html`<path d="${path}" fill="none" stroke="${colour}" stroke-width="1.5"/>
<text x="${left + 10}" y="${top + 14 * (index + 1)}" fill="${colour}">${name}</text>`;
    });
    return html`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" font-family="sans-serif" font-size="11">
<path d="M${left} ${top}V${bottom}H${right}" fill="none" stroke="#555"/>
<text x="${left - 6}" y="${top + 4}" text-anchor="end">${maxCount}</text><text x="${left - 6}" y="${bottom}" text-anchor="end">0</text>
<text x="${left}" y="${HEIGHT - 10}">0 s</text><text x="${right}" y="${HEIGHT - 10}" text-anchor="end">${maxSec} s</text>
${joinHtml(lines)}
</svg>
`;
}

function formatFailures({ failures }: Summary, run: string): Html {
    if (failures.length === 0) return html``;
    const entries = failures.map(
        ({ task, log, lastLines }) => html`<h3>${task}</h3><p>${run}/${log}</p><pre>${lastLines}</pre>`,
    );
    return html`<h2>Failed tasks</h2>${joinHtml(entries)}`;
}

function formatSummary(summary: Summary, run: string): Html {
    const { production, wallSec, stages, hosts } = summary;
    const events = production
        ? html`<p>${production.eventsMade} of ${production.eventsAsked} events; seeds ${production.seeds.join(" to ")}.</p>`
        : "";
    const location = summary.results[0]?.url?.replace(/\/[^/]*$/, "") ?? `${run}/results`;
    const stageRows = stages.map((stage) => [stage.name, stage.wallSec, stage.taskSec]);
    return html`${events}<p>Duration: ${wallSec} s. The results are in ${location}.</p>
<figure>${plotProgress(summary)}</figure>
<h2>Stages</h2>${formatTable(["stage", "duration (s)", "sum of tasks (s)"], stageRows)}
<h2>Hosts</h2>${formatTable(["host", "tasks"], Object.entries(hosts))}
${formatFailures(summary, run)}`;
}

export function formatCampaignPage(status: Status): string {
    const { name, kind, state, tasks, stages, troubles, summary, run } = status;
    const rows = [...stages, { ...tasks, name: "all" }].map((counts) => [
        counts.name,
        counts.total,
        counts.done,
        counts.running,
        counts.waiting,
        counts.failed,
        counts.retried,
    ]);
    const body = html`<h1>${kind} ${name}: ${state}</h1>
${formatTroubles(troubles)}
${formatTable(["stage", "tasks", "done", "running", "waiting", "failed", "done after a retry"], rows)}
${summary ? formatSummary(summary, run) : ""}`;
    return formatPage(`${name}: ${state}`, body, summary ? undefined : 5);
}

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
