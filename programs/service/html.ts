/** Status pages in HTML. */
import { encodeUrlPath } from "../../common/formats/url";
import { html, type Html, type HtmlContent, joinHtml } from "../../common/html";
import { renderBody } from "../../common/liveBody";
import { renderDocument, renderTable } from "../../common/pageShell";
import { renderNavigation } from "../pages/navigation";
import { toLink } from "../pages/pageFiles";

/** @param path on the same server, not encoded */
export const linkTo = (path: string, text: string): Html => html`<a href="${encodeUrlPath(path)}">${text}</a>`;

/** @param url from another program. Anything but a web address gives plain text. */
export const linkToUrl = (url: string | undefined, text: HtmlContent): Html =>
    url !== undefined && /^https?:\/\//.test(url) ? html`<a href="${toLink(url)}">${text}</a>` : html`${text}`;

/** For a sentence in a table, which a narrow screen would otherwise break after every word. */
export const formatLong = (text: string): Html => (text === "" ? html`` : html`<span class="long">${text}</span>`);

type Rows = readonly (readonly HtmlContent[])[];

const formatRow = (row: readonly HtmlContent[]): Html => html`<tr>${row.map((cell) => html`<td>${cell}</td>`)}</tr>`;

export const formatTable = (head: readonly string[], rows: Rows, label?: string): Html =>
    renderTable(head, rows.map(formatRow), label);

/** A table with a heading; nothing without rows. */
export const formatSection = (title: string, head: readonly string[], rows: Rows): Html =>
    rows.length === 0 ? html`` : html`<h2>${title}</h2>\n${formatTable(head, rows, title)}\n`;

export const formatTroubles = (troubles: readonly string[]): Html =>
    joinHtml(troubles.map((text) => html`<p class="trouble">${text}</p>`));

/**
 * @param refreshSec how often the page updates itself. @default never
 * @param head more elements for the page's head
 */
export const formatPage = (title: string, body: Html, refreshSec = 0, head: HtmlContent = ""): string =>
    renderDocument(title, renderBody(renderNavigation(), "", body, refreshSec), head);
