/** The body and the headers of a page that updates itself. */
import { createHash } from "node:crypto";
import { html, type Html } from "./html";
import { style } from "./pageStyle";
import { refreshScript } from "./refreshScript";

const hashOf = ({ source }: Html): string => `'sha256-${createHash("sha256").update(source).digest("base64")}'`;

/** Only the page's own style and script work, and it loads nothing but itself. So nothing that a job has written into it can act. */
export const contentSecurityPolicy = [
    "default-src 'none'",
    `style-src ${hashOf(style)}`,
    `script-src ${hashOf(refreshScript)}`,
    "connect-src 'self'",
    "img-src data:",
    "base-uri 'none'",
    "form-action 'self'",
    "frame-ancestors 'none'",
].join("; ");

export const securityHeaders = {
    "Content-Security-Policy": contentSecurityPolicy,
    "Cache-Control": "no-store",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
};

/**
 * The elements are the same with and without content, because the script keeps those that it finds.
 * @param refreshSec 0 for a page that does not update itself
 */
export const renderBody = (
    header: Html,
    notice: string,
    main: Html,
    refreshSec: number,
): Html => html`<body data-refresh-sec="${refreshSec}">
<header>
${header}
</header>
<p id="notice" role="status">${notice}</p>
${refreshSec === 0 ? "" : html`<noscript><p>Reload the page to see the latest status.</p></noscript>`}
<main>
${main}
</main>
${refreshSec === 0 ? "" : html`<script>${refreshScript}</script>`}
</body>`;
