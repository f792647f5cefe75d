/** Answers the requests that api.ts describes. */
import { getPath } from "hono/utils/url";
import { existsSync, lstatSync, readFileSync, readlinkSync } from "node:fs";
import type { Server } from "node:http";
import { join } from "node:path";
import { NEW_RUN } from "../../../clients/batch/runs";
import { type Action, ACTIONS, TASK_STATES, type TaskList } from "../../../clients/batch/types";
import { comparisonPath } from "../../../clients/releases/comparison";
import { isTicket } from "../../../clients/releases/signature";
import { answerOutcome, isBrowser } from "../../../programs/pages/actions";
import { toLink } from "../../../programs/pages/pageFiles";
import { startPage } from "../../../programs/pages/server";
import {
    createRoutes,
    HTML,
    type HttpContext,
    PLAIN_TEXT,
    readParameters,
    readQuery,
    refuse,
    type Routes,
    say,
} from "../../../programs/service/routes";
import { sendFile } from "../../../programs/service/sendFile";
import { answerJson, statusRoutes } from "../../../programs/service/statusServer";
import { describeSender, isOwner, toLine } from "../../../programs/service/token";
import { STATES } from "./api";
import { listDifferences, readComparison, readTextHead } from "./comparison";
import { listUsedInputs } from "./folder";
import { formatCampaignMetrics } from "./metrics";
import { formatCampaignPage, formatComparisonPage, formatTasksPage, type Viewer } from "./page";
import type { CampaignRun } from "./run";
import { RUN_RECORD } from "./runRecord";
import { formatRunsPage } from "./runsPage";
import { TRANSFER_PATH } from "./transfers";

/** No other file of a run is served: the user's own may be confidential. */
const SERVED_FILE = /^\/(?:(?:results|failed)\/\w[\w.+-]*|results\.sha256|summary\.json)$/;
/** Begins the fixed names of a merge's results, which are links to those of its last task. */
const MERGED = "/results/merged.";
const TASK_ID = /^[a-z][a-z\d-]*$/;
const MAX_REASON_CHARS = 1000;
/** A browser shows a text up to this size, and downloads a larger one. */
const MAX_SHOWN_BYTES = 1024 * 1024;

const HEADERS = {
    // Not a cookie, which browsers would also send to the other ports of the host.
    "WWW-Authenticate": 'Basic realm="campaign"',
    "Cache-Control": "no-store",
};

/** A stored report has the style of the version that wrote it, and no script. */
const REPORT_POLICY = "default-src 'none'; style-src 'unsafe-inline'; form-action 'none'; frame-ancestors 'none'";

const NO_SUCH_FILE = "There is no such file.";
const NO_SUCH_TASK = "The campaign has no such task.";
const NO_SUCH_STATE = `The state must be one of ${TASK_STATES.join(", ")}.`;

