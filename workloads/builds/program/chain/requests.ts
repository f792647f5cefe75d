/**
 * Requests about versions. Actions need a release manager's login or token, and take a `reason`, in the query or the body. With the token,
 * `by` is a name to record.
 *
 *     GET  /releases/BUILD.json            the runs that the store has, the latest, and the withdrawn ones
 *     GET  /releases/BUILD/ledger.json     all that it knows, signed for the `part` that asks
 *     GET  /releases/RUN/decide            a form for the next one
 *     POST /releases/RUN/ACTION            accept, withdraw, promote or retry
 *     POST /releases/BUILD/ACTION?tag=TAG
 *     POST /releases/resume                ends a hold
 */
import { createTicket, formatSigned, maskTicket } from "../../../../clients/releases/signature";
import {
    type Delivered,
    type PublishedRun,
    RELEASE_ACTIONS,
    type ReleaseAction,
} from "../../../../clients/releases/types";
import { html } from "../../../../common/html";
import { renderStanding } from "../../../../programs/pages/releases";
import { formatPage, linkTo } from "../../../../programs/service/html";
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
import { isPrivate } from "../access";
import type { Store } from "../store";

const EFFECTS: Readonly<Record<ReleaseAction, string>> = {
    accept: "releases it despite a negative verdict.",
    withdraw: "takes it away from users. This cannot be undone.",
    promote: "makes it the latest, although a newer version is released.",
    retry: "validates it again.",
};

/** It does not reload by itself, which would lose the reason that is being typed. */
function formatDecisionForm(published: PublishedRun): string {
    const { run, version } = published;
    const buttons = RELEASE_ACTIONS.map(
        (action) => html`<p><button formaction="${action}">${action}</button> ${EFFECTS[action]}</p>`,
    );
    // Enter in the field would press the first button, unless that is disabled.
    const body = html`<h1>Decide on ${version}</h1>
<p>${linkTo(`/results/${run}/`, run)}: ${renderStanding(published)}.</p>
<form method="post"><button disabled hidden></button>
<p><label>Reason <input name="reason" size="60"></label></p>${buttons}</form>
<p class="soft">Only release managers can decide. If the browser asks for a password, enter their token.</p>`;
    return formatPage(`Decide on ${version}`, body);
}

function formatOutcomePage(text: string): string {
    const [headline = "", ...rest] = text.split("\n");
    const body = html`<h1>${headline}</h1>${rest.map((line) => html`<p>${line}</p>`)}<p><a href="/">All builds</a></p>`;
    return formatPage(headline, body);
}

type Chain = Pick<Store, "config" | "ledger" | "decisions" | "watcher" | "requests" | "tokenFile">;

function answerList(build: string, { ledger }: Chain): Response {
    // Its readers cannot tell that the ledger is in doubt.
    if (ledger.hold !== undefined) return say(503, ledger.hold);
    const runs = ledger
        .list(build)
        .filter((run) => run.isStored === true || run.isLatest || run.standing === "withdrawn");
    return answer("application/json", JSON.stringify(runs));
}

function answerLedger(build: string, query: URLSearchParams, { config, ledger, watcher }: Chain): Response {
    const keyFile = watcher.findKeyFile(query.get("part") ?? "");
    function addTicket(item: Delivered): Delivered {
        const deliveryKey = item.sha256 && watcher.findKeyFile(`delivery-${item.delivery}`);
        if (!deliveryKey || keyFile === undefined) return item;
        return { ...item, ticket: maskTicket(createTicket(deliveryKey, item.detail), keyFile, item.detail) };
    }
    const described = ledger.describe(build);
    const runs = described.runs.map((run) => ({ ...run, deliveries: run.deliveries.map(addTicket) }));
    const value = { ...described, runs, isPrivate: isPrivate(config) };
    return answer("application/json", formatSigned(value, { subject: `ledger ${build}`, keyFile }, query));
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
    const outcome =
        action === "resume" ? chain.watcher.resume(author.by) : chain.decisions.decide(action, subject, author);
    const what = action === "resume" ? action : `${action} ${tag === undefined ? name : `${tag} of ${name}`}`;
    if (outcome[0] === 200) chain.requests.add({ by: author.by, action: what, reason: author.reason });
    const [status, text] = await chain.watcher.confirm(outcome);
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
