/** Puts into words what is wrong with a run, and what its owner should know. */
import type { TaskReport } from "../../../clients/batch/types";
import { hideLine } from "../../../clients/releases/types";
import { abbreviateList, formatCount, formatDuration, formatMiB } from "../../../common/wording";
import type { Summary } from "./api";
import { describeLackOfRoom, RESERVE_BYTES } from "./checks";
import type { Progress } from "./manager";
import type { Campaign, Resources, Work } from "./settings";

/** An elastic pool needs about this long for a new machine. */
const NO_WORKER_SEC = 300;
const MAX_SLOW_TASKS = 3;
const MIB = 2 ** 20;
/** By the cause that the manager records. */
const EXHAUSTED: Readonly<Record<string, keyof Resources>> = {
    "out of memory": "memMiB",
    "out of disk space": "diskMiB",
};

const listSome = (names: readonly string[]): string => abbreviateList(names).join(", ");
const tasksHave = (count: number): string => (count === 1 ? "1 task has" : `${count} tasks have`);

function describeStall(
    { phase, idleSec, workersIdleSec, avoided }: Progress,
    { replaceWorkerSec }: Campaign,
): string[] {
    if (!["running", "probing", "verifying"].includes(phase)) return [];
    const stall = `no task has been able to start for ${formatDuration(idleSec)}`;
    if (avoided.length > 0)
        return idleSec > NO_WORKER_SEC
            ? [`${stall}: the campaign has no workers outside the hosts that it avoids after failures`]
            : [];
    // Up to this time, a retry may be waiting for another host.
    if (workersIdleSec > 2 * replaceWorkerSec)
        return [
            `${stall}: workers connect, but the tasks do not fit them; compare \`resources\` with the size of the workers that you have started`,
        ];
    return idleSec > NO_WORKER_SEC
        ? [`${stall}: the campaign gets no workers; see Work Queue's page for the reason`]
        : [];
}

/** What keeps tasks from starting or finishing, although they have not failed. */
function listObstacles({ lackOfRoom, oversized, outage, looping }: Progress, { dir }: Campaign): string[] {
    const obstacles: string[] = [];
    if (lackOfRoom !== undefined)
        obstacles.push(describeLackOfRoom(dir, lackOfRoom.freeBytes + RESERVE_BYTES, lackOfRoom.resultBytes));
    if (oversized !== undefined) {
        const { task, neededMiB, workerMiB } = oversized;
        const sizes = `${formatMiB(neededMiB)} of disk space for its inputs, and the largest agent has ${formatMiB(workerMiB)}`;
        obstacles.push(`${task} needs ${sizes}; lower the merge's fanIn, or add an agent with more disk space`);
    }
    if (outage !== undefined) obstacles.push(`the storage is not available, and tasks wait for it: ${outage}`);
    if (looping !== undefined) {
        const { task, count, reason } = looping;
        const fix = reason === "" ? "it may use more memory or disk space than the worker has" : reason;
        obstacles.push(`${task} has lost its worker ${count} times in a row; ${fix}`);
    }
    return obstacles;
}

function describeTwins({ count, example }: NonNullable<Progress["twins"]>): string {
    const more = count > 1 ? `, and ${formatCount(count - 1, "more job")} repeated the result of another job` : "";
    return `${example.join(" and ")} produced identical results${more}`;
}

function describeFailed({ failures }: Progress, work: Work): string {
    const [main, ...others] = failures.filter(({ failed }) => failed > 0);
    const share = work.kind === "production" ? work.maxFailedPercent : undefined;
    const limit = share === undefined ? "" : ` (at most ${share} % of the jobs may fail)`;
    const cause = main === undefined ? "" : `; the ${others.length > 0 ? "main " : ""}cause: ${main.cause}`;
    return `no retries are left${limit}${cause}`;
}

function describeEnd({ passed, tasks, strays, differences = [] }: Summary, progress: Progress, work: Work): string[] {
    if (passed) return [];
    const troubles: string[] = [];
    if (differences.length > 0)
        troubles.push(`differs from the reference; see ${listSome(differences.flatMap(({ files }) => files))}`);
    if (tasks.failed > 0) troubles.push(describeFailed(progress, work));
    if (tasks.waiting > 0 && tasks.failed > 0)
        troubles.push(`${formatCount(tasks.waiting, "task")} could not run without the failed ones`);
    if (strays.length > 0)
        troubles.push(`there are unexpected files among the results: ${listSome(strays)}; move them away, then retry`);
    return troubles;
}

const hideEarlierLines = ({ cause, history, ...task }: TaskReport): TaskReport => ({
    ...task,
    cause: cause && hideLine(cause),
    history: history?.map((start) => ({ ...start, end: start.end && hideLine(start.end) })),
});

/** For verdicts, and for those without a private campaign's token: nothing that its tasks have printed. */
export const hideOutput = ({ failures, outage, running, summary, ...progress }: Progress): Progress => ({
    ...progress,
    refusal: progress.refusal && hideLine(progress.refusal),
    running: running.map(hideEarlierLines),
    failures: failures.map((group) => ({ ...group, cause: hideLine(group.cause) })),
    outage: outage && "the details require the campaign's token",
    summary: summary && { ...summary, failures: summary.failures.map((failure) => ({ ...failure, lastLines: "" })) },
});

