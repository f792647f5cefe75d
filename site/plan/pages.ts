/** Plans the links between the pages that the site's own programs serve. */
import { SITE_PAGES_FILE, type SitePages } from "../../programs/pages/settings";
import type { Placement } from "../ports";
import type { SiteConfig } from "../schema";
import { serviceKinds } from "../serviceKinds";
import { jsonFile } from "./files";
import { type Host, resolveHosts } from "./hosts";
import { listPlacements } from "./placements";

type Hosts = ReadonlyMap<string, Host>;

const listNames = ({ hosts }: Placement): readonly string[] => ("list" in hosts ? hosts.list : [hosts.name]);

/** The same server whichever hosts are offline, so that marking one changes nothing on the others. */
const urlOf = (names: readonly string[], port: number | string, hosts: Hosts): string =>
    `http://${resolveHosts(names, hosts)[0]?.address ?? ""}:${port}/`;

export const frontPageUrl = ({ frontPage }: SiteConfig, hosts: Hosts): string | undefined =>
    frontPage && urlOf(frontPage.hosts, frontPage.port, hosts);

/** The same hosts with their `pageFiles`. */
export function withPages(site: SiteConfig, hosts: Hosts): Hosts {
    const placements = listPlacements(site).filter(
        ({ role, ports }) => role === "frontPage" || ports.some(({ page }) => page !== undefined),
    );
    if (placements.length === 0) return hosts;
    // A site may have dozens of named services, so these come last.
    const isNamed = ({ role }: Placement): boolean =>
        role !== "task" && serviceKinds()[role].hasNamedInstances === true;
    const pages = placements
        .sort((a, b) => Number(isNamed(a)) - Number(isNamed(b)))
        .flatMap((placement) =>
            placement.ports.flatMap(({ page, value = "" }) =>
                page === undefined ? [] : { title: page, url: urlOf(listNames(placement), value, hosts) },
            ),
        );
    const content: SitePages = { site: site.cluster, frontPage: frontPageUrl(site, hosts), pages };
    const files = { [SITE_PAGES_FILE]: { ...jsonFile(content), isShared: true } };
    const result = new Map(hosts);
    for (const placement of placements) {
        const kind = placement.role === "task" ? "mesosAgent" : placement.role;
        for (const host of resolveHosts(listNames(placement), result))
            result.set(host.name, { ...host, pageFiles: { ...host.pageFiles, [kind]: files } });
    }
    return result;
}
