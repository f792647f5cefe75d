/** Reads the `/status.json` of the store and of deliveries. */
import * as z from "zod";
import type { ReleaseRow } from "../../clients/releases/row";
import { isPending, type PublishedRun } from "../../clients/releases/types";
import { groupBy } from "../../common/groupBy";
import { isObject, type JsonObject } from "../../common/json";
import { abbreviateList, capitalize, formatCount } from "../../common/wording";
import type { WorkSubject } from "../../programs/pages/settings";
import type { WorkCause, WorkReader, WorkState } from "../../site/workloads/work";
import type { LauncherStatus } from "./program/launcher/storeLauncher";
import {
    findFailure,
    findLastResult,
    formatTags,
    listObjections,
    type Objection,
    RECENT_RUNS,
} from "./program/outcomes";
import { type RunRecord, runRecordSchema } from "./program/runs";

const troubles = z.array(z.string()).default([]);
const listOf = <Shape extends z.ZodRawShape>(shape: Shape) =>
    z.array(z.object({ build: z.string(), ...shape })).default([]);

/** What the readers use of it. */
const storeStatusSchema = z.object({
    runs: z.array(runRecordSchema).default([]),
    releases: z.array(z.custom<PublishedRun>(isObject)).default([]),
    tags: listOf({ tag: z.string(), run: z.string().optional() }),
    failedTags: listOf({ tag: z.string(), run: z.string() }),
    problems: listOf({ text: z.string(), fix: z.string() }),
    checks: listOf({ state: z.string(), reason: z.string().optional() }),
    launcher: z.custom<LauncherStatus>(isObject).optional(),
    chain: z.object({ hold: z.string().optional() }).optional(),
    freeMiB: z.number().optional(),
    troubles,
});

const deliveryStatusSchema = z.object({ items: z.array(z.object({ state: z.string() })).default([]), troubles });

type StoreReport = z.output<typeof storeStatusSchema>;

const formatTime = (ms: number): string => `${new Date(ms).toISOString().slice(0, 16).replace("T", " ")} UTC`;

/** `2 running, 1 failed` */
const countStates = (items: readonly { readonly state: string }[]): string =>
    Array.from(
        groupBy(items, ({ state }) => state),
        ([state, group]) => `${group.length} ${state}`,
    ).join(", ");

type BuildStatus = Pick<StoreReport, "runs" | "releases" | "tags" | "failedTags" | "problems">;

function selectBuild({ runs, releases, tags, failedTags, problems }: StoreReport, name: string): BuildStatus {
    const select = <T extends { readonly build: string }>(list: T[]): T[] => list.filter(({ build }) => build === name);
    return {
        runs: select(runs),
        releases: select(releases),
        tags: select(tags),
        failedTags: select(failedTags),
        problems: select(problems),
    };
}

/** The deliveries that still give users an earlier run as `latest`. */
function listLagging(releases: readonly PublishedRun[]): string[] {
    const places = releases.flatMap(({ isLatest, deliveries }) =>
        isLatest ? [] : deliveries.filter((one) => one.isLatest),
    );
    return [...new Set(places.map(({ delivery }) => delivery))];
}

function describeChain({ releases, tags, failedTags }: BuildStatus, objections: readonly Objection[]): string[] {
    const versionsOf = (runs: readonly PublishedRun[]): string[] => [...new Set(runs.map(({ version }) => version))];
    const disputed = objections.map(({ release }) => release);
    const lists = {
        latest: versionsOf(releases.filter(({ isLatest }) => isLatest)),
        "not yet at": listLagging(releases),
        held: versionsOf(releases.filter(({ standing }) => standing === "held")),
        rejected: versionsOf(disputed.filter(({ standing }) => standing === "rejected")),
        "negative verdict": versionsOf(disputed.filter(({ standing }) => standing !== "rejected")),
        failed: failedTags.map(({ tag }) => tag),
        queued: tags.filter(({ run }) => run === undefined).map(({ tag }) => tag),
    };
    return Object.entries(lists).flatMap(([title, list]) =>
        list.length === 0 ? [] : `${title}: ${abbreviateList(list).join(", ")}`,
    );
}

