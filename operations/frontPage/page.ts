/** The front page in HTML. */
import { html, type Html } from "../../common/html";
import { renderBody } from "../../common/liveBody";
import { renderDocument } from "../../common/pageShell";
import { formatCount } from "../../common/wording";
import { renderNavigation } from "../../programs/pages/navigation";
import { renderReleases } from "../../programs/pages/releases";
import { linkToUrl } from "../../programs/service/html";
import { formatTime } from "../observe/amounts";
import { formatProblem, type Problem } from "../observe/problem";
import { renderRoles } from "../observe/view/roles";
import { renderWork } from "../observe/view/work";
import type { Overview } from "./collector";

/** The table of work has the rest. */
const MAX_LISTED_PROBLEMS = 20;

function renderProblem(problem: Problem, { work }: Overview): Html {
    const [first] = problem.code === "work" ? (problem.work ?? []) : [];
    const item = work.find(({ kind, name }) => kind === first?.kind && name === first.name);
    return item === undefined
        ? html`<li>${formatProblem(problem)}</li>`
        : html`<li>${item.kind} ${linkToUrl(item.url, item.name)}: ${item.problem ?? item.text}</li>`;
}

export function renderFrontPage(overview: Overview, refreshSec: number): string {
    const { site, at, problemDetails, releases, work, shares } = overview;
    const count = problemDetails.length;
    const verdict = count === 0 ? "no work is failing" : formatCount(count, "problem");
    const listed = problemDetails.slice(0, MAX_LISTED_PROBLEMS).map((problem) => renderProblem(problem, overview));
    const problems = count === 0 ? "" : html`<ul>${listed}</ul>`;
    const roles =
        shares?.roles.length === 0 ? html`<h2>Roles</h2>\n<p>No role uses any CPUs.</p>` : renderRoles(overview);
    const header = html`${renderNavigation()}<h1>${site}</h1>
<p class="time">at <time datetime="${at}">${formatTime(at)}</time>, updated every ${refreshSec}&nbsp;s</p>`;
    const main = html`<section class="verdict${count === 0 ? "" : " bad"}" aria-label="summary"><strong>${verdict}</strong>${problems}</section>
${renderReleases(releases)}${roles}${renderWork(work, ({ url, name }) => linkToUrl(url, name))}`;
    return renderDocument(`${site}: ${verdict}`, renderBody(header, "", main, refreshSec));
}
