/** A release's way from its build to its users, as all pages show it. */
import type { Comparison } from "../../clients/releases/comparison";
import type { ReleaseRow } from "../../clients/releases/row";
import type { PublishedRun, Standing } from "../../clients/releases/types";
import { groupBy } from "../../common/groupBy";
import { html, type Html, joinHtml } from "../../common/html";
import { renderTable } from "../../common/pageShell";
import { linkTo, linkToUrl } from "../service/html";

const GOOD_STATES = ["built", "passed", "delivered", "latest"];
const BAD_STATES = ["failed", "refused", "lost", "differs", "rejected"];

export function renderState(state: string): Html {
    if (GOOD_STATES.includes(state)) return html`<span class="good">${state}</span>`;
    return BAD_STATES.includes(state) ? html`<span class="failing">${state}</span>` : html`${state}`;
}

export function renderStanding({ standing, isLatest, decision }: PublishedRun): Html {
    return html`${renderState(isLatest ? "latest" : standing)}${decision?.kind === "accept" ? ", accepted" : ""}`;
}

const joinLines = (lines: readonly Html[]): Html => joinHtml(lines, html`<br>`);

/** A line for each package. */
export const renderVersion = (version: string): Html =>
    joinLines(version.split(", ").map((part) => html`<span class="short">${part}</span>`));

export const renderVerdicts = ({ verdicts }: PublishedRun): Html =>
    joinLines(
        Object.entries(verdicts).map(([name, { state, url }]) => html`${linkToUrl(url, name)}: ${renderState(state)}`),
    );

/** A delivery also has runs that are not released, because validations get them from there. They must not look available. */
export function renderDelivery(state: string, standing: Standing): Html {
    if (state !== "delivered" || standing === "released") return renderState(state);
    return html`<span class="soft">${standing === "withdrawn" ? "not removed yet" : "not for use"}</span>`;
}

export function renderDeliveries({ deliveries, isLatest, standing }: PublishedRun): Html {
    const lines = Array.from(groupBy(deliveries, ({ delivery, state }) => `${delivery} ${state}`).values(), (same) => {
        const { delivery, state, url } = same[0];
        const formats = same.map(({ format }) => format).join(", ");
        const note = !isLatest && same.some((one) => one.isLatest) ? ", still as latest" : "";
        return html`${linkToUrl(url, delivery)}: ${renderDelivery(state, standing)}${note} <small>${formats}</small>`;
    });
    return joinLines(lines);
}

function renderRow({ build, run, url, version, at, state, qa = "", published }: ReleaseRow): Html {
    const time = new Date(at).toISOString().slice(0, 16).replace("T", " ");
    const cells = [
        renderVersion(version),
        published ? renderStanding(published) : "not published",
        html`${renderState(state)} ${linkToUrl(url, time)}`,
        renderState(qa),
        ...[renderVerdicts, renderDeliveries].map((render) => (published ? render(published) : "")),
    ];
    return html`<tr id="run-${run}"><th scope="row">${build}</th>${cells.map((cell) => html`<td class="short">${cell}</td>`)}</tr>`;
}

export function renderReleases(rows: readonly ReleaseRow[]): Html {
    const titles = ["release", "version", "standing", "build (UTC)", "QA", "verdict", "delivery"];
    return rows.length === 0 ? html`` : html`<h2>Releases</h2>\n${renderTable(titles, rows.map(renderRow))}\n`;
}

/** @param folder the path from which the whole files can be downloaded */
export function renderComparison({ files, more }: Comparison, folder: string): Html {
    const parts = files.map(({ name, bytes, text, image, url }) => {
        if (bytes === undefined) return html`<p>${name} ${url === undefined ? "is missing" : `is at ${url}`}.</p>`;
        const size = text !== undefined && Buffer.byteLength(text) < bytes ? `the beginning of ${bytes}` : bytes;
        const plot = image === undefined ? "" : html`<img src="${image}" alt="${name}">`;
        return html`<figure><figcaption>${linkTo(`${folder}${name}`, name)} <small>${size} bytes</small></figcaption>${text ? html`<pre>${text}</pre>` : plot}</figure>`;
    });
    return html`${parts}${more === 0 ? "" : html`<p>Further files: ${more}. The validation's page lists them.</p>`}`;
}
