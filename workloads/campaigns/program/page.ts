/** A campaign's pages. Links are relative, so that they also work in the copy that the run's folder keeps. */
import { basename } from "node:path/posix";
import { describeStart } from "../../../clients/batch/starts";
import { NEW_RUN } from "../../../clients/batch/runs";
import type { Comparison } from "../../../clients/releases/comparison";
import { type Action, TASK_STATES, type TaskList, type TaskReport, type TaskStart } from "../../../clients/batch/types";
import { html, type Html, joinHtml } from "../../../common/html";
import { formatDuration, formatMiB } from "../../../common/wording";
import { type ActionForm, formatButton, formatQuestion } from "../../../programs/pages/actions";
import { renderComparison, renderState, renderVersion } from "../../../programs/pages/releases";
import { formatRequests } from "../../../programs/pages/requestLog";
import { formatLong, formatPage, formatSection, linkTo, linkToUrl } from "../../../programs/service/html";
import type { Status, Summary } from "./api";
import { plotProgress } from "./plot";
import { formatOrigin } from "./runsPage";

/** A reader has logged in, and is no owner. A stranger may have the token. */
export type Viewer = "owner" | "reader" | "stranger";

/** Rows of a table on the main page. */
const MAX_ROWS = 20;

const REFRESH_SEC = 5;
/** Each list of tasks starts a process. */
const LIST_REFRESH_SEC = 10;

/** Of the actions that lose work. */
const CAMPAIGN_LOSSES: Readonly<Record<string, string>> = {
    cancel: "This ends the running tasks, and their work is lost. The results stay, and the campaign can be resumed.",
    [NEW_RUN]: "This abandons the current run, and starts all tasks again. The earlier results stay.",
};
const TASK_LOSSES = {
    retry: "This ends the task, and starts it again. Its work so far is lost.",
    cancel: "This ends the task, which then counts as failed. Its work so far is lost.",
};

/** @param run the path of the current run's folder */
function formatTaskActions({ task, state }: TaskReport, run: string): Html {
    const formOf = (label: Action): ActionForm => ({ label, path: label, query: { task, state, run: basename(run) } });
    if (state === "failed") return formatButton(formOf("retry"));
    if (state !== "running") return html``;
    const questions = (["retry", "cancel"] as const).map((one) => formatQuestion(formOf(one), TASK_LOSSES[one]));
    return html`<div class="actions">${questions}</div>`;
}

const linkToLog = (task: string): Html => html`<span class="short">${linkTo(`logs/${task}.log`, task)}</span>`;

const formatFiles = (files: readonly string[]): Html =>
    joinHtml(files.map((file) => (file.includes("://") ? html`${file}` : linkTo(file, basename(file)))));

const formatStart = (start: TaskStart): Html => html`<li>${describeStart(start)}</li>`;

/** @param run the path of the tasks' folder, if that is the current run */
function formatTasks(title: string, tasks: readonly TaskReport[], run: string | undefined): Html {
    const rows = tasks.map((report) => {
        const { task, state, host = "", sec, starts = "", history = [], failures, cause = "", files } = report;
        return [
            linkToLog(task),
            renderState(state),
            host,
            sec === undefined ? "" : formatDuration(sec),
            history.length === 0
                ? starts
                : html`<details><summary>${starts}</summary><ul class="long">${history.map(formatStart)}</ul></details>`,
            failures,
            html`${formatLong(cause)} ${formatFiles(files)}`,
            run === undefined ? "" : formatTaskActions(report, run),
        ];
    });
    return formatSection(
        title,
        ["task", "state", "host", "time", "starts", "failures", "last failure or files", "actions"],
        rows,
    );
}

const linksToLists = TASK_STATES.map((state) => html`<a href="tasks?state=${state}">${state}</a>`);

function formatControls({ state, run, origin, actions = [], offersNewRun }: Status, viewer: Viewer): Html {
    const query = { state, run: basename(run) };
    const forms = [...actions, ...(offersNewRun === true ? [NEW_RUN] : [])].map((label) => {
        const [form, loss] = [{ label, path: label, query }, CAMPAIGN_LOSSES[label]];
        return loss === undefined ? formatButton(form) : formatQuestion(form, loss);
    });
    const hint = {
        owner: "",
        reader: html`<p class="soft">Tasks, files and actions are for the campaign's owners.</p>`,
        stranger: html`<p class="soft">Tasks, files and actions need the campaign's token. <a href="/login">Log in</a> with it as the password, and any user name.</p>`,
    };
    return html`<nav aria-label="tasks">${origin === undefined ? "" : html`Tasks: ${linksToLists}`}<a href="/runs/">all runs</a></nav>
<div class="actions" id="actions">${viewer === "reader" ? "" : forms}</div>${hint[viewer]}`;
}

