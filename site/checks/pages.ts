/** `pages`: what its domain and its logins need. */
import { findOldProxy, OLDEST_PROXY } from "../../programs/login/settings";
import { formatPath } from "../fieldPath";
import { listPlacedPages } from "../plan/placements";
import { checkAuthorities } from "./certificates";
import type { CheckInput, Report } from "./report";

const DNS_LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

function checkDomain({ site }: CheckInput, domain: string, report: Report): void {
    if (site.loadBalancer === undefined)
        report.addError("PAGES_DOMAIN", "pages.domain", "the site has no load balancer to serve this domain", {
            value: domain,
            fix: "declare `loadBalancer`, or remove `domain`",
        });
    if (site.pages?.tls === undefined)
        report.addError("PAGES_DOMAIN", "pages.tls", "the load balancers reach the pages only by HTTPS", {
            value: false,
            fix: "remove `tls: false`, or remove `domain`",
        });
    const pages = listPlacedPages(site);
    if (pages.length === 0)
        report.addWarning("PAGES_DOMAIN", "pages.domain", "the site has no page to serve there", {
            value: domain,
            fix: "declare `frontPage` (docs/front-page.md)",
        });
    for (const { name, section } of pages.filter((page) => !DNS_LABEL.test(page.name)))
        report.addError("PAGES_DOMAIN", formatPath(section), `${name}.${domain} cannot be the name of its page`, {
            allowed: "up to 63 lower-case letters, digits and dashes before the domain",
            fix: "give it another name, or remove `pages.domain`",
        });
}

function checkLogin({ site }: CheckInput, report: Report): void {
    const { domain, login } = site.pages ?? {};
    if (login === undefined) {
        for (const { owners, ownersPath } of listPlacedPages(site))
            if (owners !== undefined && ownersPath !== undefined)
                report.addWarning("PAGES_LOGIN", ownersPath, "has no effect, because no login is configured", {
                    value: owners,
                    fix: "declare `pages.login` (docs/logins.md), or remove it",
                });
        return;
    }
    if (domain === undefined)
        report.addError("PAGES_LOGIN", "pages.login", "logins need a domain for the pages, but none is set", {
            fix: "add `pages.domain`, such as site.example.org",
        });
    if (login.tarball === undefined && login.program === undefined)
        report.addError("PAGES_LOGIN", "pages.login", "nothing installs oauth2-proxy", {
            allowed: "`tarball` or `program`",
            fix: "add `tarball: {source: URL}` with a release of oauth2-proxy, and run pulumi-mesos pin (docs/logins.md)",
        });
    const old = findOldProxy(login.tarball?.source ?? "");
    if (old !== undefined)
        report.addError("PAGES_LOGIN", "pages.login.tarball.source", `oauth2-proxy ${old} is not safe to use`, {
            value: login.tarball?.source,
            allowed: `${OLDEST_PROXY} or newer; older versions write people's session cookies to their log`,
            fix: "name a newer release, remove `sha256`, and run pulumi-mesos pin",
        });
    if (login.ca !== undefined) checkAuthorities("pages.login.ca", login.ca, report);
}

export function checkPages(input: CheckInput, report: Report): void {
    const domain = input.site.pages?.domain;
    if (domain !== undefined) checkDomain(input, domain, report);
    checkLogin(input, report);
}
