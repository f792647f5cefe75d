/** The status page that `--serve` serves: it updates itself, and works without a script by a reload. */
import { createHash } from "node:crypto";
import { html, type Html } from "../../common/html";
import { style } from "../../common/pageStyle";
import type { SiteStatus } from "../../operations/observe/status/model";
import type { DetailPage } from "./details";
import { renderDocument, renderHeader, renderMain, titleOf } from "./page";
import { refreshScript } from "./refreshScript";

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

const hashOf = ({ source }: Html): string => `'sha256-${createHash("sha256").update(source).digest("base64")}'`;

/** Only the page's own style and script work, and it loads nothing but itself. */
export const contentSecurityPolicy = [
    "default-src 'none'",
    `style-src ${hashOf(style)}`,
    `script-src ${hashOf(refreshScript)}`,
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
].join("; ");

const navigation = html`<nav aria-label="pages"><a href="./">Status</a><a href="tasks">Tasks</a></nav>`;
const keyHint = html`<p class="soft">For tasks, their output and the answers of <code>why</code>, open the address with the key that the command has given you.</p>`;

/** The elements are the same with and without content, because the script keeps those that it finds. */
const renderBody = (
    header: Html,
    notice: string,
    main: Html,
    refreshSec: number,
): Html => html`<body data-refresh-sec="${refreshSec}">
<header>
${header}
</header>
<p id="notice" role="status">${notice}</p>
<noscript><p>Reload the page to see the latest status.</p></noscript>
<main>
${main}
</main>
<script>${refreshScript}</script>
</body>`;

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
