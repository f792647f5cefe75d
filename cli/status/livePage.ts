/** The status page that `--serve` serves: it updates itself, and works without a script by a reload. */
import { html } from "../../common/html";
import { renderDocument } from "../../common/pageShell";
import type { SiteStatus } from "../../operations/observe/status/model";
import { renderBody } from "../../common/liveBody";
import type { DetailPage } from "./details";
import { renderHeader, renderMain, titleOf } from "./page";

export interface LivePage {
    readonly stack: string;
    /** The latest status. @default - none was read yet */
    readonly status?: SiteStatus | undefined;
    /** Why there is no newer status. @default - there is none to explain */
    readonly failure?: string | undefined;
    readonly refreshSec: number;
    /** Whether this reader may see tasks and their output. @default - the server has no such pages */
    readonly details?: "open" | "locked" | undefined;
}

const navigation = html`<nav aria-label="pages"><a href="./">Status</a><a href="tasks">Tasks</a></nav>`;
const keyHint = html`<p class="soft">For tasks, their output and the answers of <code>why</code>, open the private address that <code>status --serve</code> gave you, which includes a key.</p>`;

export function renderLivePage({ stack, status, failure, refreshSec, details }: LivePage): string {
    const title = status === undefined ? html`<h1>${stack}</h1>` : renderHeader(status, refreshSec);
    const header = html`${title}${details === undefined ? "" : { open: navigation, locked: keyHint }[details]}`;
    const notice = failure === undefined ? "" : `The status could not be read: ${failure}`;
    const main = status === undefined ? html`<p>There is no status yet.</p>` : renderMain(status, details === "open");
    return renderDocument(
        status === undefined ? `${stack}: no status` : titleOf(status),
        renderBody(header, notice, main, refreshSec),
    );
}

/** @param notice why the page has no content */
export function renderDetailPage(stack: string, { title, main }: DetailPage, refreshSec: number, notice = ""): string {
    const header = html`<h1>${stack}</h1>${navigation}`;
    return renderDocument(
        `${stack}: ${title}`,
        renderBody(header, notice, html`<h2>${title}</h2>\n${main}`, refreshSec),
    );
}
