import { html, type Html, joinHtml } from "../../../common/html";
import type { Summary } from "./api";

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
    const toX = (sec: number): string => (left + ((right - left) * Math.min(sec, maxSec)) / maxSec).toFixed(1);
    const toY = (count: number): string => (bottom - ((bottom - top) * count) / maxCount).toFixed(1);
    const lines = stages.map(({ name, done, ends }, index) => {
        const colour = COLOURS[index % COLOURS.length] ?? "black";
        // No more steps than pixels.
        const interval = Math.max(1, Math.ceil(ends.length / WIDTH));
        const steps = ends.map((sec, position) => `H${toX(sec)}V${toY(((position + 1) * done) / ends.length)}`);
        const shown = steps.filter((_, position) => position % interval === 0 || position === steps.length - 1);
        const path = `M${toX(0)} ${toY(0)}${shown.join("")}H${toX(maxSec)}`;
        return html`<path d="${path}" fill="none" stroke="${colour}" stroke-width="1.5"/>
<text x="${left + 10}" y="${top + 14 * (index + 1)}" fill="${colour}">${name}</text>`;
    });
    return html`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" font-family="sans-serif" font-size="11" fill="currentColor" role="img" aria-label="Finished tasks over time">
<path d="M${left} ${top}V${bottom}H${right}" fill="none" stroke="#555"/>
<text x="${left - 6}" y="${top + 4}" text-anchor="end">${maxCount}</text><text x="${left - 6}" y="${bottom}" text-anchor="end">0</text>
<text x="${left}" y="${HEIGHT - 10}">0 s</text><text x="${right}" y="${HEIGHT - 10}" text-anchor="end">${maxSec} s</text>
${joinHtml(lines)}
</svg>
`;
}
