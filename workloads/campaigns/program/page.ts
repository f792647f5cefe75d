/** A campaign's pages. Links are relative, so that they also work in the copy that the run's folder keeps. */
import { basename } from "node:path/posix";
import { describeStart } from "../../../clients/batch/starts";
import { NEW_RUN } from "../../../clients/batch/runs";
import { type Action, TASK_STATES, type TaskList, type TaskReport, type TaskStart } from "../../../clients/batch/types";
import { html, type Html, joinHtml } from "../../../common/html";
import { formatDuration, formatMiB } from "../../../common/wording";
import { renderState } from "../../../programs/pages/releases";
import { formatRequests } from "../../../programs/pages/requestLog";
import { formatPage, formatSection, linkTo, linkToUrl } from "../../../programs/service/html";
import type { Status, Summary } from "./api";
import { plotProgress } from "./plot";
import { formatOrigin } from "./runsPage";

/** Rows of a table on the main page. */
const MAX_ROWS = 20;

/** A task's button names the state that the page shows, which may have changed by the time it is pressed. */
function formatButton(action: Action | typeof NEW_RUN, target?: Pick<TaskReport, "task" | "state">): Html {
    const query = target === undefined ? "" : `?${new URLSearchParams({ ...target }).toString()}`;
    return html`<form method="post" action="${action}${query}"><button>${action}</button></form> `;
}

const linkToLog = (task: string): Html => linkTo(`logs/${task}.log`, task);

const formatFiles = (files: readonly string[]): Html =>
    joinHtml(files.map((file) => (file.includes("://") ? html`${file}` : linkTo(file, basename(file)))));

const formatStart = (start: TaskStart): Html => html`<li>${describeStart(start)}</li>`;

function formatTasks(title: string, tasks: readonly TaskReport[], hasActions = true): Html {
    const rows = tasks.map(
        ({ task, state, host = "", sec, starts = "", history = [], failures, cause = "", files }) => [
            linkToLog(task),
            state,
            host,
            sec === undefined ? "" : formatDuration(sec),
            history.length === 0
                ? starts
                : html`<details><summary>${starts}</summary><ul>${history.map(formatStart)}</ul></details>`,
            failures,
            html`${cause} ${formatFiles(files)}`,
            html`${hasActions && (state === "running" || state === "failed") ? formatButton("retry", { task, state }) : ""}${state === "running" ? formatButton("cancel", { task, state }) : ""}`,
        ],
    );
    return formatSection(
        title,
        ["task", "state", "host", "time", "starts", "failures", "last failure or files", "actions"],
        rows,
    );
}

const linksToLists = TASK_STATES.map((state) => html`<a href="tasks?state=${state}">${state}</a>`);

function listActions({ state, tasks, summary }: Status): Action[] {
    const retry: Action[] = tasks.failed > 0 || (state === "failed" && summary?.verdict === undefined) ? ["retry"] : [];
    if (state === "passed" || state === "failed") return [...retry, "verify"];
    if (state === "cancelled") return ["resume", ...retry];
    return [state === "paused" ? "resume" : "pause", "cancel", ...retry];
}

const formatControls = (status: Status, hasLogins: boolean): Html =>
    html`<nav aria-label="tasks">Tasks: ${linksToLists}<a href="/runs/">all runs</a><div>${listActions(status).map((action) => formatButton(action))}${status.offersNewRun === true ? formatButton(NEW_RUN) : ""}</div></nav>
<p class="soft">${hasLogins ? "Tasks, files and buttons are for the campaign's owners." : "Tasks, files and buttons ask for the campaign's token. Enter it as the password, with any user name."}</p>`;

function formatOverview({ tasks, troubles, isWaiting, warnings, expectedEnd, summary, reading }: Status): Html {
    const verdicts = { agrees: "Agrees with the reference", differs: "Differs from the reference" };
    const headline =
        summary?.verdict === undefined ? `${tasks.done} of ${tasks.total} tasks done` : verdicts[summary.verdict];
    const notes = [
        ...troubles.map((text) => (isWaiting ? html`<li>${text}</li>` : html`<li class="trouble">${text}</li>`)),
        ...(reading === undefined ? [] : [html`<li>Reading ${reading} for its digest</li>`]),
        ...warnings.map((text) => html`<li>Warning: ${text}</li>`),
    ];
    return html`<div class="verdict${troubles.length > 0 && !isWaiting ? " bad" : ""}"><strong>${headline}</strong>
${summary ? "" : html`<progress aria-label="Tasks done" value="${tasks.done}" max="${tasks.total}"></progress>`}
${expectedEnd === undefined ? "" : html`<p>Expected end: ${expectedEnd.slice(0, 16).replace("T", " ")} UTC</p>`}
${notes.length === 0 ? "" : html`<ul>${notes}</ul>`}</div>`;
}

