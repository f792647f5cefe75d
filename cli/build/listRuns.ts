/** What `pulumi-mesos build --list` prints. */
import type { BuildLedger } from "../../clients/releases/ledger";
import { type Authorship, isNegative, isOfInterest, type PublishedRun } from "../../clients/releases/types";
import { isHigher, isPrerelease } from "../../clients/releases/versions";
import { alignColumns } from "../../common/wording";

const formatAction = (outcome: string, { by, reason }: Authorship): string =>
    `${outcome} by ${by}${reason && `: ${reason}`}`;

/** For a released version that was built after the latest one. */
function explainNotLatest(
    { build, run, tag, standing }: PublishedRun,
    runs: readonly PublishedRun[],
): string | undefined {
    const latest = runs.find((other) => other.isLatest && other.build === build);
    if (standing !== "released" || tag === undefined || run <= (latest?.run ?? "")) return undefined;
    if (isHigher(latest?.tag, tag)) return `not latest, because ${latest?.tag} is higher`;
    return isPrerelease(tag) ? "not latest, because it is a prerelease" : undefined;
}

function listNotes(published: PublishedRun, runs: readonly PublishedRun[]): string[] {
    const { verdicts, decision, promotion, restsOn, standing, isLatest, isStored, usedBy = [] } = published;
    const reports = Object.values(verdicts).flatMap((verdict) =>
        isNegative(verdict) ? `report: ${verdict.url ?? ""}` : [],
    );
    const notes = [
        ...(decision === undefined
            ? reports
            : [formatAction(decision.kind === "accept" ? "accepted" : "withdrawn", decision)]),
        isLatest && promotion ? formatAction("promoted", promotion) : explainNotLatest(published, runs),
        standing !== "withdrawn" &&
            restsOn !== undefined &&
            `passed only because it agrees with the withdrawn ${restsOn}`,
        standing !== "withdrawn" && isStored === false && "the store no longer has its packages",
        usedBy.length > 0 && `used by ${usedBy.join(", ")}`,
    ];
    return notes.filter((note) => typeof note === "string");
}

/** The newest comes last, where a terminal shows it. */
export function formatRuns(newestFirst: readonly PublishedRun[]): string {
    if (newestFirst.length === 0) return "No run has been published yet.";
    const runs = [...newestFirst].reverse();
    const rows = runs.map(({ run, version, standing, isLatest, verdicts, deliveries }) => [
        run,
        version,
        isLatest ? "latest" : standing,
        Object.entries(verdicts)
            .map(([name, { state }]) => `${name}: ${state}`)
            .join(", "),
        deliveries.map(({ format, state }) => (state === "delivered" ? format : `${format}: ${state}`)).join(", "),
    ]);
    const [head, ...lines] = alignColumns([["RUN", "VERSION", "STATE", "VERDICT", "DELIVERED"], ...rows]);
    const withNotes = runs.flatMap((run, index) => [
        lines[index],
        ...listNotes(run, runs).map((note) => `    ${note}`),
    ]);
    return [head, ...withNotes].join("\n");
}

/** A line for each failed or withdrawn tag that has no run. */
function listTags({ build, runs, tags, failedTags }: BuildLedger): string[] {
    const withdrawn = tags.flatMap(({ tag, withdrawal }) =>
        withdrawal === undefined || runs.some((run) => run.tag === tag)
            ? []
            : `${tag} of ${build} was ${formatAction("withdrawn", withdrawal)}`,
    );
    const failed = failedTags.map(
        ({ tag, failedRun }) =>
            `${tag} of ${build} has failed in run ${failedRun}; --retry ${tag} builds it, and --withdraw ${tag} dismisses it`,
    );
    return [...withdrawn, ...failed];
}

export function formatListings(listings: readonly BuildLedger[]): string {
    const hold = listings[0]?.hold;
    const notes = [
        ...listings.flatMap(listTags),
        ...(hold === undefined ? [] : [`This list may be outdated: ${hold}.`]),
    ];
    const table = formatRuns(listings.flatMap(({ runs }) => runs.filter(isOfInterest)));
    return notes.length === 0 ? table : `${table}\n\n${notes.join("\n")}`;
}
