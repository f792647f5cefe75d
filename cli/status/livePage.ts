/** The status page that `--serve` serves: it updates itself, and works without a script by a reload. */
import { createHash } from "node:crypto";
import { escapeHtml } from "../../common/html";
import type { SiteStatus } from "./model";
import { renderDocument, renderHeader, renderMain, titleOf } from "./page";
import { refreshScript } from "./refreshScript";
import { style } from "./style";

export interface LivePage {
    readonly stack: string;
    /** The latest status. @default - none was read yet */
    readonly status?: SiteStatus | undefined;
    /** Why there is no newer status. @default - there is none to explain */
    readonly failure?: string | undefined;
    readonly refreshSec: number;
}

const hashOf = (text: string): string => `'sha256-${createHash("sha256").update(text).digest("base64")}'`;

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

/** The elements are the same with and without a status, because the script keeps those that it finds. */
export function renderLivePage({ stack, status, failure, refreshSec }: LivePage): string {
    const header = status === undefined ? `<h1>${escapeHtml(stack)}</h1>` : renderHeader(status, refreshSec);
    const notice = failure === undefined ? "" : `The status could not be read: ${failure}`;
    const body = `<body data-refresh-sec="${refreshSec}">
<header>
${header}
</header>
<p id="notice" role="status">${escapeHtml(notice)}</p>
<noscript><p>Reload the page to see the latest status.</p></noscript>
<main>
${status === undefined ? "<p>There is no status yet.</p>" : renderMain(status)}
</main>
<script>${refreshScript}</script>
</body>`;
    return renderDocument(status === undefined ? `${stack}: no status` : titleOf(status), body);
}
