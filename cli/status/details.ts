/** The pages behind the live status: tasks, their output, and the answers of `why`. They only read. */
import { UsageError } from "../../common/errors";
import { html, type Html, type HtmlContent, joinHtml } from "../../common/html";
import { renderTable } from "../../common/pageShell";
import type { Answer, Reason } from "../../operations/diagnose/answer";
import { explainName } from "../../operations/diagnose/question";
import type { Target } from "../../operations/observe/findTarget";
import { describeEnd, describeTask, TaskLogs } from "../../operations/observe/logs/taskLogs";
import type { SiteServers } from "../../operations/observe/servers";
import type { FollowedSite } from "../../operations/observe/status/followSite";
import { selectTasks, type SubjectKind } from "../../operations/observe/tasks/selectTasks";
import { TaskReader } from "../../operations/observe/tasks/siteTasks";
import { readTaskList, type TaskList, type TaskRow } from "../../operations/observe/tasks/taskList";
import { describeEmpty, taskCells, taskColumns } from "../taskTable";
import { renderLink } from "./page";

type Site = Pick<FollowedSite, "open" | "connect">;

export interface DetailPage {
    readonly title: string;
    readonly main: HtmlContent;
}

/**
 * @returns undefined when there is no such page
 * @throws {UsageError} when the query names nothing
 */
export type DetailReader = (page: string, query: URLSearchParams) => Promise<DetailPage | undefined>;

const LOG_LINES = 500;
const KINDS = ["app", "pod", "job", "host", "framework"] as const;

const renderNotes = (lines: readonly string[], className = "soft"): Html =>
    joinHtml(lines.map((line) => html`<p class="${className}">${line}</p>`));

function renderTaskRow(task: TaskRow, at: string): Html {
    const { id, owner, host } = task;
    const [shortId = "", of = "", hostName = "", ...rest] = taskCells(task, at);
    const cells = [
        renderLink(of, "why", { name: owner.name, kind: owner.kind }),
        host === "" ? hostName : renderLink(hostName, "tasks", { name: host, kind: "host" }),
        ...rest,
    ];
    const head = html`<th scope="row">${renderLink(shortId, "logs", { task: id })}</th>`;
    return html`<tr id="task-${encodeURIComponent(id)}">${head}${cells.map((cell) => html`<td>${cell}</td>`)}</tr>`;
}

export function renderTasks(list: TaskList): Html {
    const rows = list.tasks.map((task) => renderTaskRow(task, list.at));
    const table = rows.length === 0 ? renderNotes([describeEmpty(list)]) : renderTable(taskColumns, rows);
    return joinHtml([renderNotes(list.warnings, "trouble"), table, renderNotes(list.notes)]);
}

async function readTasksPage(
    servers: SiteServers,
    name: string | undefined,
    kind: SubjectKind | undefined,
    all: boolean,
): Promise<DetailPage> {
    const list = await readTaskList(servers, { name, kind, all });
    const { subject } = list;
    const link = all ? "" : html`\n<p>${renderLink("Show all ended tasks", "tasks", { ...subject, all: "1" })}</p>`;
    return {
        title: subject === undefined ? "Tasks" : `Tasks of ${subject.kind} ${subject.name}`,
        main: html`${renderTasks(list)}${link}`,
    };
}

async function readLogsPage(servers: SiteServers, id: string): Promise<DetailPage> {
    const task = (await selectTasks(new TaskReader(servers), id, ["task"])).tasks.at(-1);
    if (task === undefined) throw new UsageError(`there is no task "${id}"`);
    const lines = { stdout: [] as string[], stderr: [] as string[] };
    const failures: string[] = [];
    const logs = new TaskLogs(servers, {
        streams: ["stdout", "stderr"],
        onLine: (_, stream, line) => lines[stream].push(line),
        onFailure: (_, reason) => failures.push(`Its output cannot be read: ${reason}.`),
    });
    logs.track(task, LOG_LINES);
    await logs.readNew();
    logs.flush();
    const { owner } = task;
    const renderStream = (stream: keyof typeof lines): Html =>
        html`<h3>${stream}</h3>\n<pre id="${stream}">\n${lines[stream].join("\n")}</pre>`;
    const notes = [
        ...(task.hasEnded ? [`The ${describeEnd(task)}.`] : []),
        ...(logs.isCut
            ? [`These are the last ${LOG_LINES} lines; pulumi-mesos logs ${task.shortId} --lines all shows the rest.`]
            : []),
    ];
    return {
        title: `Output of ${describeTask(task)}`,
        main: joinHtml([
            html`<p>It belongs to ${owner.kind} ${renderLink(owner.name, "why", { name: owner.name, kind: owner.kind })}.</p>`,
            renderNotes(failures, "trouble"),
            renderNotes(notes),
            renderStream("stdout"),
            renderStream("stderr"),
        ]),
    };
}

function renderReason({ text, evidence = [], fix }: Reason): Html {
    const lines = evidence.length === 0 ? "" : html`<pre>${joinHtml(evidence)}</pre>`;
    const parts = fix?.split(/`([^`]+)`/).map((part, index) => (index % 2 === 0 ? part : html`<code>${part}</code>`));
    const advice = parts === undefined ? "" : html`<p><b>Fix:</b> ${parts}</p>`;
    return html`<div class="reason"><p>${text}</p>${lines}${advice}</div>`;
}

export function renderAnswer({ state, summary, reasons, notes }: Answer): Html {
    const verdict = html`<section class="verdict${state === "asDeclared" ? "" : " bad"}" aria-label="verdict"><strong>${summary}</strong></section>`;
    return joinHtml([verdict, ...reasons.map(renderReason), renderNotes(notes)]);
}

async function readWhyPage(site: Site, name: string, kind: Target["kind"] | undefined): Promise<DetailPage> {
    const answer = await explainName(site.open, site.connect(), name, kind);
    const subjectKind = answer.kind === "agent" ? "host" : KINDS.find((one) => one === answer.kind);
    const link =
        subjectKind &&
        html`\n<p>${renderLink("Its tasks and their output", "tasks", { name: answer.name, kind: subjectKind })}</p>`;
    return { title: `Why: ${answer.kind} ${answer.name}`, main: html`${renderAnswer(answer)}${link ?? ""}` };
}

export const createDetailReader =
    (site: Site): DetailReader =>
    async (page, query) => {
        const name = query.get("name") ?? undefined;
        const kind = KINDS.find((one) => one === query.get("kind"));
        if (page === "tasks") return readTasksPage(site.connect(), name, kind, query.has("all"));
        if (page === "logs") return readLogsPage(site.connect(), query.get("task") ?? "");
        return page === "why" ? readWhyPage(site, name ?? "", kind) : undefined;
    };
