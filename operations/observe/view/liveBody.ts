/** The body and the headers of a page that updates itself. */
import { createHash } from "node:crypto";
import { html, type Html } from "../../../common/html";
import { style } from "../../../common/pageStyle";
import { refreshScript } from "./refreshScript";

const hashOf = ({ source }: Html): string => `'sha256-${createHash("sha256").update(source).digest("base64")}'`;

/** Only the page's own style and script work, and it loads nothing but itself. */
const contentSecurityPolicy = [
    "default-src 'none'",
    `style-src ${hashOf(style)}`,
    `script-src ${hashOf(refreshScript)}`,
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
].join("; ");

export const securityHeaders = {
    "Content-Security-Policy": contentSecurityPolicy,
    "Cache-Control": "no-store",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
};

/** The elements are the same with and without content, because the script keeps those that it finds. */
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
<noscript><p>Reload the page to see the latest status.</p></noscript>
<main>
${main}
</main>
<script>${refreshScript}</script>
</body>`;
