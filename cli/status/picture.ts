/** The picture of a site: its zones, each with its servers and the agents of each pool. */
import { groupBy } from "../../common/groupBy";
import { html, type Html, joinHtml } from "../../common/html";
import { renderBar } from "../../common/pageShell";
import { formatCount } from "../../common/wording";
import {
    type HostStatus,
    type ServiceStatus,
    type SiteStatus,
    sumLoads,
    type Zone,
} from "../../operations/observe/status/model";

/** Id of the host's row in the page's table. */
export const anchorOf = (name: string): string => `host-${encodeURIComponent(name)}`;

const suffixes: Readonly<Record<ServiceStatus["state"], string>> = {
    leader: ": leader",
    follower: "",
    serving: "",
    active: "",
    drained: " drained",
    inactive: " inactive",
    down: " down",
    unknown: ": state unknown",
};

/** The CSS class for the worst state of the host's services. */
function classOf({ services }: HostStatus): string {
    const has = (...states: string[]): boolean => services.some(({ state }) => states.includes(state));
    if (has("down", "inactive")) return "host bad";
    return has("drained", "unknown") ? "host notice" : "host";
}

const renderService = ({ what, state }: ServiceStatus): Html =>
    html`<span class="role ${state}">${what}${suffixes[state]}</span>`;

/** The problems of a host in a pool. Without its agent, the other services are not worth mentioning. */
function renderProblems({ services }: HostStatus): Html[] {
    const agent = services.find(({ what }) => what === "agent");
    return agent === undefined || agent.state === "active"
        ? services.filter(({ state }) => state !== "active" && state !== "serving").map(renderService)
        : [html`<span class="role ${agent.state}">${agent.state}</span>`];
}

function renderTile(host: HostStatus, services: readonly Html[]): Html {
    const cpus = host.services.find(({ load }) => load !== undefined)?.load?.cpus;
    const lines = [
        ...(services.length > 0 ? [joinHtml(services, " ")] : []),
        ...(cpus === undefined ? [] : [html`${cpus.used} of ${cpus.total}${renderBar(cpus)}`]),
    ];
    return html`<li><a class="${classOf(host)}" href="#${anchorOf(host.name)}"><b>${host.name}</b>${joinHtml(lines, html`<br>`)}</a></li>`;
}

/** The pool of a host that runs nothing but an agent and a node exporter. */
function poolOf({ services }: HostStatus): string | undefined {
    const main = services.filter(({ what }) => what !== "node exporter");
    return main.length === 1 ? main[0]?.pool : undefined;
}

const isNodeExporterServing = ({ what, state }: ServiceStatus): boolean =>
    what === "node exporter" && state === "serving";

/** Servers are shown with all services, the many agents of a pool only with their problems. */
function renderZone({ name, hosts }: Zone): Html {
    const servers = hosts.filter((host) => poolOf(host) === undefined);
    const agents = hosts.filter((host) => poolOf(host) !== undefined);
    const { cpus } = sumLoads(hosts.flatMap(({ services }) => services.flatMap(({ load }) => load ?? [])));
    const usage = cpus.total === 0 ? "" : `, ${cpus.used} of ${cpus.total} CPUs used`;
    const serverTiles = servers.map((host) =>
        renderTile(host, host.services.filter((service) => !isNodeExporterServing(service)).map(renderService)),
    );
    return joinHtml([
        html`<section class="zone"><header><h3>${name}</h3><small>${formatCount(hosts.length, "host")}${usage}</small></header>`,
        ...(servers.length === 0 ? [] : [html`<ul class="hosts servers">`, ...serverTiles, html`</ul>`]),
        ...Array.from(groupBy(agents, poolOf), ([pool = "", members]) => [
            html`<h4>${pool}</h4>`,
            html`<ul class="hosts">`,
            ...members.map((host) => renderTile(host, renderProblems(host))),
            html`</ul>`,
        ]).flat(),
        html`</section>`,
    ]);
}

export const renderPicture = ({ zones }: Pick<SiteStatus, "zones">): Html =>
    html`<div class="zones">\n${joinHtml(zones.map(renderZone))}\n</div>`;
