/** The page on which a release manager decides on a run, and the forms for a tag that could not be built. */
import type { Comparison } from "../../../../clients/releases/comparison";
import type { Decision, PublishedRun, ReleaseAction } from "../../../../clients/releases/types";
import { encodeUrlPath } from "../../../../common/formats/url";
import { html, type Html } from "../../../../common/html";
import { type ActionForm, formatButton, formatChoice, formatQuestion } from "../../../../programs/pages/actions";
import { renderComparison, renderStanding, renderState } from "../../../../programs/pages/releases";
import { formatPage, linkTo, linkToUrl } from "../../../../programs/service/html";

const EFFECTS: Readonly<Record<ReleaseAction, string>> = {
    accept: "Release it despite the verdict. Later versions are then compared with it.",
    retry: "Validate it again.",
    promote: "Make it the latest, although a newer version is released.",
    withdraw: "Take it away from users. This cannot be undone.",
};
/** What cannot be undone comes last. */
const ORDER = ["accept", "retry", "promote", "withdraw"] as const;

export function formatDecision({ kind, by, at, reason }: Decision): Html {
    const time = new Date(at).toISOString().slice(0, 19).replace("T", " ");
    return html`<p>${kind === "accept" ? "Accepted" : "Withdrawn"} by ${by} at ${time} UTC${reason === "" ? "." : `: ${reason}`}</p>`;
}

export interface DecisionView {
    readonly published: PublishedRun;
    readonly actions: readonly ReleaseAction[];
    /** For which the actions are meant. */
    readonly state: string;
    /** By validation. A text says why it cannot be read. */
    readonly comparisons: ReadonlyMap<string, Comparison | string>;
}

function formatVerdicts({ published, comparisons }: DecisionView): Html[] {
    return Object.entries(published.verdicts).map(([name, { state, url, reference, text = "" }]) => {
        const comparison = comparisons.get(name);
        const files =
            typeof comparison === "string"
                ? html`<p class="trouble">The comparison cannot be read: ${comparison}.</p>`
                : comparison && renderComparison(comparison, `comparisons/${name}/`);
        return html`<h2>${linkToUrl(url, name)}: ${renderState(state)}</h2>
${reference === undefined ? "" : html`<p>Compared with ${linkTo(`/results/${reference}/`, reference)}.</p>`}${files ?? html`<p>${text}</p>`}`;
    });
}

/** It does not update itself, so that the decision is about what its author has read. */
export function formatDecisionPage(view: DecisionView): string {
    const { published, actions, state } = view;
    const { run, version, decision, restsOn } = published;
    const forms = ORDER.filter((action) => actions.includes(action)).map((label) =>
        (label === "withdraw" ? formatQuestion : formatChoice)(
            { label, path: label, query: { state } },
            EFFECTS[label],
        ),
    );
    const verdicts = formatVerdicts(view);
    const body = html`<h1>Decide on ${version}</h1>
<p>${linkTo(`/results/${run}/`, run)}: ${renderStanding(published)}.</p>${decision ? formatDecision(decision) : ""}
${restsOn === undefined ? "" : html`<p class="trouble">It has passed only because it agrees with ${restsOn}, which is withdrawn.</p>`}
<div class="sides">${verdicts.length === 0 ? "" : html`<div>${verdicts}</div>`}
<div><h2>Decision</h2>${forms.length === 0 ? html`<p>There is nothing left to decide.</p>` : html`<div class="decisions">${forms}</div>`}</div></div>`;
    return formatPage(`Decide on ${version}`, body);
}

/** @param run the last one that has failed */
export function formatTagForms({ build, tag, run }: Readonly<Record<"build" | "tag" | "run", string>>): Html {
    const formOf = (action: ReleaseAction, label: string): ActionForm => ({
        label,
        path: encodeUrlPath(`/releases/${build}/${action}`),
        query: { tag, state: run },
    });
    const effect = `This withdraws the tag ${tag}, which is then never built. It cannot be undone.`;
    return html`<p>The tag ${tag} could not be built. A release manager can have it built again, or dismiss it.</p>
<div class="actions">${formatButton(formOf("retry", "retry"))}${formatQuestion(formOf("withdraw", "dismiss"), effect)}</div>`;
}
