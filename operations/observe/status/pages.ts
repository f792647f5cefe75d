/** The web pages that a site's own services serve. */
import { joinUrl } from "../../../common/formats/url";
import { toUserUrl } from "../../../programs/pages/settings";
import type { HostSpec, SitePlan } from "../../../site/plan/types";
import type { SiteConfig } from "../../../site/schema";
import { serviceKinds } from "../../../site/serviceKinds";
import { listParts, type ServicePage } from "../../../site/workloads/workload";

/** Metronome has no page for people, but a browser can show its list of jobs. */
const METRONOME_PAGE = "/v1/jobs";

function masterPages({ masters }: SitePlan): ServicePage[] {
    // During the change to TLS, some masters still accept plain text only.
    const scheme = masters.tls?.mode === "required" ? "https" : "http";
    return masters.endpoints.map(({ name, address, port }) => ({
        title: `${serviceKinds().mesosMaster.title} on ${name}`,
        url: `${scheme}://${address}:${port}/`,
    }));
}

/** @param urls of the members, in their order */
function memberPages(members: readonly HostSpec[], urls: readonly string[], path = "/"): ServicePage[] {
    return members.flatMap(({ host, service }, index) => {
        const base = urls[index];
        const title = `${serviceKinds()[service.kind].title} on ${host}`;
        return base === undefined ? [] : [{ title, url: new URL(path, base).href }];
    });
}

/** Marathon and Metronome servers that the stack does not run. */
function existingPages({ marathon, metronome }: SiteConfig): ServicePage[] {
    const pagesOf = (title: string, urls: readonly string[] = [], path = "/"): ServicePage[] =>
        urls.map((base) => ({ title: `${title} at ${new URL(base).host}`, url: joinUrl(base, path) }));
    return [
        ...pagesOf(serviceKinds().marathon.title, marathon?.existing?.urls),
        ...pagesOf(serviceKinds().metronome.title, metronome?.existing?.urls, METRONOME_PAGE),
    ];
}

const plainPages = (members: readonly HostSpec[] = []): ServicePage[] =>
    memberPages(
        members,
        members.map(({ connection, service }) =>
            "port" in service ? `http://${connection.address}:${service.port}` : "",
        ),
    );

export function listPages(plan: SitePlan, site: SiteConfig): ServicePage[] {
    const pages = [
        ...plainPages(plan.services.frontPage),
        ...masterPages(plan),
        ...plan.schedulers.flatMap(({ kind, members, urls }) =>
            memberPages(members, urls, kind === "metronome" ? METRONOME_PAGE : undefined),
        ),
        ...existingPages(site),
        ...listParts(plan, "frameworks").flatMap(({ members, urls }) => memberPages(members, urls)),
        ...listParts(plan, "pages"),
        // Only the root works in all builds: Debian's has its pages below /classic.
        ...plainPages(plan.services.monitoring),
    ];
    return pages.map(({ title, url }) => ({ title, url: toUserUrl(url, plan.pages?.userUrls) }));
}