function formatIdleness({ lastGood }: NonNullable<Status["idle"]>, { troubles }: Status): Html {
    const version = lastGood === undefined ? "" : html`<p>The last good version is <b>${lastGood}</b>.</p>`;
    return html`<div class="verdict"><strong>Nothing to validate</strong>${version}<p>It is ${troubles.join("; ")}.</p></div>`;
}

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
        ? html`<p>The finished jobs account for ${production.eventsAskedOfDoneJobs} of the ${production.eventsAsked} requested events; the events actually in their files are not counted. Seeds: ${production.seeds.join(" to ")}.</p>`
        : "";
    const location = results[0]?.url?.replace(/\/[^/]*$/, "") ?? `${run}/results`;
    const reportRows = differences.slice(0, MAX_ROWS).map(({ task, files }) => [linkToLog(task), formatFiles(files)]);
    const fileRows = [...merged, ...results]
        .slice(0, MAX_ROWS)
        .map(({ path, url, bytes }) => [formatFiles([url ?? path]), bytes]);
    const stageRows = stages.map((stage) => [stage.name, formatDuration(stage.wallSec), formatDuration(stage.taskSec)]);
    return html`${formatSection("Differences", ["task", "report"], reportRows)}${reportRows.length === 0 ? "" : html`<p><a href="comparison">Read the reports on one page</a></p>`}
${formatSection("Results", ["file", "bytes"], fileRows)}
${events}<p>The results are in ${location}. ${linkTo("results.sha256", "results.sha256")} and ${linkTo("summary.json", "summary.json")} list them all.</p>
${formatSection(`Duration: ${formatDuration(wallSec)}`, ["stage", "duration", "sum of tasks"], stageRows)}
<figure>${plotProgress(summary)}</figure>
${formatSection("Hosts", ["host", "tasks"], Object.entries(hosts))}`;
}

function formatRelease({ release, state, decisionUrl }: Status): Html {
    if (release === undefined) return html``;
    const { version, run, location, reference } = release;
    const comparison = reference === undefined ? "" : ` It is compared with ${reference}.`;
    const decision =
        decisionUrl === undefined || state !== "failed"
            ? ""
            : html`<p>Release managers: ${linkToUrl(decisionUrl, "read the comparison and decide on this version")}.</p>`;
    return html`<p>Release: <b>${version}</b>, run ${run}, from ${location}.${comparison}</p>${decision}`;
}

function formatVerdicts({ verdicts = [] }: Status): Html {
    const rows = verdicts.map(({ run, version, state, reference = "", text = "" }) => [
        renderVersion(version),
        renderState(state),
        html`<span class="short">${linkTo(`/runs/${run}/`, run)}</span>`,
        html`<span class="short">${reference}</span>`,
        formatLong(text),
    ]);
    return formatSection("Verdicts", ["version", "verdict", "report", "compared with", "reason"], rows);
}

/** @param isServed false for the copy in the run's folder */
export function formatCampaignPage(status: Status, isServed = true, viewer: Viewer = "stranger"): string {
    const { name, kind, idle, stages, failures, running, summary, run } = status;
    const state = idle === undefined ? status.state : "idle";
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
        formatLong(cause),
        count - failed,
        failed,
        joinHtml(tasks.map(linkToLog)),
        hosts.join(", "),
    ]);
    const body = html`<h1>${kind} ${name}: ${state}</h1>
${formatRelease(status)}${idle === undefined ? formatOverview(status) : formatIdleness(idle, status)}
${isServed ? formatControls(status, viewer) : ""}
${isServed ? formatVerdicts(status) : ""}${formatSection("Stages", ["stage", "tasks", "waiting", "running", "done", "failed", "done after a retry", "peak memory", "peak disk"], stageRows)}
${formatSection("Failures by cause", ["cause", "being retried", "failed", "examples", "hosts"], failureRows)}
${formatTasks(running.length > MAX_ROWS ? "The longest-running tasks" : "Running tasks", running.slice(0, MAX_ROWS), isServed && viewer !== "reader" ? run : undefined)}
${summary ? formatSummary(summary, run) : ""}
${formatRequests(status.requests)}${status.origin ? formatOrigin(status.origin) : ""}`;
    return formatPage(`${name}: ${state}`, body, isServed ? REFRESH_SEC : 0);
}

/** @param state empty for all */
export function formatTasksPage(
    { name, kind, run }: Status,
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
${tasks.length === 0 ? html`<p>There are no such tasks.</p>` : formatTasks(title, tasks, isCurrent ? run : undefined)}${more}`;
    return formatPage(`${name}: tasks`, body, isCurrent ? LIST_REFRESH_SEC : 0);
}

export function formatComparisonPage({ name, kind }: Status, comparison: Comparison): string {
    const body = html`<h1>${kind} ${name}</h1><nav aria-label="run"><a href=".">overview</a></nav><h2>Differences</h2>
${comparison.files.length === 0 ? html`<p>This run has found no differences.</p>` : renderComparison(comparison, "results/")}`;
    return formatPage(`${name}: differences`, body);
}