const linesOf = (record: RunRecord | undefined): string[] => record?.message.split("\n").filter(Boolean) ?? [];

const explainFailure = (record: RunRecord, { name, url }: WorkSubject): WorkCause => ({
    text: `The logs of run ${record.run} on ${record.host} are at ${url}results/${record.run}/.`,
    evidence: linesOf(record),
    fix: `remove the cause, then run \`pulumi-mesos build ${name}\``,
});

const explainFailedTag = ({ build, tag, run }: BuildStatus["failedTags"][number], { url }: WorkSubject): WorkCause => ({
    text: `The tag ${tag} could not be built. The logs of run ${run} are at ${url}results/${run}/.`,
    fix: `\`pulumi-mesos build ${build} --retry ${tag}\` builds it again, and \`--withdraw ${tag}\` dismisses it`,
});

const findingOf = ({ verdict }: Objection): string =>
    verdict.state === "differs" ? "found a difference in" : "could not finish with";

function explainObjection(objection: Objection): WorkCause {
    const { release, validation, verdict } = objection;
    const { build, run, version, tag = run } = release;
    const report = verdict.url === undefined ? "" : ` Its report is at ${verdict.url}.`;
    return {
        text: `The validation ${validation} ${findingOf(objection)} run ${run} (${version}).${report}`,
        evidence: verdict.text?.split("\n"),
        fix: `if the run is good, use \`pulumi-mesos build ${build} --accept ${tag}\`; otherwise use \`--withdraw ${tag}\``,
    };
}

function explainHold({ run, version, verdicts }: PublishedRun): WorkCause {
    const pending = Object.keys(verdicts).filter((name) => isPending(verdicts[name]));
    return {
        text: `Run ${run} (${version}) is held until ${pending.join(" and ")} has passed it.`,
        fix: pending[0] && `\`pulumi-mesos why validation/${pending[0]}\` shows its progress`,
    };
}

/** Without its message, which may quote the build's output. */
function summarizeFailure({ state, stage, endedAt, startedAt }: RunRecord): string {
    const outcome = state === "failed" ? state : `was ${state}`;
    return `the last run ${outcome} at ${formatTime(endedAt ?? startedAt)}, in the stage ${stage}`;
}

/** A failure counts until a later run has a result. */
function describeBuild(status: StoreReport, subject: WorkSubject): WorkState {
    const own = selectBuild(status, subject.name);
    const running = own.runs.find(({ state }) => state === "running");
    const last = findLastResult(own.runs);
    const parts = [
        ...(running === undefined ? [] : [`${running.stage} on ${running.host}`]),
        ...(last === undefined ? [] : [`${last.state} at ${formatTime(last.endedAt ?? last.startedAt)}`]),
    ];
    const objections = listObjections(own.releases);
    const text = [parts.join("; before that, ") || "no result yet", ...describeChain(own, objections)].join("; ");
    const failure = findFailure(own.runs);
    const faults = [
        ...own.problems.map(({ text: problem, fix }) => ({ text: `${capitalize(problem)}.`, fix })),
        ...(failure === undefined ? [] : [explainFailure(failure, subject)]),
        ...own.failedTags.map((failed) => ({
            ...explainFailedTag(failed, subject),
            evidence: linesOf(own.runs.find(({ run }) => run === failed.run)),
        })),
        ...objections.map(explainObjection),
    ];
    const holds = own.releases.filter(({ standing }) => standing === "held").map(explainHold);
    if (faults.length > 0) {
        const problems = [
            ...own.problems.map((one) => one.text),
            ...(failure === undefined ? [] : [summarizeFailure(failure)]),
            ...own.failedTags.map(({ tag }) => `the tag ${tag} could not be built`),
            ...objections.map((one) => `the validation ${one.validation} ${findingOf(one)} ${one.release.version}`),
        ];
        const problem = abbreviateList([...new Set(problems)]).join("; ");
        return { state: "failing", text, problem, causes: [...faults, ...holds] };
    }
    if (holds.length > 0) return { state: "busy", text, causes: holds };
    const isIdle = running === undefined && own.tags.length === 0 && listLagging(own.releases).length === 0;
    return { state: isIdle ? "ok" : "busy", text };
}

