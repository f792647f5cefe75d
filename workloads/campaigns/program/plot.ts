import { html, type Html, joinHtml } from "../../../common/html";
import { formatDuration } from "../../../common/wording";
import type { Summary } from "./api";

/** Visible on white and on black. */
const COLOURS = ["#2f81d6", "#d9730d", "#2e9b57", "#a35fc4", "#d6503f", "#7d8d9e"];
/** That of a phone, so that the labels are never scaled down. */
const WIDTH = 350;
/** The area between the axes. */
const PLOT = { left: 52, right: WIDTH - 4, top: 22, bottom: 170 };
const LINE_HEIGHT = 17;

/** Plots the number of finished tasks over time as SVG, with a line for each stage, and the legend below. */
export function plotProgress({ stages, wallSec }: Pick<Summary, "stages" | "wallSec">): Html {
    const { left, right, top, bottom } = PLOT;
    const maxCount = Math.max(1, ...stages.map(({ total }) => total));
    const maxSec = Math.max(wallSec, 0.1);
    const toX = (sec: number): string => (left + ((right - left) * Math.min(sec, maxSec)) / maxSec).toFixed(1);
    const toY = (count: number): string => (bottom - ((bottom - top) * count) / maxCount).toFixed(1);
    const below = (line: number): number => bottom + LINE_HEIGHT * line;
    const lines = stages.map(({ name, done, ends }, index) => {
        const colour = COLOURS[index % COLOURS.length] ?? "black";
        // No more steps than pixels.
        const interval = Math.max(1, Math.ceil(ends.length / WIDTH));
        const steps = ends.map((sec, position) => `H${toX(sec)}V${toY(((position + 1) * done) / ends.length)}`);
        const shown = steps.filter((_, position) => position % interval === 0 || position === steps.length - 1);
        const path = `M${toX(0)} ${toY(0)}${shown.join("")}H${toX(maxSec)}M${left} ${below(index + 2) - 4}h16`;
        return html`<path d="${path}" fill="none" stroke="${colour}" stroke-width="2"/>
<text x="${left + 22}" y="${below(index + 2)}">${name}</text>`;
    });
    return html`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${below(stages.length + 1.5)}" font-family="sans-serif" font-size="12" fill="currentColor" role="img" aria-label="Finished tasks over time">
<text x="${left}" y="12">Finished tasks</text><path d="M${left} ${top}V${bottom}H${right}" fill="none" stroke="#888"/>
<text x="${left - 6}" y="${top + 4}" text-anchor="end">${maxCount}</text><text x="${left - 6}" y="${bottom}" text-anchor="end">0</text>
<text x="${left}" y="${below(1)}">0 s</text><text x="${right}" y="${below(1)}" text-anchor="end">${formatDuration(maxSec)}</text>
${joinHtml(lines)}
</svg>
`;
}
