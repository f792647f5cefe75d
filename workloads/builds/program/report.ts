/** The store's status as pages and as metrics. */
import type { PublishedRun, TagRecord } from "../../../clients/releases/types";
import { groupBy } from "../../../common/groupBy";
import { html, type Html, type HtmlContent } from "../../../common/html";
import {
    renderDeliveries,
    renderDelivery,
    renderStanding,
    renderState,
    renderVerdicts,
    renderVersion,
} from "../../../programs/pages/releases";
import { formatRequests } from "../../../programs/pages/requestLog";
import {
    formatLong,
    formatPage,
    formatSection,
    formatTable,
    formatTroubles,
    linkTo,
    linkToUrl,
} from "../../../programs/service/html";
import { createMetric, formatMetrics, type Metric } from "../../../programs/service/prometheus";
import { formatDecision, formatTagForms } from "./chain/decisionPage";
import { CHECK_STATES } from "./checks/queue";
import type { LauncherStatus } from "./launcher/storeLauncher";
import { findFailure, formatTags, listObjections } from "./outcomes";
import { formatPackageCounts, type RunRecord, STATES } from "./runs";
import { CHECK_PREFIX } from "./settings";
import type { StoreStatus } from "./store";

const REFRESH_SEC = 10;

/** @param time milliseconds since 1970 */
const formatTime = (time: number | undefined): string =>
    time === undefined ? "" : new Date(time).toISOString().replace("T", " ").slice(0, 19);

const keepWhole = (content: HtmlContent): Html => html`<span class="short">${content}</span>`;
const linkToRun = (run: string): Html => keepWhole(linkTo(`/results/${run}/`, run));

const RUN_COLUMNS = [
    "version",
    "state",
    "run",
    "verdict",
    "delivery",
    "packages",
    "builder",
    "start (UTC)",
    "seconds",
    "reason",
];

function listRunCells(run: RunRecord, published: PublishedRun | undefined): HtmlContent[] {
    const state = run.state === "running" ? `running: ${run.stage}` : renderState(run.state);
    return [
        renderVersion(published?.version ?? formatTags(run)),
        published && run.state === "published" ? renderStanding(published) : state,
        linkToRun(run.run),
        published ? keepWhole(renderVerdicts(published)) : "",
        published ? keepWhole(renderDeliveries(published)) : "",
        run.packages.length === 0 ? "" : formatPackageCounts(run),
        run.host,
        keepWhole(formatTime(run.startedAt)),
        run.endedAt === undefined ? "" : Math.round((run.endedAt - run.startedAt) / 1000),
        formatLong(run.message.split("\n")[0] ?? ""),
    ];
}

function formatLauncher({ runs, mishaps, schedules }: LauncherStatus): Html {
    const runRows = runs.map(({ job, id, createdAt, tasks = [], host = "" }) => [
        job,
        id,
        tasks[0]?.status ?? "waits for a builder",
        host,
        formatTime(Date.parse(createdAt)),
    ]);
    const mishapRows = mishaps
        .filter(({ isReported }) => !isReported)
        .map(({ job, atMs, text }) => [job, formatTime(atMs), text]);
    const scheduleRows = schedules.map(({ job, dueMs }) => [job, formatTime(dueMs)]);
    return html`${[
        formatSection("Tasks", ["job", "id", "state", "builder", "since (UTC)"], runRows),
        formatSection("Runs without a result", ["job", "time (UTC)", "the run"], mishapRows),
        formatSection("Schedules", ["job", "next run (UTC)"], scheduleRows),
    ]}`;
}