async function answerAction(c: HttpContext, run: CampaignRun, action: Action | typeof NEW_RUN): Promise<Response> {
    const takesTask = action === "retry" || action === "cancel";
    const given = await readParameters(c, [...(takesTask ? ["task" as const] : []), "state", "run", "reason"]);
    const { task, state, reason } = given;
    if (task !== undefined && !TASK_ID.test(task)) refuse(404, NO_SUCH_TASK);
    const states: readonly string[] = task === undefined ? STATES : TASK_STATES;
    if (state !== undefined && !states.includes(state)) refuse(400, `The state must be one of ${states.join(", ")}.`);
    const { status, text } = await run.act(action, {
        ...given,
        by: describeSender(c),
        reason: reason && toLine(reason).slice(0, MAX_REASON_CHARS),
    });
    return answerOutcome(c, status, text, "/");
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

function answerResult(c: HttpContext, folder: string | undefined, path: string): Response {
    if (folder === undefined || !SERVED_FILE.test(path)) refuse(404, NO_SUCH_FILE);
    // A run that an earlier version has reopened still has the list from its previous end.
    if (path === "/results.sha256" && !existsSync(join(folder, "summary.json")))
        refuse(404, "The run has not ended, so it has no list of checksums.");
    const file = join(folder, path.replace(/^\/failed\//, "/_failed/"));
    const found = lstatSync(file, { throwIfNoEntry: false });
    // Other links could lead to a credential.
    if (found?.isSymbolicLink() === true && path.startsWith(MERGED)) {
        const target = `/results/${readlinkSync(file)}`;
        return target.startsWith(MERGED) ? refuse(404, NO_SUCH_FILE) : answerResult(c, folder, target);
    }
    if (found?.isFile() !== true) refuse(404, NO_SUCH_FILE);
    return sendFile(
        c,
        file,
        found.size <= MAX_SHOWN_BYTES && readTextHead(file) !== undefined ? PLAIN_TEXT : undefined,
    );
}

/** A run's tasks, logs and results: those of the run that the parameter `run` names, or else of the current one. */
function outputRoutes(run: CampaignRun): Routes {
    function findFolder(c: HttpContext): string | undefined {
        const id = c.req.param("run");
        return id === undefined ? run.current : (run.findFolder(id) ?? refuse(404, "The campaign has no such run."));
    }
    function findDatabase(c: HttpContext): string | undefined {
        const folder = findFolder(c);
        // Versions up to 1.2 had no database, and backups leave it out.
        if (folder !== undefined && !existsSync(join(folder, "_record.sqlite")))
            refuse(
                410,
                `This run has no database of its tasks. Its logs are in ${folder}/logs on the campaign's host.`,
            );
        return folder;
    }
    async function readTasks(c: HttpContext): Promise<TaskList> {
        const folder = findDatabase(c);
        const { state = "", after = "" } = c.req.query();
        if (!["", ...TASK_STATES].includes(state)) refuse(400, NO_SUCH_STATE);
        const list = after === "" || TASK_ID.test(after) ? await listTasks(run, folder, state, after) : undefined;
        return list ?? refuse(404, NO_SUCH_TASK);
    }
    const requireFolder = (c: HttpContext): string => findFolder(c) ?? refuse(404, NO_SUCH_FILE);
    return createRoutes()
        .get("/tasks.json", async (c) => answerJson(await readTasks(c)))
        .get("/tasks", async (c) => {
            const list = await readTasks(c);
            return c.html(
                formatTasksPage(run.status(), c.req.query("state") ?? "", list, findFolder(c) === run.current),
            );
        })
        .get("/logs/:file{[^/]+\\.log}", async (c) => {
            const [folder, task] = [findDatabase(c), c.req.param("file").slice(0, -".log".length)];
            const log =
                folder !== undefined && TASK_ID.test(task) ? await run.query<string>(folder, "log", task) : undefined;
            return c.text(log ?? refuse(404, NO_SUCH_TASK));
        })
        .get("/comparison", (c) => c.html(formatComparisonPage(run.status(), readComparison(requireFolder(c)))))
        .get("/run.json", (c) => sendFile(c, join(requireFolder(c), RUN_RECORD), PLAIN_TEXT))
        .get("/inputs.txt", (c) =>
            c.text(`${listUsedInputs(requireFolder(c))?.join("\n") ?? refuse(404, NO_SUCH_FILE)}\n`),
        )
        .get("/results.sha256", (c) => answerResult(c, findFolder(c), "/results.sha256"))
        .get("/summary.json", (c) => answerResult(c, findFolder(c), "/summary.json"))
        .get("/results/:name", (c) => answerResult(c, findFolder(c), `/results/${c.req.param("name")}`))
        .get("/failed/:name", (c) => answerResult(c, findFolder(c), `/failed/${c.req.param("name")}`));
}

function answerReport(folder: string | undefined): Response {
    const page = folder && join(folder, "summary.html");
    if (page === undefined || !existsSync(page))
        return say(404, "This run has no report. It has not ended, or is older than keepRuns allows.");
    return new Response(readFileSync(page), {
        headers: { "Content-Type": HTML, "Content-Security-Policy": REPORT_POLICY },
    });
}

/** The store's ticket opens only the results of the tasks that have found a difference in one run. */
function answerComparison(c: HttpContext, run: CampaignRun): Response {
    const { follower } = run;
    const [id = "", name] = [c.req.param("run"), c.req.param("name")];
    const [keyFile, path] = [follower?.source.config.identity?.keyFile, comparisonPath(id)];
    if (follower === undefined || keyFile === undefined || !isTicket(c.req.query("ticket") ?? "", keyFile, path))
        refuse(403, "Only the build store may read this.");
    const folder = run.findFolder(id) ?? refuse(404, "The campaign has no such run.");
    if (name === undefined) return follower.source.ledger.sign(path, readComparison(folder), readQuery(c));
    if (!listDifferences(folder).includes(`results/${name}`)) refuse(404, NO_SUCH_FILE);
    return answerResult(c, folder, `/results/${name}`);
}

/** What the build store asks. Only a campaign that uses a release has a key to sign with. */
const storeRoutes = (run: CampaignRun): Routes =>
    createRoutes()
        .get("/comparisons/:run/", (c) => answerComparison(c, run))
        .get("/comparisons/:run/:name", (c) => answerComparison(c, run))
        .get("/verdicts.json", (c) => {
            const verdicts = Object.fromEntries((run.status().verdicts ?? []).map((one) => [one.run, one]));
            return run.follower?.source.ledger.sign("verdicts", verdicts, readQuery(c)) ?? answerJson(verdicts);
        })
        .get("/use.json", (c, next) => {
            const use = { run: run.follower?.campaign.assignment?.release.run };
            return run.follower?.source.ledger.sign("use", use, readQuery(c)) ?? next();
        });

/** Everything is also below `/runs/ID/` of the current run. Relative links lead from there to `/runs/ID/runs/OTHER/`. */
function shortenPath(path: string, run: CampaignRun): string {
    const [, id, rest = ""] = /^\/runs\/([^/]+)(\/.*)$/.exec(path) ?? [];
    if (id === undefined) return path;
    const isCurrent = run.current !== undefined && run.findFolder(id) === run.current;
    return isCurrent || rest.startsWith("/runs/") ? shortenPath(rest, run) : path;
}

/** A browser sends a password by itself only below the folder that has asked for it. So it is asked at the top, for the overview too. */
function askForToken(c: HttpContext, run: CampaignRun): Response {
    const { pathname, search } = new URL(c.req.url);
    const isAnonymous = c.var.person === undefined && c.req.header("authorization") === undefined;
    if (isAnonymous && isBrowser(c) && c.req.method === "GET" && pathname.lastIndexOf("/") > 0)
        return c.redirect(`/login?next=${encodeURIComponent(pathname + search)}`);
    const store = run.status().verdicts && run.follower?.source.config.store;
    const hint =
        store === undefined ? "" : ` Release managers read comparisons with "Decide on it", at ${toLink(store)}`;
    return say(401, `This needs the campaign's token, as the password of any user name.${hint}`);
}

function returnFromLogin(c: HttpContext): Response {
    const next = c.req.query("next") ?? "";
    // Only to this server.
    return c.redirect(/^\/\w[!-~]*$/.test(next) ? next : "/");
}

export function startCampaignServer(
    port: number,
    run: CampaignRun,
    tokenFile: () => string | undefined,
): Promise<Server> {
    const status = (c: HttpContext) => (isOwner(c, tokenFile()) ? run.status() : run.publicStatus());
    function findViewer(c: HttpContext): Viewer {
        if (isOwner(c, tokenFile())) return "owner";
        return c.var.person === undefined ? "stranger" : "reader";
    }
    const pages = statusRoutes({
        page: (c) => formatCampaignPage(status(c), true, findViewer(c)),
        status,
        metrics: (c) => formatCampaignMetrics(status(c)),
        health: (c) => status(c).state,
    });
    const routes = createRoutes({ getPath: (request) => shortenPath(getPath(request), run) })
        .route("/", run.transfers.createRoutes())
        .route("/", storeRoutes(run))
        .route("/", pages)
        .get("/runs/:run/", (c) => answerReport(run.findFolder(c.req.param("run"))))
        // A browser would ask for the token.
        .get("/favicon.ico", (c) => c.notFound())
        .use(async (c, next) => (isOwner(c, tokenFile()) ? next() : askForToken(c, run)))
        .get("/login", returnFromLogin)
        .get("/runs/", (c) => c.html(formatRunsPage(run.status(), run.listRuns())))
        .get("/runs.json", () => answerJson(run.listRuns()))
        .route("/runs/:run", outputRoutes(run))
        .route("/", outputRoutes(run));
    for (const action of [...ACTIONS, NEW_RUN] as const) routes.post(`/${action}`, (c) => answerAction(c, run, action));
    return startPage({ port }, routes, { headers: HEADERS, tokenFile, uploadPath: TRANSFER_PATH });
}
