/** What has made a campaign's runs, for its pages. */
import type { RunEntry, StageCommand } from "../../../clients/batch/runs";
import { html, type Html, type HtmlContent, joinHtml } from "../../../common/html";
import { renderState } from "../../../programs/pages/releases";
import { formatPage, formatSection, formatTable, linkTo } from "../../../programs/service/html";
import type { Origin, Status } from "./api";

const REFRESH_SEC = 10;

const formatTime = (time: string): string => `${time.slice(0, 16).replace("T", " ")} UTC`;

const formatCommands = (commands: readonly StageCommand[]): Html =>
    html`${commands.map(({ stage, command }) => html`<div class="long">${stage}: <code>${command}</code></div>`)}`;

export function formatOrigin(origin: Origin): Html {
    const { began, commands, files, inputCount, image = "none", variables, volumes, firstRecorded } = origin;
    const rows: HtmlContent[][] = [
        ["began", formatTime(began)],
        ["commands", commands === undefined ? linkTo("/runs/", "shown to the owners") : formatCommands(commands)],
        ...files.map(({ path, sha256 }) => ["file", `${path} (SHA-256 ${sha256.slice(0, 12)}…)`]),
        ...(inputCount === 0 ? [] : [["inputs", linkTo("inputs.txt", String(inputCount))]]),
        ["image", image],
        ...(variables.length === 0 ? [] : [["variables", variables.join(", ")]]),
        ...(volumes.length === 0 ? [] : [["volumes", volumes.join(", ")]]),
    ];
    const note =
        firstRecorded === undefined
            ? ""
            : ` An older version began this run, so its workers and inputs are recorded as they were at ${formatTime(firstRecorded)}.`;
    return html`${formatSection("What made this run", ["part", "value"], rows)}<p>${linkTo("run.json", "run.json")} has all settings.${note}</p>`;
}

function formatLinks({ id, state, commands }: RunEntry): Html {
    const files = ["tasks", ...(commands ? ["run.json"] : []), ...(state === "unfinished" ? [] : ["results.sha256"])];
    return joinHtml(files.map((file) => linkTo(`${id}/${file}`, file)));
}

/** At `/runs/`. */
export function formatRunsPage({ name, kind }: Status, runs: readonly RunEntry[]): string {
    const rows = runs.map((run) => [
        html`${renderState(run.state)}${run.isCurrent ? ", current" : ""}`,
        formatTime(run.began),
        run.state === "unfinished" && !run.isCurrent ? run.id : linkTo(`${run.id}/`, run.id),
        run.commands === undefined ? "not recorded" : formatCommands(run.commands),
        [run.release ?? [], run.image ?? []].flat().join(", "),
        formatLinks(run),
    ]);
    const body = html`<h1>${kind} ${name}</h1><nav aria-label="runs"><a href="..">overview</a></nav>
${formatTable(["state", "began", "run", "commands", "release and image", "files"], rows, "Runs")}`;
    return formatPage(`${name}: runs`, body, REFRESH_SEC);
}
