/** The roles' shares as a table. */
import { html, type Html } from "../../../common/html";
import { renderTable } from "../../../common/pageShell";
import { formatCount, formatDuration, formatMiB } from "../../../common/wording";
import { joinWords } from "../amounts";
import type { RoleShare } from "../shares/roleShares";
import type { SiteStatus } from "../status/model";

type SharesAt = Pick<SiteStatus, "shares" | "at">;

export const roleColumns = ["role", "weight", "uses", "waiting"];
const MAX_NAMED = 3;

function describeWaiting(waiting: RoleShare["waiting"], at: string): string {
    const named = waiting.slice(0, MAX_NAMED).map(({ name, project, count, cpus, since }) => {
        const what = project === undefined ? name : formatCount(count, "worker");
        const waitedSec = Math.max(0, Math.round((Date.parse(at) - Date.parse(since ?? at)) / 1000));
        return `${what} (${formatCount(cpus, "CPU")})${since === undefined ? "" : ` for ${formatDuration(waitedSec)}`}`;
    });
    return [...named, ...(waiting.length > MAX_NAMED ? [`${waiting.length - MAX_NAMED} more`] : [])].join("; ");
}

/** A row for each role, and below it one for each of its projects. */
export const listRoleCells = ({ shares, at }: SharesAt): string[][] =>
    (shares?.roles ?? []).flatMap((role) => {
        const waitingOf = (project: string | undefined): string =>
            describeWaiting(
                role.waiting.filter((work) => work.project === project),
                at,
            );
        return [
            [
                role.name,
                String(role.weight),
                `${formatCount(role.cpus, "CPU")}, ${formatMiB(role.memMiB)}`,
                waitingOf(undefined),
            ],
            ...role.projects.map(({ name, cpus }) => [`- ${name}`, "", formatCount(cpus, "CPU"), waitingOf(name)]),
        ];
    });

export const listShareNotes = ({ shares }: SharesAt): string[] =>
    shares === undefined || shares.unread.length === 0
        ? []
        : [`The waiting work in ${joinWords(shares.unread)} could not be read.`];

export function renderRoles(status: SharesAt): Html {
    const rows = listRoleCells(status).map(
        ([name = "", ...cells]) =>
            html`<tr><th scope="row">${name}</th>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>`,
    );
    const notes = listShareNotes(status).map((note) => html`<p class="soft">${note}</p>`);
    return rows.length === 0 ? html`` : html`<h2>Roles</h2>\n${renderTable(roleColumns, rows)}${notes}\n`;
}
