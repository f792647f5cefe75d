/** Answers the requests that api.ts describes. */
import { existsSync, lstatSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { NEW_RUN } from "../../../clients/batch/runs";
import { type Action, ACTIONS, TASK_STATES, type TaskList } from "../../../clients/batch/types";
import type { Answer, FileAnswer, HttpRequest } from "../../../programs/service/httpServer";
import { describeSender, readParameters } from "../../../programs/service/parameters";
import { answerStatus, formatJson } from "../../../programs/service/statusServer";
import { isOwner, say } from "../../../programs/service/token";
import { INPUTS } from "./folder";
import { formatCampaignMetrics } from "./metrics";
import { formatAnswerPage, formatCampaignPage, formatTasksPage } from "./page";
import type { CampaignRun } from "./run";
import { RUN_RECORD } from "./runRecord";
import { formatRunsPage } from "./runsPage";
import { isTransfer } from "./transfers";

const HTML = "text/html; charset=utf-8";
const PUBLIC_PATHS = ["/", "/status.json", "/metrics", "/health"];
/** No other file of a run is served: the user's own may be confidential. */
const SERVED_FILE = /^\/(?:(?:results|failed)\/\w[\w.+-]*|results\.sha256|summary\.json)$/;
const RECORDS: Readonly<Record<string, string>> = { "/run.json": RUN_RECORD, "/inputs.txt": INPUTS };
/** Begins the fixed names of a merge's results, which are links to those of its last task. */
const MERGED = "/results/merged.";
const TASK_ID = /^[a-z][a-z\d-]*$/;

export const HEADERS = {
    // Not a cookie, which browsers would also send to the other ports of the host.
    "WWW-Authenticate": 'Basic realm="campaign"',
    "Cache-Control": "no-store",
};

const NEEDS_TOKEN = say(401, "This needs the campaign's token, as the password of any user name.");
const NO_SUCH_RUN = say(404, "The campaign has no such run.");
const NO_SUCH_TASK = say(404, "The campaign has no such task.");
const NO_SUCH_STATE = say(400, `The state must be one of ${TASK_STATES.join(", ")}.`);

async function answerAction(run: CampaignRun, action: Action | typeof NEW_RUN, request: HttpRequest): Promise<Answer> {
    const { method, headers } = request;
    if (method !== "POST") return say(405, `Use POST for /${action}.`);
    const parameters = await readParameters(
        request,
        action === "retry" || action === "cancel" ? ["task", "state"] : [],
    );
    if ("refusal" in parameters) return parameters.refusal;
    const { task, state } = parameters.values;
    if (task !== undefined && !TASK_ID.test(task)) return NO_SUCH_TASK;
    if (state !== undefined && task === undefined) return say(400, "The state is that of a task, so give task too.");
    if (state !== undefined && !TASK_STATES.some((one) => one === state)) return NO_SUCH_STATE;
    const { status, text } = await run.act(action, { task, state }, describeSender(request));
    return headers.accept?.includes("text/html") === true ? [status, HTML, formatAnswerPage(text)] : say(status, text);
}

/** The record does not know which of the tasks that Work Queue has are running. */
async function listTasks(
    run: CampaignRun,
    folder: string | undefined,
    state: string,
    after: string,
): Promise<TaskList | undefined> {
    const running = folder === run.current ? run.status().running : [];
    if (state === "running" || folder === undefined) return { tasks: running };
    const list = await run.query<TaskList>(folder, "tasks", state, after);
    if (list === undefined) return undefined;
    const byId = new Map(running.map((report) => [report.task, report]));
    const tasks = list.tasks.map((report) => (report.state === "waiting" ? (byId.get(report.task) ?? report) : report));
    return { ...list, tasks: tasks.filter((report) => state === "" || report.state === state) };
}

async function answerTasks(
    run: CampaignRun,
    folder: string | undefined,
    { path, query }: HttpRequest,
): Promise<Answer> {
    const [state, after] = [query.get("state") ?? "", query.get("after") ?? ""];
    if (!["", ...TASK_STATES].includes(state)) return NO_SUCH_STATE;
    const list = after === "" || TASK_ID.test(after) ? await listTasks(run, folder, state, after) : undefined;
    if (list === undefined) return NO_SUCH_TASK;
    return path === "/tasks"
        ? [200, HTML, formatTasksPage(run.status(), state, list, folder === run.current)]
        : [200, "application/json", formatJson(list)];
}

function answerFile(folder: string | undefined, path: string): Answer | FileAnswer {
    const notFound = say(404, "There is no such file.");
    const record = RECORDS[path];
    if (folder !== undefined && record !== undefined) return { file: join(folder, record) };
    if (folder === undefined || !SERVED_FILE.test(path)) return notFound;
    // A run that an earlier version has reopened still has the list from its previous end.
    if (path === "/results.sha256" && !existsSync(join(folder, "summary.json")))
        return say(404, "The run has not ended, so it has no list of checksums.");
    const file = join(folder, path.replace(/^\/failed\//, "/_failed/"));
    const found = lstatSync(file, { throwIfNoEntry: false });
    // Other links could lead to a credential.
    if (found?.isSymbolicLink() === true && path.startsWith(MERGED)) {
        const target = `/results/${readlinkSync(file)}`;
        return target.startsWith(MERGED) ? notFound : answerFile(folder, target);
    }
    return found?.isFile() === true ? { file, isDownload: true } : notFound;
}

/** A run's tasks, a task's log, or a result. */
async function answerOutput(
    run: CampaignRun,
    folder: string | undefined,
    request: HttpRequest,
): Promise<Answer | FileAnswer> {
    const { path } = request;
    const isTaskList = path === "/tasks" || path === "/tasks.json";
    // Versions up to 1.2 had no database, and backups leave it out.
    if (
        folder !== undefined &&
        (isTaskList || path.startsWith("/logs/")) &&
        !existsSync(join(folder, "_record.sqlite"))
    )
        return say(
            410,
            `This run has no database of its tasks. Its logs are in ${folder}/logs on the campaign's host.`,
        );
    if (isTaskList) return answerTasks(run, folder, request);
    const task = /^\/logs\/(.*)\.log$/.exec(path)?.[1];
    if (task === undefined) return answerFile(folder, path);
    const log = folder !== undefined && TASK_ID.test(task) ? await run.query<string>(folder, "log", task) : undefined;
    return log === undefined ? NO_SUCH_TASK : [200, "text/plain; charset=utf-8", log];
}

function answerReport(folder: string | undefined): Answer {
    const page = folder && join(folder, "summary.html");
    return page !== undefined && existsSync(page)
        ? [200, HTML, readFileSync(page)]
        : say(404, "This run has no report. It has not ended, or is older than keepRuns allows.");
}

/** What the build store asks. Only a campaign that uses a release has a key to sign with. */
function answerStore(run: CampaignRun, { path, query }: HttpRequest): Answer | undefined {
    const { follower } = run;
    if (path === "/verdicts.json") {
        const verdicts = Object.fromEntries((run.status().verdicts ?? []).map((one) => [one.run, one]));
        return (
            follower?.source.copies.sign("verdicts", verdicts, query) ?? [200, "application/json", formatJson(verdicts)]
        );
    }
    if (path === "/ledgers.json") return follower?.source.copies.answer(query);
    if (path !== "/use.json") return undefined;
    return follower?.source.copies.sign("use", { run: follower.campaign.assignment?.release.run }, query);
}

export async function answerRequest(
    run: CampaignRun,
    tokenFile: string | undefined,
    request: HttpRequest,
): Promise<Answer | FileAnswer> {
    const { path } = request;
    if (isTransfer(request)) return run.transfers.send(request);
    const forStore = answerStore(run, request);
    if (forStore !== undefined) return forStore;
    const [, id, rest = ""] = /^\/runs\/([^/]+)(\/.*)$/.exec(path) ?? [];
    if (id !== undefined) {
        const folder = run.findFolder(id);
        const isCurrent = folder !== undefined && folder === run.current;
        if (isCurrent || rest.startsWith("/runs/")) return answerRequest(run, tokenFile, { ...request, path: rest });
        if (rest === "/") return answerReport(folder);
        if (!isOwner(request, tokenFile)) return NEEDS_TOKEN;
        return folder === undefined ? NO_SUCH_RUN : answerOutput(run, folder, { ...request, path: rest });
    }
    if (PUBLIC_PATHS.includes(path)) {
        const status = isOwner(request, tokenFile) ? run.status() : run.publicStatus();
        return answerStatus(path, {
            page: () => formatCampaignPage(status, true, request.hasLogins),
            status: () => status,
            metrics: () => formatCampaignMetrics(status),
            health: () => status.state,
        });
    }
    // A browser would ask for the token.
    if (path === "/favicon.ico") return say(404, "There is no such file.");
    if (!isOwner(request, tokenFile)) return NEEDS_TOKEN;
    const action = ([...ACTIONS, NEW_RUN] as const).find((name) => path === `/${name}`);
    if (action !== undefined) return answerAction(run, action, request);
    if (path === "/runs/") return [200, HTML, formatRunsPage(run.status(), run.listRuns())];
    if (path === "/runs.json") return [200, "application/json", formatJson(run.listRuns())];
    return answerOutput(run, run.current, request);
}
