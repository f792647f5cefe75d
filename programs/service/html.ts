/** Status pages in HTML. */
import { encodeUrlPath } from "../../common/formats/url";
import { html, type Html, type HtmlContent, joinHtml } from "../../common/html";

/** @param path on the same server, not encoded */
export const linkTo = (path: string, text: string): Html => html`<a href="${encodeUrlPath(path)}">${text}</a>`;

type Rows = readonly (readonly HtmlContent[])[];

const formatRow = (row: readonly HtmlContent[], tag: "th" | "td"): Html =>
    html`<tr>${row.map((cell) => html`<${tag}>${cell}</${tag}>`)}</tr>`;

export const formatTable = (head: readonly string[], rows: Rows): Html =>
    html`<table>${formatRow(head, "th")}\n${joinHtml(rows.map((row) => formatRow(row, "td")))}</table>`;

/** A table with a heading; nothing without rows. */
export const formatSection = (title: string, head: readonly string[], rows: Rows): Html =>
    rows.length === 0 ? html`` : html`<h2>${title}</h2>\n${formatTable(head, rows)}\n`;

export const formatTroubles = (troubles: readonly string[]): Html =>
    joinHtml(troubles.map((text) => html`<p class="trouble">${text}</p>`));

/** @param refreshSec how often the browser reloads the page. @default never */
export function formatPage(title: string, body: Html, refreshSec?: number): string {
    const refresh = refreshSec === undefined ? "" : html`<meta http-equiv="refresh" content="${refreshSec}">`;
    return html`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>${title}</title>${refresh}
<style>body{font:14px sans-serif;margin:2em}p,figure{max-width:60em}table{border-collapse:collapse}td,th{padding:.2em .8em;border-bottom:1px solid #ccc;text-align:left}.trouble{color:#a00}</style></head>
<body>${body}</body></html>
`.source;
}
