/** Plans the pages that the site's own programs serve: their addresses, their links to each other, and who may use them. */
import { formatHttpsPort } from "../../common/formats/url";
import type { BalancedPage } from "../../programs/discovery/settings";
import { type PageAccess, pagePaths, SITE_PAGES_FILE, type SitePages } from "../../programs/pages/settings";
import type { Page, Placement } from "../ports";
import type { SiteConfig } from "../schema";
import { serviceKinds } from "../serviceKinds";
import { authoritiesValue, certificateFile, pageCertificate } from "./certificates";
import { jsonFile, managedFile } from "./files";
import { type Host, resolveHosts } from "./hosts";
import { listPlacedPages, type PlacedPage } from "./placements";
import { valueMark } from "./secrets";
import type { HostSpec, PagesPlan } from "./types";

type Hosts = ReadonlyMap<string, Host>;

const hostNameOf = (domain: string, { name, isFront }: Pick<Page, "name" | "isFront">): string =>
    isFront === true || name === "" ? domain : `${name}.${domain}`;

/** @param name of a page; empty for the domain itself. @returns undefined if the load balancers serve no pages */
export function domainUrl(site: SiteConfig, name: string): string | undefined {
    const [domain, tls] = [site.pages?.domain, site.loadBalancer?.tls];
    if (domain === undefined || tls === undefined) return undefined;
    return `https://${hostNameOf(domain, { name })}${formatHttpsPort(tls.port)}/`;
}

/** Where the site's programs find it. */
const listOwnUrls = ({ hostNames, port }: PlacedPage, hosts: Hosts): string[] =>
    resolveHosts(hostNames, hosts).map(({ address }) => `http://${address}:${port}/`);

/** @param own one of {@link listOwnUrls} */
function findUserUrl(site: SiteConfig, { name, isFront }: Page, own: string): string {
    const direct = site.pages?.tls?.mode === "required" ? own.replace(/^http/, "https") : own;
    return domainUrl(site, isFront === true ? "" : name) ?? direct;
}

/** Without a domain, it is the same server whichever hosts are offline, so that marking one changes nothing on the others. */
const urlOf = (site: SiteConfig, page: PlacedPage, hosts: Hosts): string =>
    findUserUrl(site, page, listOwnUrls(page, hosts)[0] ?? "");

export function frontPageUrl(site: SiteConfig, hosts: Hosts): string | undefined {
    const page = site.frontPage && listPlacedPages(site).find(({ isFront }) => isFront);
    return page && urlOf(site, page, hosts);
}

export function planPages(site: SiteConfig, hosts: Hosts): PagesPlan | undefined {
    if (site.pages?.tls === undefined || listPlacedPages(site).length === 0) return undefined;
    const pairs = listPlacedPages(site).flatMap((page) =>
        listOwnUrls(page, hosts).map((own) => [own, findUserUrl(site, page, own)] as const),
    );
    const servers = listPlacedPages(site).flatMap(({ hostNames, port }) =>
        resolveHosts(hostNames, hosts).map(({ name, address }) => ({ name, address, port })),
    );
    return { userUrls: Object.fromEntries(pairs.filter(([own, url]) => own !== url)), servers };
}

export const listBalancedPages = (site: SiteConfig, domain: string, hosts: Hosts): BalancedPage[] =>
    listPlacedPages(site).map((page) => ({
        name: page.name,
        host: hostNameOf(domain, page),
        servers: resolveHosts(page.hostNames, hosts).map(({ name, address }) => ({ host: name, address })),
        port: page.port,
        hasLeader: page.role !== "task" && serviceKinds()[page.role].servers === "leader",
        publicPath: page.publicPath,
    }));

function planAccessFiles({ pages }: SiteConfig, page: PlacedPage, host: string): HostSpec["files"] {
    if (pages?.tls === undefined && page.servesSecrets !== true) return {};
    const { port, user, owners = [], publicPath } = page;
    const login = pages?.login;
    const access: PageAccess = {
        requiresTls: pages?.tls?.mode === "required",
        isBehindBalancers: pages?.domain !== undefined,
        groups: login && { readers: login.readers, owners, arePaths: /\/realms\/[^/]+\/?$/.test(login.issuer) },
        publicPath,
    };
    const paths = pagePaths(port);
    return {
        [paths.access]: jsonFile(access),
        // The group stays root: not every user has a group of the same name.
        [paths.key]: { ...certificateFile(pageCertificate(page.name, host)), owner: user },
        [paths.authorities]: managedFile(valueMark(authoritiesValue)),
    };
}

/** The same hosts with their `pageFiles`. */
export function withPages(site: SiteConfig, hosts: Hosts): Hosts {
    const placed = listPlacedPages(site);
    if (placed.length === 0) return hosts;
    // A site may have dozens of named services, so these come last.
    const isNamed = ({ role }: Pick<Placement, "role">): boolean =>
        role !== "task" && serviceKinds()[role].hasNamedInstances === true;
    const content: SitePages = {
        site: site.cluster,
        frontPage: frontPageUrl(site, hosts),
        pages: placed
            .filter(({ isFront }) => isFront !== true)
            .sort((a, b) => Number(isNamed(a)) - Number(isNamed(b)))
            .map((page) => ({ title: page.title, url: urlOf(site, page, hosts) })),
        userUrls: planPages(site, hosts)?.userUrls,
    };
    const links = { [SITE_PAGES_FILE]: { ...jsonFile(content), isShared: true } };
    const result = new Map(hosts);
    for (const page of placed)
        for (const host of resolveHosts(page.hostNames, result)) {
            const files = { ...links, ...planAccessFiles(site, page, host.name) };
            // The agent brings the files of a task.
            const service = page.role === "task" ? { kind: "mesosAgent" } : { kind: page.role, port: page.port };
            result.set(host.name, { ...host, pageFiles: [...(host.pageFiles ?? []), { ...service, files }] });
        }
    return result;
}