function formatSummary(summary: Summary, run: string): Html {
    const { production, wallSec, stages, hosts, merged = [], results, differences = [] } = summary;
    const events = production
        ? html`<p>The finished jobs were asked for ${production.eventsAskedOfDoneJobs} of ${production.eventsAsked} events; the events in their files are not counted. Seeds: ${production.seeds.join(" to ")}.</p>`
        : "";
    const location = results[0]?.url?.replace(/\/[^/]*$/, "") ?? `${run}/results`;
    const reportRows = differences.slice(0, MAX_ROWS).map(({ task, files }) => [linkToLog(task), formatFiles(files)]);
    const fileRows = [...merged, ...results]
        .slice(0, MAX_ROWS)
        .map(({ path, url, bytes }) => [formatFiles([url ?? path]), bytes]);
    const stageRows = stages.map((stage) => [stage.name, formatDuration(stage.wallSec), formatDuration(stage.taskSec)]);
    return html`${formatSection("Differences", ["task", "report"], reportRows)}
${formatSection("Results", ["file", "bytes"], fileRows)}
${events}<p>The results are in ${location}. ${linkTo("results.sha256", "results.sha256")} and ${linkTo("summary.json", "summary.json")} list them all.</p>
${formatSection(`Duration: ${formatDuration(wallSec)}`, ["stage", "duration", "sum of tasks"], stageRows)}
<figure>${plotProgress(summary)}</figure>
${formatSection("Hosts", ["host", "tasks"], Object.entries(hosts))}`;
}

function formatRelease({ release }: Status): Html {
    if (release === undefined) return html``;
    const { version, run, location, reference } = release;
    const comparison = reference === undefined ? "" : ` It is compared with ${reference}.`;
    return html`<p>Release: <b>${version}</b>, run ${run}, from ${linkToUrl(location, location)}.${comparison}</p>`;
}

function formatVerdicts({ verdicts = [] }: Status): Html {
    const rows = verdicts.map(({ run, version, state, reference = "", text = "" }) => [
        linkTo(`/runs/${run}/`, run),
        version,
        renderState(state),
        reference,
        text,
    ]);
    return formatSection("Verdicts", ["report", "version", "verdict", "compared with", "reason"], rows);
}

/** @param isServed false for the copy in the run's folder */
export function formatCampaignPage(status: Status, isServed = true, hasLogins = false): string {
    const { name, kind, state, stages, failures, running, summary, run } = status;
    const stageRows = stages.map((stage) => [
        stage.name,
        stage.total,
        stage.waiting,
        stage.running,
        stage.done,
        stage.failed,
        stage.retried,
        ...[stage.peakMemMiB, stage.peakDiskMiB].map((mib) => (mib === undefined ? "" : formatMiB(mib))),
    ]);
    const failureRows = failures.map(({ cause, count, failed, tasks, hosts }) => [
        cause,
        count - failed,
        failed,
        joinHtml(tasks.map(linkToLog)),
        hosts.join(", "),
    ]);
    const isFinal = !isServed || (summary !== undefined && status.verdicts === undefined);
    const body = html`<h1>${kind} ${name}: ${state}</h1>
${formatRelease(status)}${formatOverview(status)}
${isServed ? formatControls(status, hasLogins) : ""}
${isServed ? formatVerdicts(status) : ""}${formatSection("Stages", ["stage", "tasks", "waiting", "running", "done", "failed", "done after a retry", "peak memory", "peak disk"], stageRows)}
${formatSection("Failures by cause", ["cause", "being retried", "failed", "examples", "hosts"], failureRows)}
${formatTasks(running.length > MAX_ROWS ? "The longest-running tasks" : "Running tasks", running.slice(0, MAX_ROWS))}
${summary ? formatSummary(summary, run) : ""}
${formatRequests(status.requests)}${status.origin ? formatOrigin(status.origin) : ""}`;
    return formatPage(`${name}: ${state}`, body, isFinal ? undefined : 5);
}

/** @param state empty for all */
export function formatTasksPage(
    { name, kind }: Status,
    state: string,
    { tasks, next }: TaskList,
    isCurrent = true,
): string {
    const title = state === "" ? "All tasks" : `Tasks: ${state}`;
    const more =
        next === undefined
            ? ""
            : html`<p><a href="tasks?${new URLSearchParams({ state, after: next }).toString()}">Next page</a></p>`;
    const body = html`<h1>${kind} ${name}</h1><nav aria-label="tasks"><a href=".">overview</a>${linksToLists}</nav>
${tasks.length === 0 ? html`<p>There are no such tasks.</p>` : formatTasks(title, tasks, isCurrent)}${more}`;
    return formatPage(`${name}: tasks`, body);
}

export const formatAnswerPage = (text: string): string =>
    formatPage(text, html`<h1>${text}</h1><p><a href=".">Back to the campaign</a></p>`, "3; url=.");
