/** Forms for actions, and the answers to them. A form names the state that its page shows, which may change before it is sent. */
import { html, type Html } from "../../common/html";
import { formatPage } from "../service/html";
import { answer, HTML, type HttpContext, say } from "../service/routes";

export interface ActionForm {
    readonly label: string;
    /** Encoded. */
    readonly path: string;
    /** What it is meant for. */
    readonly query: Readonly<Record<string, string>>;
}

const locate = ({ path, query }: ActionForm): string => `${path}?${new URLSearchParams(query).toString()}`;

export const formatButton = (form: ActionForm): Html =>
    html`<form method="post" action="${locate(form)}"><button>${form.label}</button></form>`;

/** @param effect a sentence */
export const formatChoice = (form: ActionForm, effect: string, needsReason = false): Html =>
    html`<form class="choice" method="post" action="${locate(form)}"><p>${effect}</p>
<label>Reason <input name="reason"${needsReason ? html` required` : ""}></label><button>${form.label}</button></form>`;

/** For what cannot be undone: the first press only opens the question. */
export const formatQuestion = (form: ActionForm, effect: string): Html =>
    html`<details class="ask"><summary>${form.label}…</summary>${formatChoice({ ...form, label: `Yes, ${form.label}` }, effect, true)}</details>`;

export const isBrowser = (c: HttpContext): boolean => c.req.header("accept")?.includes("text/html") === true;

/** Scripts get plain text. After a success in one line, a browser goes back by itself. */
export function answerOutcome(c: HttpContext, status: number, text: string, back: string): Response {
    if (!isBrowser(c)) return say(status, text);
    const [headline = "", ...rest] = text.split("\n");
    const body = html`<h1>${status === 200 ? "Done" : "Not done"}</h1>
<div class="verdict${status === 200 ? "" : " bad"}"><strong>${headline}</strong>${rest.map((line) => html`<p>${line}</p>`)}</div>
<p><a href="${back}">Back</a></p>`;
    const head = status === 200 && rest.length === 0 ? html`<meta http-equiv="refresh" content="3; url=${back}">` : "";
    return answer(HTML, formatPage(headline, body, 0, head), status);
}