export function listTroubles(progress: Progress, campaign: Campaign): string[] {
    const { phase, refusal, slow, failures, summary, tasks, stages, areFailuresTolerated } = progress;
    const { work } = campaign;
    const obstacles = phase === "running" ? listObstacles(progress, campaign) : [];
    const delays = obstacles.length > 0 ? obstacles : describeStall(progress, campaign);
    const troubles = summary === undefined ? delays : describeEnd(summary, progress, work);
    const mainCause = failures[0]?.cause ?? "";
    const hasFatalFailures = !areFailuresTolerated || tasks.failed > (stages[0]?.failed ?? 0);
    const doubt = summary && campaign.assignment?.doubt;
    if (progress.twins?.isFault === true)
        troubles.push(
            `${describeTwins(progress.twins)}, so the production cannot pass; make the command use its seed, or set allowIdenticalResults if this is intended`,
        );
    if (doubt !== undefined) troubles.push(doubt);
    if (refusal !== undefined) troubles.push(refusal);
    if (phase === "probing" && work.requires.onWorkers !== undefined) {
        const { waitSec, paths } = work.requires.onWorkers;
        troubles.push(`waiting up to ${waitSec} s for a worker to see ${paths.join(", ")}`);
    }
    if (phase === "hopeless")
        troubles.push(`paused because all tasks fail (${mainCause}); remove the cause, then resume`);
    for (const { task, host, sec, typicalSec } of slow.slice(0, MAX_SLOW_TASKS)) {
        const times = `for ${formatDuration(sec)}, while its peers take about ${formatDuration(typicalSec)}`;
        troubles.push(`${task} has been running on ${host} ${times}; if it hangs, retry or cancel it`);
    }
    if (summary === undefined && phase !== "hopeless" && hasFatalFailures)
        troubles.push(describeFailed(progress, work));
    for (const { cause, failed, count, tasks: examples } of failures) {
        const field = EXHAUSTED[cause];
        if (field === undefined || failed === 0 || !hasFatalFailures) continue;
        troubles.push(`${tasksHave(count)} run ${cause} (${examples.join(", ")}); raise resources.${field}`);
    }
    return troubles;
}

/** What slows a run down, or will stop it. */
function listConcerns({ shortfall, losses, indirectHosts }: Progress, { dir, statusPort }: Campaign): string[] {
    const concerns: string[] = [];
    if (shortfall !== undefined) {
        const [needed, free] = [shortfall.neededBytes, shortfall.freeBytes].map((bytes) => formatMiB(bytes / MIB));
        concerns.push(`the remaining results will take about ${needed}, and the disk of ${dir} has room for ${free}`);
    }
    if (losses.length > 0) {
        const reasons = losses.map(
            ({ reason, count, sec }) => `${reason} (${count}, with ${formatDuration(sec)} of work)`,
        );
        concerns.push(`tasks had to start again: ${reasons.join("; ")}`);
    }
    if (indirectHosts.length > 0)
        concerns.push(
            `tasks on ${listSome(indirectHosts)} lack curl or cannot reach port ${statusPort}, so their large files go through the manager and slow it down`,
        );
    return concerns;
}

export function listWarnings(progress: Progress, campaign: Campaign): string[] {
    const { work } = campaign;
    const { avoided, twins, moved, undeclared, stages, failures, areFailuresTolerated } = progress;
    // A run that has failed everywhere says nothing against the host that got its first tasks.
    const hasFailedEverywhere = progress.summary?.tasks.done === 0;
    const warnings = hasFailedEverywhere ? [] : avoided.map(({ host, reason }) => `${host} is avoided: ${reason}`);
    if (progress.summary === undefined) warnings.push(...listConcerns(progress, campaign));
    if (progress.surplus > 0)
        warnings.push(
            `results/ also has the results of ${formatCount(progress.surplus, "job")} beyond \`jobs\`, which the summary and the merge leave out`,
        );
    if (twins?.isFault === false)
        warnings.push(`${describeTwins(twins)}, which may be chance; check that the command uses its seed`);
    const failedJobs = stages[0]?.failed ?? 0;
    if (failedJobs > 0 && areFailuresTolerated)
        warnings.push(`${formatCount(failedJobs, "job")} failed, which maxFailedPercent allows`);
    if (moved > 0)
        warnings.push(
            `the results of ${formatCount(moved, "task")} were removed after the run had ended; the verify action recreates them`,
        );
    if (undeclared.length > 0)
        warnings.push(`tasks write files that are not kept, such as ${undeclared.join(", ")}; declare them in outputs`);
    const last = work.kind === "validation" ? work.stages.at(-1) : undefined;
    const mayBeVerdict =
        (stages.at(-1)?.failed ?? 0) > 0 && failures.some(({ cause }) => /^exit status 1\b/.test(cause));
    if (last !== undefined && last.verdict === undefined && mayBeVerdict)
        warnings.push(
            `if exit status 1 of ${last.name} means "differs from the reference", give that stage verdict: true`,
        );
    return warnings;
}
