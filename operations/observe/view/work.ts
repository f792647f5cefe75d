/** The site's work as a table. */
import { html, type Html, type HtmlContent } from "../../../common/html";
import { renderBar, renderTable } from "../../../common/pageShell";
import type { WorkItem } from "../work/item";

export function renderWork<T extends WorkItem>(work: readonly T[], renderName: (item: T) => HtmlContent): Html {
    const rows = work.map((item) => {
        const { kind, name, state, text, progress } = item;
        return [
            html`<tr id="work-${encodeURIComponent(`${kind} ${name}`)}">`,
            html`<th scope="row">${renderName(item)}</th>`,
            html`<td class="short">${kind}</td><td class="short"><span class="${state}">${state}</span></td>`,
            html`<td>${text}${progress === undefined ? "" : renderBar(progress)}</td></tr>`,
        ];
    });
    return rows.length === 0
        ? html``
        : html`<h2>Work</h2>\n${renderTable(["work", "kind", "state", "details"], rows)}\n`;
}
