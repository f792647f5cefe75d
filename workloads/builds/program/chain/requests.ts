/**
 * Requests about versions. Actions need a release manager's login or token, and take a `reason`, in the query or the body. With the token,
 * `by` is a name to record.
 *
 *     GET  /releases/BUILD.json            the runs that the store has, the latest, and the withdrawn ones
 *     GET  /releases/BUILD/ledger.json     all that it knows, signed for the `part` that asks
 *     GET  /releases/RUN/decide            a form for the next one
 *     POST /releases/RUN/ACTION            accept, withdraw, promote or retry
 *     POST /releases/BUILD/ACTION?tag=TAG
 *     POST /releases/resume                ends a hold without the parts that do not answer
 */
import { formatSigned } from "../../../../clients/releases/signature";
import { RELEASE_ACTIONS, type ReleaseAction } from "../../../../clients/releases/types";
import {
    answer,
    createRoutes,
    HTML,
    type HttpContext,
    readParameters,
    readQuery,
    type Routes,
    say,
} from "../../../../programs/service/routes";
import { describeSender, isOwner, toLine } from "../../../../programs/service/token";
import type { Store } from "../store";
import { formatDecisionForm, formatOutcomePage } from "./decisionPage";

type Chain = Pick<Store, "ledger" | "decisions" | "watcher" | "requests" | "tokenFile">;

function answerList(build: string, { ledger }: Chain): Response {
    // Its readers cannot tell that the ledger is in doubt.
    if (ledger.hold !== undefined) return say(503, ledger.hold);
    const runs = ledger
        .list(build)
        .filter((run) => run.isStored === true || run.isLatest || run.standing === "withdrawn");
    return answer("application/json", JSON.stringify(runs));
}

function answerLedger(build: string, query: URLSearchParams, { ledger, watcher }: Chain): Response {
    const exchange = { subject: `ledger ${build}`, keyFile: watcher.findKeyFile(query.get("part") ?? "") };
    return answer("application/json", formatSigned(ledger.describe(build), exchange, query));
}

/** @param name of a run, or of a build if the request gives a tag */
async function answerAction(
    action: ReleaseAction | "resume",
    name: string,
    c: HttpContext,
    chain: Chain,
): Promise<Response> {
    if (!isOwner(c, chain.tokenFile)) return say(401, "This needs the release manager's token.");
    const isRun = action === "resume" || chain.ledger.findEntry(name) !== undefined;
    const { by, reason = "", tag } = await readParameters(c, isRun ? ["by", "reason"] : ["by", "reason", "tag"]);
    if (by !== undefined && c.var.person !== undefined) return say(400, "You are logged in, so give no name.");
    const author = { by: describeSender(c, by), reason: toLine(reason), at: Date.now() };
    const subject = tag === undefined ? { run: name } : { build: name, tag };
    const [status, text] =
        action === "resume" ? [200, chain.watcher.resume(author.by)] : chain.decisions.decide(action, subject, author);
    const what = action === "resume" ? action : `${action} ${tag === undefined ? name : `${tag} of ${name}`}`;
    if (status === 200) chain.requests.add({ by: author.by, action: what, reason: author.reason });
    return c.req.header("accept")?.includes("text/html") === true
        ? answer(HTML, formatOutcomePage(text), status)
        : say(status, text);
}

export function releaseRoutes(chain: Chain): Routes {
    const routes = createRoutes()
        .get("/:file{[^/]+\\.json}", (c) => answerList(c.req.param("file").slice(0, -".json".length), chain))
        .get("/:build/ledger.json", (c) => answerLedger(c.req.param("build"), readQuery(c), chain))
        .get("/:run/decide", (c) => {
            const published = chain.ledger.find(c.req.param("run"));
            return published === undefined ? c.notFound() : c.html(formatDecisionForm(published));
        })
        .post("/resume", (c) => answerAction("resume", "", c, chain));
    for (const action of RELEASE_ACTIONS)
        routes.post(`/:name/${action}`, (c) => answerAction(action, c.req.param("name"), c, chain));
    return routes;
}
