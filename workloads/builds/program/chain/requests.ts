/**
 * Requests about versions. Actions need a release manager's login or token, and take a `reason`, in the query or the body. With the token,
 * `by` is a name to record. With `state`, as the forms send it, an action does nothing if its subject has changed.
 *
 *     GET  /releases/BUILD.json            the runs that the store has, the latest, and the withdrawn ones
 *     GET  /releases/BUILD/ledger.json     all that it knows, signed for the `part` that asks
 *     GET  /releases/RUN/decide            for release managers: its comparisons, and forms for the actions that apply
 *     GET  /releases/RUN/comparisons/VALIDATION/FILE
 *     POST /releases/RUN/ACTION            accept, withdraw, promote or retry
 *     POST /releases/BUILD/ACTION?tag=TAG
 *     POST /releases/resume                ends a hold
 */
import { RESPONSE_ALREADY_SENT } from "@hono/node-server/utils/response";
import { pipeline } from "node:stream";
import type { Comparison } from "../../../../clients/releases/comparison";
import { createTicket, formatSigned, maskTicket } from "../../../../clients/releases/signature";
import {
    type Delivered,
    type PublishedRun,
    RELEASE_ACTIONS,
    type ReleaseAction,
} from "../../../../clients/releases/types";
import { encodeUrlPath } from "../../../../common/formats/url";
import { answerOutcome } from "../../../../programs/pages/actions";
import { messageOf } from "../../../../programs/service/process";
import {
    answer,
    createRoutes,
    type HttpContext,
    PLAIN_TEXT,
    readParameters,
    readQuery,
    refuse,
    type Routes,
    say,
} from "../../../../programs/service/routes";
import { describeSender, isOwner, toLine } from "../../../../programs/service/token";
import { isPrivate } from "../access";
import type { Store } from "../store";
import { formatDecisionPage } from "./decisionPage";
import { PartClient } from "./parts";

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

function requireManager(c: HttpContext, { tokenFile }: Chain): void {
    if (!isOwner(c, tokenFile)) refuse(401, "This needs the release manager's token.");
}

/** The store asks on behalf of a release manager, so that their token never reaches a campaign. */
function connectValidation({ build }: PublishedRun, name: string, { config }: Chain): PartClient | undefined {
    const url = new Map(Object.entries(config.chains?.[build]?.validations ?? {})).get(name);
    return url === undefined ? undefined : new PartClient({ kind: "validation", name, url }, config);
}

async function answerDecisionPage(c: HttpContext, run: string, chain: Chain): Promise<Response> {
    requireManager(c, chain);
    const published = chain.ledger.find(run) ?? refuse(404, "The store has no such published run.");
    const [actions, state = ""] = [chain.decisions.listActions(published), chain.decisions.describeState({ run })];
    const differing = Object.keys(published.verdicts).filter((name) => published.verdicts[name]?.state === "differs");
    const read = async (name: string): Promise<[string, Comparison | string]> => [
        name,
        (await connectValidation(published, name, chain)?.readComparison(run).catch(messageOf)) ??
            "the site no longer has this validation",
    ];
    const comparisons = new Map(await Promise.all(differing.map(read)));
    c.header("Cache-Control", "no-store");
    return c.html(formatDecisionPage({ published, actions, state, comparisons }));
}

async function answerComparedFile(c: HttpContext, chain: Chain): Promise<Response> {
    requireManager(c, chain);
    const { run = "", validation = "", file = "" } = c.req.param() as Partial<Record<string, string>>;
    const published = chain.ledger.find(run);
    const client = (published && connectValidation(published, validation, chain)) ?? refuse(404, "not found");
    const response = await client
        .openComparedFile(run, file)
        .catch((error: unknown) => refuse(502, `Cannot fetch this file from the validation: ${messageOf(error)}.`));
    // No other type, so that a browser does not execute what a job has written.
    const type = response.headers["content-type"] === PLAIN_TEXT ? PLAIN_TEXT : "application/octet-stream";
    // Either side sees a broken connection.
    pipeline(response, c.env.outgoing.setHeader("Content-Type", type), () => undefined);
    return RESPONSE_ALREADY_SENT;
}

/** @param name of a run, or of a build if the request gives a tag */
async function answerAction(
    action: ReleaseAction | "resume",
    name: string,
    c: HttpContext,
    chain: Chain,
): Promise<Response> {
    requireManager(c, chain);
    const { ledger, decisions, watcher, requests } = chain;
    const isRun = ledger.findEntry(name) !== undefined;
    const subjectNames = isRun ? (["state"] as const) : (["state", "tag"] as const);
    const names = ["by", "reason", ...(action === "resume" ? [] : subjectNames)] as const;
    const { by, reason = "", state, tag } = await readParameters(c, names);
    if (by !== undefined && c.var.person !== undefined)
        return say(400, "You are logged in, so you cannot also give a name.");
    const author = { by: describeSender(c, by), reason: toLine(reason), at: Date.now() };
    const subject = tag === undefined ? { run: name } : { build: name, tag };
    const back = isRun ? encodeUrlPath(`/results/${name}/`) : "/";
    if (state !== undefined && state !== decisions.describeState(subject))
        return answerOutcome(c, 409, `${tag ?? name} has changed since the page was shown, so nothing was done.`, back);
    const [effects, hold] = [decisions.countEffects(), ledger.hold];
    const outcome = action === "resume" ? watcher.resume(author.by) : decisions.decide(action, subject, author);
    const what = action === "resume" ? action : `${action} ${tag === undefined ? name : `${tag} of ${name}`}`;
    // A repeated request succeeds, because it may be the one that ZooKeeper confirms.
    if (effects !== decisions.countEffects() || hold !== ledger.hold)
        requests.add({ by: author.by, action: what, reason: author.reason });
    return answerOutcome(c, ...(await watcher.confirm(outcome)), back);
}

export function releaseRoutes(chain: Chain): Routes {
    const routes = createRoutes()
        .get("/:file{[^/]+\\.json}", (c) => answerList(c.req.param("file").slice(0, -".json".length), chain))
        .get("/:build/ledger.json", (c) => answerLedger(c.req.param("build"), readQuery(c), chain))
        .get("/:run/decide", (c) => answerDecisionPage(c, c.req.param("run"), chain))
        .get("/:run/comparisons/:validation/:file", (c) => answerComparedFile(c, chain))
        .post("/resume", (c) => answerAction("resume", "", c, chain));
    for (const action of RELEASE_ACTIONS)
        routes.post(`/:name/${action}`, (c) => answerAction(action, c.req.param("name"), c, chain));
    return routes;
}
