/** The document, tables and bars of every status page. */
import { html, type Html, type HtmlContent, joinHtml } from "./html";
import { style } from "./pageStyle";

/** @param head more elements for the page's head */
export const renderDocument = (title: string, body: Html, head: HtmlContent = ""): string =>
    html`<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">${head}
<title>${title}</title>
<style>${style}</style>
</head>
${body}
</html>
`.source;

/** @param label names the table for screen readers */
export function renderTable(titles: readonly string[], rows: readonly HtmlContent[], label = titles[0] ?? ""): Html {
    const head = titles.map((title) => html`<th scope="col">${title}</th>`);
    return html`<div class="scroll" role="region" aria-label="${label}" tabindex="0"><table><thead><tr>${head}</tr></thead><tbody>\n${joinHtml(rows)}\n</tbody></table></div>`;
}

/** An image instead of a style attribute, which the policy of the served page forbids. The numbers stand beside it. */
export function renderBar({ used, total }: { readonly used: number; readonly total: number }): Html {
    const percent = total === 0 ? 0 : Math.min(100, Math.round((100 * used) / total));
    return html`<svg class="bar" viewBox="0 0 100 1" preserveAspectRatio="none" aria-hidden="true"><rect width="${percent}" height="1"></rect></svg>`;
}