/** A run's record names the stage in which it has ended. */
function describeSteps(
    { state, stage }: Pick<RunRecord, "state" | "stage">,
    hasQa: boolean,
): Pick<ReleaseRow, "state" | "qa"> {
    const qa = hasQa ? "passed" : "none";
    if (state === "published") return { state: "built", qa };
    if (stage === "qa") return { state: "built", qa: state };
    return { state: state === "running" ? stage : state, qa: stage === "publishing" ? qa : undefined };
}

function listReleases(status: JsonObject, { name: build, url, facts }: WorkSubject): ReleaseRow[] {
    const report = storeStatusSchema.safeParse(status).data;
    if (report === undefined) return [];
    const { runs, releases } = selectBuild(report, build);
    const shown = [...runs.slice(0, RECENT_RUNS), ...releases.filter(({ isLatest }) => isLatest)];
    return Array.from(new Set(shown.map(({ run }) => run)), (run) => {
        const [record, published] = [runs.find((one) => one.run === run), releases.find((one) => one.run === run)];
        return {
            build,
            run,
            url: record && `${url}results/${encodeURIComponent(run)}/`,
            version: published?.version ?? (record ? formatTags(record) : ""),
            at: published?.endedAt ?? record?.endedAt ?? record?.startedAt ?? 0,
            ...describeSteps(record ?? { state: "published", stage: "publishing" }, facts?.["hasQa"] === true),
            published,
        };
    });
}

/** A pull request that fails is its author's problem. One that cannot be checked is the site's. */
function describeChecks(status: StoreReport, { facts }: WorkSubject): WorkState {
    const checks = status.checks.filter(({ build }) => build === facts?.["build"]);
    const text = checks.length === 0 ? "no open pull request" : `pull requests: ${countStates(checks)}`;
    const errors = checks.filter(({ state }) => state === "error");
    if (errors.length > 0) {
        const evidence = errors.flatMap(({ reason }) => reason ?? []);
        const problem = `${formatCount(errors.length, "check")} could not be run`;
        return { state: "failing", text, problem, causes: [{ text: "Some checks could not be run.", evidence }] };
    }
    return { state: checks.some(({ state }) => state === "running" || state === "queued") ? "busy" : "ok", text };
}

/** @param build its name, if a user can start it */
function adviseOnMishap({ job, run, reason }: LauncherStatus["mishaps"][number], build?: string): string | undefined {
    if (reason?.startsWith("REASON_CONTAINER_LIMITATION") === true) return "give the build a larger size";
    if (run !== undefined) return `\`pulumi-mesos logs ${job} --stderr\` shows its output, if its agent still has it`;
    return build && `\`pulumi-mesos build ${build}\` builds it now`;
}

