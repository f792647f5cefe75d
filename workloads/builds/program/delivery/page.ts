/** A delivery's page: how to use the latest version of each build, and then all runs. */
import { quoteForShell } from "../../../../common/formats/shell";
import { groupBy } from "../../../../common/groupBy";
import { html, type Html, type HtmlContent } from "../../../../common/html";
import { renderDelivery, renderState, renderVersion } from "../../../../programs/pages/releases";
import { formatLong, formatPage, formatSection, formatTroubles, linkTo } from "../../../../programs/service/html";
import type { DeliveryStatus, Item } from "./delivery";
import { latestPath } from "./layout";
import { platformOf, type ReleaseName } from "./release";
import type { DeliveryConfig } from "./settings";

const REFRESH_SEC = 10;
const TITLES = { cvmfs: "From CVMFS", tarball: "As a tarball, in bash", rpm: "With dnf", deb: "With apt" };

export interface DeliveryView {
    readonly status: DeliveryStatus;
    readonly releases: readonly ReleaseName[];
    readonly config: Pick<DeliveryConfig, "cvmfs" | "packages">;
    /** At which the reader has reached this server, e.g. `https://delivery-public.example.org`. */
    readonly origin: string;
}

/** Those of docs/delivery.md. */
function formatCommands(format: Item["format"], release: ReleaseName, { config, origin }: DeliveryView): string {
    const [{ build, run }, platform, name] = [release, platformOf(release), config.packages?.name];
    const load = (root: string): string => `. ${root}/${platform}/${latestPath(release)}/env.sh`;
    const download = (path: string): string => `curl -fsS ${quoteForShell(`${origin}/files/${path}`)}`;
    const write = (file: string, lines: readonly string[]): string =>
        [`sudo tee ${file} <<'END'`, ...lines, "END"].join("\n");
    if (format === "cvmfs") return load(`/cvmfs/${config.cvmfs?.repository}`);
    if (format === "tarball") return `${download(`tarballs/${build}/latest.tar.gz`)} | tar -xz\n. ${run}/env.sh`;
    const key = format === "rpm" ? `/etc/pki/rpm-gpg/${name}.asc` : `/etc/apt/keyrings/${name}.asc`;
    const repository = `${origin}/files/${format}/${platform}`;
    const settings = ["gpgcheck=1", "repo_gpgcheck=1", "metadata_expire=1h"];
    const steps =
        format === "rpm"
            ? [
                  write(`/etc/yum.repos.d/${name}.repo`, [
                      `[${name}]`,
                      "name=Releases",
                      `baseurl=${repository}`,
                      `gpgkey=file://${key}`,
                      ...settings,
                  ]),
                  `sudo dnf install ${name}-${build}`,
              ]
            : [
                  write(`/etc/apt/sources.list.d/${name}.list`, [`deb [signed-by=${key}] ${repository} ./`]),
                  `sudo apt-get update && sudo apt-get install ${name}-${build}`,
              ];
    return [`sudo ${download("key.asc")} --create-dirs -o ${key}`, ...steps, load(`/opt/${name}`)].join("\n");
}

/** Formats differ in their latest run while one of them is being updated. */
function formatLatest(view: DeliveryView): Html[] {
    const { served = [], items } = view.status;
    return Array.from(groupBy(served, ({ latest }) => latest)).flatMap(([run, places]) => {
        const release = view.releases.find((one) => one.run === run);
        if (release === undefined) return [];
        const version = items.find((item) => item.run === run)?.version ?? release.run;
        const ways = places.map(
            ({ format }) => html`<h3>${TITLES[format]}</h3><pre>${formatCommands(format, release, view)}</pre>`,
        );
        return html`<section id="latest-${release.run}"><h2>Latest of ${release.build}: ${version}</h2><p class="soft">Run ${release.run}</p>${ways}</section>`;
    });
}

/** Only a released run gets a link. */
function formatPlace({ standing, format, state, detail }: Item): HtmlContent {
    if (state !== "delivered") return formatLong(detail);
    if (standing !== "released") return standing === "withdrawn" ? "" : "kept for validations";
    return html`<span class="short">${format === "tarball" ? linkTo(detail, detail) : detail}</span>`;
}

export function formatDeliveryPage(view: DeliveryView): string {
    const { items, served = [], troubles } = view.status;
    const rows = items.map((item) => {
        const { run, version, standing, format, state } = item;
        const isLatest = served.some((one) => one.format === format && one.latest === run);
        return [
            renderVersion(version),
            renderState(isLatest ? "latest" : standing),
            format,
            html`<span class="short">${renderDelivery(state, standing)}</span>`,
            html`<span class="short">${run}</span>`,
            formatPlace(item),
        ];
    });
    const latest = formatLatest(view);
    const isKeyExposed = view.config.packages !== undefined && !view.origin.startsWith("https:");
    const warning = html`<p class="soft">This page came by plain HTTP. On a network that you do not trust, fetch key.asc by HTTPS.</p>`;
    const body = html`<h1>Delivery</h1>
${latest.length === 0 ? html`<p>No version has been released here yet.</p>` : [latest, isKeyExposed ? warning : ""]}
${troubles.length === 0 ? "" : html`<h2>Problems</h2>${formatTroubles(troubles)}`}
${formatSection("Runs", ["version", "standing", "format", "state", "run", "place or reason"], rows)}`;
    return formatPage("Delivery", body, REFRESH_SEC);
}
