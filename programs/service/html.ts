/** Status pages in HTML. */
import { encodeUrlPath } from "../../common/formats/url";
import { escapeHtml } from "../../common/html";

/** Markup that {@link formatTable} does not escape. */
export interface Html {
    readonly html: string;
}

/** @param path on the same server, not encoded */
export const linkTo = (path: string, text: string): Html => ({
    html: `<a href="${escapeHtml(encodeUrlPath(path))}">${escapeHtml(text)}</a>`,
});

type Cell = string | number | Html;
type Rows = readonly (readonly Cell[])[];

const formatCell = (cell: Cell): string => (typeof cell === "object" ? cell.html : escapeHtml(String(cell)));

const formatRow = (row: readonly Cell[], tag: "th" | "td"): string =>
    `<tr>${row.map((cell) => `<${tag}>${formatCell(cell)}</${tag}>`).join("")}</tr>`;

export const formatTable = (head: readonly string[], rows: Rows): string =>
    `<table>${formatRow(head, "th")}\n${rows.map((row) => formatRow(row, "td")).join("\n")}</table>`;

/** A table with a heading; nothing without rows. */
export const formatSection = (title: string, head: readonly string[], rows: Rows): string =>
    rows.length === 0 ? "" : `<h2>${escapeHtml(title)}</h2>\n${formatTable(head, rows)}\n`;

export const formatTroubles = (troubles: readonly string[]): string =>
    troubles.map((text) => `<p class="trouble">${escapeHtml(text)}</p>`).join("\n");

/** @param refreshSec how often the browser reloads the page. @default never */
export function formatPage(title: string, body: string, refreshSec?: number): string {
    const refresh = refreshSec === undefined ? "" : `<meta http-equiv="refresh" content="${refreshSec}">`;
    return `<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>${escapeHtml(title)}</title>${refresh}
<style>body{font:14px sans-serif;margin:2em}p,figure{max-width:60em}table{border-collapse:collapse}td,th{padding:.2em .8em;border-bottom:1px solid #ccc;text-align:left}.trouble{color:#a00}</style></head>
<body>${body}</body></html>
`;
}
