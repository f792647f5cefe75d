/**
 * HAProxy's rules for the site's own pages. A browser's request goes to the login proxy, which hands it back through a private socket,
 * with the person's name and groups. A page believes these only from a client with the load balancers' certificate.
 */
import { formatHttpsPort } from "../../common/formats/url";
import { FORWARDED, pageCertificateName } from "../pages/settings";
import type { BalancedPage, BalancedPages } from "./settings";

export const REQUEST_HOST = "req.hdr(host),field(1,:),lower";

/** Apps' backends have no colon in their names. */
const backendOf = ({ name }: BalancedPage): string => `page:${name}`;
const matchHost = (host: string): string => `{ ${REQUEST_HOST} -m str ${host} }`;
const renderText = (status: number, text: string): string =>
    `return status ${status} content-type text/plain string "${text}\\n"`;

const renderDomain = ({ domain }: BalancedPages): string[] => [
    `    acl site_page ${REQUEST_HOST} -m str ${domain}`,
    `    acl site_page ${REQUEST_HOST} -m end .${domain}`,
];

const renderRoutes = (pages: readonly BalancedPage[]): string[] =>
    pages.map((page) => `    use_backend ${backendOf(page)} if ${matchHost(page.host)}`);

/** For the port without TLS. */
export const renderPageRedirect = (pages: BalancedPages, httpsPort: number | undefined): string[] => [
    ...renderDomain(pages),
    `    http-request redirect prefix https://%[${REQUEST_HOST}]${formatHttpsPort(httpsPort)} code 301 if site_page`,
];

/** For the port with TLS. No request within the domain reaches an app, because browsers send their login with each. */
export function renderPageRoutes(pages: BalancedPages): string[] {
    const viaLogin = [
        ...pages.list
            .filter(({ publicPath }) => publicPath !== undefined)
            .map(
                (page) =>
                    `    use_backend ${backendOf(page)} if ${matchHost(page.host)} { path_beg ${page.publicPath} }`,
            ),
        // A page checks a script's token itself.
        "    use_backend pages:login if site_page !{ req.hdr(authorization) -m found }",
    ];
    return [
        ...renderDomain(pages),
        `    http-request set-header ${FORWARDED.address} %[src] if site_page`,
        ...[FORWARDED.name, FORWARDED.groups].map((name) => `    http-request del-header ${name} if site_page`),
        ...(pages.login === undefined ? [] : viaLogin),
        ...renderRoutes(pages.list),
        "    use_backend pages:none if site_page",
    ];
}

function renderPage(page: BalancedPage, { certificate, authorities }: BalancedPages): string[] {
    const { name, servers, port, hasLeader } = page;
    const own = pageCertificateName(name);
    // Without `sni`, HAProxy 3.3 and later check the certificate against the request's host name, not against `verifyhost`.
    const tls = `ssl crt ${certificate} ca-file ${authorities} verify required verifyhost ${own} sni str(${own})`;
    const check = servers.length > 1 ? " check" : "";
    return [
        "",
        `backend ${backendOf(page)}`,
        "    retries 1",
        // An action waits for a campaign's manager.
        "    timeout server 70s",
        // One page must not be able to use a person's login at another, or to replace it.
        "    http-request del-header Cookie",
        "    http-response del-header Set-Cookie",
        "    option httpchk GET /health",
        ...(hasLeader ? ["    http-check expect string leads"] : []),
        ...servers.map(({ host, address }) => `    server ${host} ${address}:${port}${check} ${tls}`),
    ];
}

function renderLogin({ list, login }: BalancedPages): string[] {
    if (login === undefined) return [];
    const down = "Nobody can log in at present. Scripts with a token still work; pulumi-mesos status says more.";
    const expired = "Your login has expired, so nothing was done. Go back, reload the page, and try again.";
    const refused =
        "The login has failed. If the issuer has not verified your email address, ask its administrator to do so. Otherwise, open the page again.";
    return [
        "",
        "backend pages:login",
        "    retries 1",
        "    timeout server 70s",
        `    http-request ${renderText(503, down)} if { nbsrv eq 0 }`,
        "    http-request set-header X-Auth-Request-Redirect https://%[req.hdr(host)]%[capture.req.uri]",
        "    http-request set-var(txn.is_action) bool(true) if { method POST }",
        // The way to the issuer would drop the action.
        `    http-response ${renderText(403, expired)} if { var(txn.is_action) -m found } { status 302 }`,
        "    http-request set-var(txn.is_callback) bool(true) if { path /oauth2/callback }",
        `    http-response ${renderText(403, refused)} if { var(txn.is_callback) -m found } { status 403 }`,
        `    server proxy unix@${login.proxySocket} check`,
        "",
        "frontend pages:admitted",
        `    bind unix@${login.pagesSocket} user haproxy mode 600`,
        // After a reload, a connection that the proxy has kept would lead to the old process, with its pages and certificates.
        "    option httpclose",
        ...renderRoutes(list),
        "    default_backend pages:none",
    ];
}

export const renderPageSections = (pages: BalancedPages): string[] => [
    ...pages.list.flatMap((page) => renderPage(page, pages)),
    "",
    "backend pages:none",
    `    http-request ${renderText(404, "The site has no page of this name.")}`,
    ...renderLogin(pages),
];