/** Adds what only the launcher knows: runs that have not reported yet, and tasks that never will. */
function withLaunches(status: StoreReport, { name, kind, facts }: WorkSubject, known: WorkState): WorkState {
    const { launcher, runs: records } = status;
    const job = facts?.["job"];
    if (launcher === undefined || typeof job !== "string") return known;
    const early = launcher.runs.filter(
        (run) => run.job === job && records.every(({ task }) => task?.includes(run.id) !== true),
    );
    const waitingCount = early.filter(({ tasks = [] }) => tasks.length === 0).length;
    const mishap = launcher.mishaps.find((one) => one.job === job);
    const isFailing = mishap?.isReported === false;
    const dueMs = launcher.schedules.find((one) => one.job === job)?.dueMs;
    const parts = [
        ...(waitingCount === 0 ? [] : [`${formatCount(waitingCount, "run")} waiting for a builder`]),
        ...(early.length === waitingCount ? [] : [`${formatCount(early.length - waitingCount, "run")} starting`]),
        ...(isFailing ? [`the last run ${mishap.text}`] : []),
        known.text,
        ...(dueMs === undefined ? [] : [`next run at ${formatTime(dueMs)}`]),
    ];
    const causes = [...(known.causes ?? [])];
    // A builder that reports its own failure ends with the status 1, which adds nothing.
    const isLost = records.some(({ task, state }) => state === "lost" && task?.includes(mishap?.run ?? "\n"));
    if (mishap !== undefined && (isFailing || isLost))
        causes.unshift({
            text: `The last run ${mishap.text} (${formatTime(mishap.atMs)}).`,
            fix: adviseOnMishap(mishap, kind === "build" ? name : undefined),
        });
    const state = early.length > 0 && known.state === "ok" ? "busy" : known.state;
    const waiting = launcher.waiting?.filter((work) => work.name === `job ${job}`);
    const problem = [isFailing && `the last run ${mishap.text}`, known.problem].filter(Boolean).join("; ") || undefined;
    return { state: isFailing ? "failing" : state, text: parts.join("; "), problem, causes, waiting };
}

/** @param well its state if it reports no trouble */
function withTroubles(troubles: readonly string[], url: string, well: WorkState): WorkState {
    const [first] = troubles;
    if (first === undefined) return well;
    const text = `${first.split("\n")[0] ?? ""}${troubles.length > 1 ? ` (and ${troubles.length - 1} more)` : ""}`;
    return { state: "failing", text, causes: [{ text: `Its page is ${url}.`, evidence: troubles }] };
}

function describeDelivery({ items, troubles }: z.output<typeof deliveryStatusSchema>, { url }: WorkSubject): WorkState {
    const state = items.some((item) => item.state === "delivering") ? "busy" : "ok";
    return withTroubles(troubles, url, { state, text: countStates(items) || "no release yet" });
}

function describeStore({ troubles, freeMiB, chain }: StoreReport, { url }: WorkSubject): WorkState {
    const known = withTroubles(troubles, url, { state: "ok", text: `${freeMiB ?? "?"} MiB free` });
    if (chain?.hold === undefined) return known;
    const cause = {
        text: "The store may be missing runs and decisions. Releases resume automatically once ZooKeeper and the deliveries respond, unless ZooKeeper has lost those records too.",
        fix: "bring ZooKeeper and the deliveries back up; or else repeat the withdrawals made since the backup, and run `pulumi-mesos build RELEASE --resume`",
    };
    return { ...known, causes: [...(known.causes ?? []), cause] };
}

const parseWith =
    <T>(schema: z.ZodType<T>, describe: (status: T, subject: WorkSubject) => WorkState): WorkReader["describe"] =>
    (status, subject) => {
        const { data, error } = schema.safeParse(status);
        if (error === undefined) return describe(data, subject);
        return { state: "unknown", text: `its status has no valid ${error.issues[0]?.path.join(".")}` };
    };

export const buildReaders = {
    store: { describe: parseWith(storeStatusSchema, describeStore) },
    build: {
        describe: parseWith(storeStatusSchema, (status, subject) =>
            withLaunches(status, subject, describeBuild(status, subject)),
        ),
        listReleases,
    },
    check: {
        describe: parseWith(storeStatusSchema, (status, subject) =>
            withLaunches(status, subject, describeChecks(status, subject)),
        ),
    },
    delivery: { describe: parseWith(deliveryStatusSchema, describeDelivery) },
} satisfies Record<string, WorkReader>;