export function formatStorePage(status: StoreStatus): string {
    const { runs, releases, tags, failedTags, problems, mirror, checks, launcher, freeMiB, troubles } = status;
    const published = new Map(releases.map((release) => [release.run, release]));
    const runRows = runs.map((run) => listRunCells(run, published.get(run.run)));
    const tagRows = tags.map(({ build, tag, run, attempts }) => [
        tag,
        build,
        run === undefined ? "queued" : linkTo(`/results/${run}/`, "being built"),
        attempts,
    ]);
    const failedRows = failedTags.map(({ build, tag, run }) => [
        tag,
        build,
        linkTo(`/results/${run}/`, "failed: retry or dismiss it"),
        "",
    ]);
    const recorded = new Set(runs.map(({ run }) => run));
    const otherRows = releases
        .filter(({ run }) => !recorded.has(run))
        .map((one) => [
            one.run,
            renderVersion(one.version),
            renderStanding(one),
            renderVerdicts(one),
            renderDeliveries(one),
        ]);
    const checkRows = checks.map(({ build, pull, state, run, reason = "" }) => [
        build,
        pull.number,
        pull.commit.slice(0, 10),
        pull.author,
        run === undefined ? state : linkTo(`/results/${run}/`, state),
        reason,
    ]);
    const sourceRows = mirror.map(({ name, freshAt, trouble = "" }) => [name, formatTime(freshAt), trouble]);
    return formatPage(
        "Release builds",
        html`<h1>Release builds</h1>
${formatTroubles([...troubles, ...problems.map(({ build, text }) => `${build}: ${text}`)])}
${launcher ? formatLauncher(launcher) : ""}${formatSection("Tags to build", ["tag", "build", "state", "attempts"], [...tagRows, ...failedRows])}<h2>Runs</h2>${formatTable(RUN_COLUMNS, runRows)}
${formatSection("Published runs without logs", ["run", "version", "state", "verdict", "delivery"], otherRows)}${formatSection("Pull requests", ["check", "number", "commit", "author", "state", "reason"], checkRows)}${formatRequests(status.requests)}<h2>Sources</h2>${formatTable(["repository", "fetched (UTC)", "error"], sourceRows)}
<p>${freeMiB} MiB of disk space are free.</p>`,
        REFRESH_SEC,
    );
}

function formatChain(published: PublishedRun): Html {
    const { run, version, standing, decision, verdicts, deliveries } = published;
    const verdictRows = Object.entries(verdicts).map(([name, { state, url, reference, text = "" }]) => [
        linkToUrl(url, name),
        renderState(state),
        reference === undefined ? "" : linkToRun(reference),
        formatLong(text),
    ]);
    const deliveryRows = deliveries.map(({ delivery, url, format, state, detail }) => [
        linkToUrl(url, delivery),
        format,
        renderDelivery(state, standing),
        state === "delivered" && standing !== "released" ? "" : formatLong(detail),
    ]);
    return html`<p><a href="#packages">${version}</a>: ${renderStanding(published)}. ${standing === "withdrawn" ? "" : linkTo(`/releases/${run}/decide`, "Decide on it")}</p>${decision ? formatDecision(decision) : ""}
${formatSection("Verdicts", ["validation", "verdict", "compared with", "reason"], verdictRows)}${formatSection("Deliveries", ["delivery", "format", "state", "place or reason"], deliveryRows)}`;
}

/** A tag whose last run has failed. It is open unless it is withdrawn, queued or built by now. */
export type FailedTag = TagRecord & { readonly isOpen: boolean };

function formatFailedTag({ build, run }: RunRecord, { tag, withdrawal, isOpen }: FailedTag): Html {
    if (withdrawal !== undefined) return html`<p>The tag ${tag} is dismissed.</p>${formatDecision(withdrawal)}`;
    return isOpen ? formatTagForms({ build, tag, run }) : html`<p>The tag ${tag} was queued again.</p>`;
}

/** @param files paths below the run's folder */
export function formatRunPage(
    run: RunRecord,
    files: readonly string[],
    published?: PublishedRun,
    failedTag?: FailedTag,
): string {
    const title = `${run.run}: ${published?.standing ?? run.state}`;
    const [start, end] = [formatTime(run.startedAt), formatTime(run.endedAt)];
    const times = end === "" ? `since ${start} UTC` : `from ${start} to ${end} UTC`;
    const recipes = run.recipes ? `, recipes ${run.recipes}` : "";
    const originOf = (name: string): string =>
        run.imported?.includes(name) === true ? "from a public store" : "built";
    const packageRows = run.packages.map(({ name, version, revision, reused }) => [
        name,
        `${version}-${revision}`,
        reused ? "reused" : originOf(name),
    ]);
    return formatPage(
        title,
        html`<h1>${title}</h1>
<p>${run.build} for ${run.architecture} on ${run.host}, ${times}${recipes}.</p>
${run.message === "" ? "" : html`<pre class="trouble">${run.message}</pre>`}
${failedTag ? formatFailedTag(run, failedTag) : ""}${published ? formatChain(published) : ""}${formatSection("Tags", ["package", "tag"], Object.entries(run.tags ?? {}))}
${formatSection(
    "Variables",
    ["name"],
    (run.variables ?? []).map((name) => [name]),
)}
<h2>Logs and results</h2><ul>${files.map((file) => html`<li>${linkTo(file, file)}</li>`)}</ul>
<h2 id="packages">Packages</h2>${formatTable(["package", "version", "origin"], packageRows)}`,
        REFRESH_SEC,
    );
}

