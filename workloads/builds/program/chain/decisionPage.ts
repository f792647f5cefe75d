/** The page on which a release manager decides on a run. It does not reload by itself, which would lose the reason that is being typed. */
import { type PublishedRun, RELEASE_ACTIONS, type ReleaseAction } from "../../../../clients/releases/types";
import { html } from "../../../../common/html";
import { renderStanding } from "../../../../programs/pages/releases";
import { formatPage, linkTo } from "../../../../programs/service/html";

const EFFECTS: Readonly<Record<ReleaseAction, string>> = {
    accept: "releases it despite a negative verdict.",
    withdraw: "takes it away from users. This cannot be undone.",
    promote: "makes it the latest, although a newer version is released.",
    retry: "validates it again.",
};

export function formatDecisionForm(published: PublishedRun): string {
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

export function formatOutcomePage(text: string): string {
    const [headline = "", ...rest] = text.split("\n");
    const body = html`<h1>${headline}</h1>${rest.map((line) => html`<p>${line}</p>`)}<p><a href="/">All builds</a></p>`;
    return formatPage(headline, body);
}
