/** The store's status as pages and as metrics. */
import { html } from "../../../common/html";
import { formatPage, formatSection, formatTable, formatTroubles, linkTo } from "../../../programs/service/html";
import { createMetric, formatMetrics } from "../../../programs/service/prometheus";
import { CHECK_STATES } from "./checks/queue";
import { formatPackageCounts, type RunRecord, STATES } from "./runs";
import { CHECK_PREFIX } from "./settings";
import type { StoreStatus } from "./store";

const REFRESH_SEC = 10;

/** @param time milliseconds since 1970 */
const formatTime = (time: number | undefined): string =>
    time === undefined ? "" : new Date(time).toISOString().replace("T", " ").slice(0, 19);

export function formatStorePage({ runs, mirror, checks, freeMiB, troubles }: StoreStatus): string {
    const runRows = runs.map((run) => [
        linkTo(`/results/${run.run}/`, run.run),
        run.state === "running" ? `running: ${run.stage}` : run.state,
        run.packages.length === 0 ? "" : formatPackageCounts(run),
        run.host,
        formatTime(run.startedAt),
        run.endedAt === undefined ? "" : Math.round((run.endedAt - run.startedAt) / 1000),
        run.message.split("\n")[0] ?? "",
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
${formatTroubles(troubles)}
${formatTable(["run", "state", "packages", "builder", "start (UTC)", "seconds", "reason"], runRows)}
${formatSection("Pull requests", ["check", "number", "commit", "author", "state", "reason"], checkRows)}<h2>Sources</h2>${formatTable(["repository", "fetched (UTC)", "error"], sourceRows)}
<p>${freeMiB} MiB of disk space are free.</p>`,
        REFRESH_SEC,
    );
}

/** @param files paths below the run's folder */
export function formatRunPage(run: RunRecord, files: readonly string[]): string {
    const title = `${run.run}: ${run.state}`;
    const times = `from ${formatTime(run.startedAt)} to ${formatTime(run.endedAt)} UTC`;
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
${formatSection("Tags", ["package", "tag"], Object.entries(run.tags ?? {}))}
${formatSection(
    "Variables",
    ["name"],
    (run.variables ?? []).map((name) => [name]),
)}
<h2>Logs and results</h2><ul>${files.map((file) => html`<li>${linkTo(file, file)}</li>`)}</ul>
<h2>Packages</h2>${formatTable(["package", "version", ""], packageRows)}`,
        run.state === "running" ? REFRESH_SEC : undefined,
    );
}

export function formatStoreMetrics({ runs, mirror, checks, tokens, freeMiB, troubles }: StoreStatus): string {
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
        createMetric("gauge", "store_free_mebibytes", "Free disk space of the store.", freeMiB),
        createMetric("gauge", "troubles", "Problems that need an administrator's attention.", troubles.length),
    ]);
}