/** What the alerts read. */
function listOutcomeMetrics(status: StoreStatus): Metric[] {
    const { runs, releases, tags, failedTags, problems, chain, launcher } = status;
    const lastFailures = [...groupBy(runs, ({ build }) => build)].flatMap(([build, own]) =>
        build.startsWith(CHECK_PREFIX) ? [] : (findFailure(own) ?? []),
    );
    const failures = [...lastFailures, ...failedTags].map(({ build, run }) => ({ value: 1, labels: { build, run } }));
    const differences = Array.from(
        groupBy(problems, ({ build }) => build),
        ([build, own]) => ({ value: own.length, labels: { build } }),
    );
    const objections = listObjections(releases).map(({ release: { build, run, version }, validation, verdict }) => ({
        value: 1,
        labels: { build, run, version, validation, verdict: verdict.state, report: verdict.url ?? "" },
    }));
    const idleQueues = Array.from(
        groupBy(tags, ({ build }) => build),
        ([build, queue]) => ({ value: Number(queue[0].run === undefined), labels: { build } }),
    );
    const skipped = (launcher?.mishaps ?? []).flatMap(({ build, isReported }) =>
        isReported ? [] : { value: 1, labels: { build } },
    );
    const launcherMetrics = [
        createMetric("gauge", "skipped", "The build's last run did not start, or ended without a result.", skipped),
        createMetric("gauge", "launcher_troubles", "Problems with launching builds.", launcher?.troubles.length),
    ];
    return [
        ...(launcher === undefined ? [] : launcherMetrics),
        createMetric(
            "gauge",
            "failed_run",
            "Failed runs: the build's last run if it failed, and the runs of its failed tags.",
            failures,
        ),
        createMetric(
            "gauge",
            "release_problems",
            "Problems that keep users from getting the intended release.",
            differences,
        ),
        createMetric("gauge", "chain_held", "Whether all releases are on hold.", Number(chain.hold !== undefined)),
        createMetric(
            "gauge",
            "chain_troubles",
            "ZooKeeper, deliveries and validations that do not answer.",
            chain.troubles.length,
        ),
        createMetric(
            "gauge",
            "negative_verdict",
            "A negative verdict that awaits a decision or a better run.",
            objections,
        ),
        createMetric("gauge", "tag_waiting", "Whether the next followed tag waits for a builder.", idleQueues),
    ];
}

export function formatStoreMetrics(status: StoreStatus): string {
    const { runs, mirror, checks, tokens, freeMiB, troubles } = status;
    const builds = [...new Set(runs.map(({ build }) => build))].sort();
    const endsOf = (build: string): number[] =>
        runs.filter((run) => run.build === build && run.state === "published").map(({ endedAt = 0 }) => endedAt);
    return formatMetrics("builds_", [
        createMetric(
            "gauge",
            "runs",
            "Stored runs.",
            builds.flatMap((build) =>
                STATES.map((state) => ({
                    value: runs.filter((run) => run.build === build && run.state === state).length,
                    labels: { build, state },
                })),
            ),
        ),
        createMetric(
            "gauge",
            "last_published_seconds",
            "When the build was last published, in seconds since 1970.",
            builds
                .filter((build) => !build.startsWith(CHECK_PREFIX))
                .map((build) => ({ value: Math.max(0, ...endsOf(build)) / 1000, labels: { build } })),
        ),
        createMetric(
            "gauge",
            "source_fetched_seconds",
            "When the source was last fetched, in seconds since 1970.",
            mirror.map(({ name, freshAt = 0 }) => ({ value: freshAt / 1000, labels: { source: name } })),
        ),
        createMetric(
            "gauge",
            "checks",
            "Checks of open pull requests.",
            CHECK_STATES.map((state) => ({
                value: checks.filter((check) => check.state === state).length,
                labels: { state },
            })),
        ),
        createMetric(
            "gauge",
            "token_refused",
            "Whether the forge refuses the token of a check.",
            tokens.map(({ check, isRefused }) => ({ value: Number(isRefused), labels: { check } })),
        ),
        ...listOutcomeMetrics(status),
        createMetric("gauge", "store_free_mebibytes", "Free disk space of the store.", freeMiB),
        createMetric("gauge", "troubles", "Problems that need an administrator's attention.", troubles.length),
    ]);
}
