/** `pulumi-mesos run`: starts a job now, or controls a campaign. */
import * as z from "zod";
import { NEW_RUN, type RunEntry } from "../../clients/batch/runs";
import type { Action } from "../../clients/batch/types";
import type { OutputStream } from "../../clients/mesos/agent";
import type { MetronomeClient } from "../../clients/metronome/client";
import { UsageError } from "../../common/errors";
import { type Batch, matchBatches, orBatch, requireBatch } from "../../operations/observe/batches";
import { connectServers, type OpenSite, openSite } from "../../operations/observe/connect";
import { findWorkToChange } from "../../operations/observe/listTargets";
import { describeTask, TaskLogs } from "../../operations/observe/logs/taskLogs";
import type { SiteServers } from "../../operations/observe/servers";
import { TaskReader } from "../../operations/observe/tasks/siteTasks";
import { formatTaskState } from "../../operations/observe/tasks/taskList";
import { followRun, type RunResult } from "../../operations/work/followRun";
import { listReportedWork } from "../../site/workloads/workload";
import { warnOfUnusedOptions } from "../commandLine";
import { pauseUnlessAborted, watchInterruption } from "../interruption";
import type { RunOptions } from "./verb";

interface Refusal {
    readonly state: "refused";
    readonly reason: string;
    readonly fix: string;
}

type Result = RunResult | Refusal | { readonly state: "started" };

const exitStatuses: Readonly<Record<Result["state"], number>> = {
    started: 0,
    succeeded: 0,
    failed: 1,
    stopped: 1,
    refused: 1,
    unknown: 3,
};

const verdicts: Readonly<Record<Result["state"], string>> = {
    started: "has started",
    succeeded: "has succeeded",
    failed: "has failed",
    stopped: "was stopped",
    refused: "was not started",
    unknown: "has no known result",
};

const tell = (line: string): void => void process.stderr.write(`${line}\n`);

async function findRefusal(metronome: MetronomeClient, job: string, isForced: boolean): Promise<Refusal | undefined> {
    const found = await metronome.getJobWithHistory(job);
    if (found === undefined)
        return {
            state: "refused",
            reason: "Metronome does not have this job.",
            fix: "`pulumi-mesos up --refresh` creates it",
        };
    const [active] = found.activeRuns;
    // Metronome applies the policy only to scheduled runs (`triggerJobRun` in JobRunServiceActor.scala).
    const forbids = found.schedules.some(({ concurrencyPolicy }) => concurrencyPolicy === "FORBID");
    if (active === undefined || !forbids || isForced) return undefined;
    return {
        state: "refused",
        reason: `Run ${active.id} is active, and the job's \`concurrencyPolicy\` is FORBID.`,
        fix: `follow it with \`pulumi-mesos logs ${job} -f\`, or start another one with --force`,
    };
}

function formatResult(job: string, run: string | undefined, result: Result): string {
    const sentence = `${run === undefined ? `Job ${job}` : `Run ${run} of ${job}`} ${verdicts[result.state]}.`;
    return "reason" in result ? `${sentence} ${result.reason}\n  fix: ${result.fix}` : sentence;
}

async function runJob(site: OpenSite, name: string, { wait, force, json }: RunOptions): Promise<number> {
    const servers = site.site.metronome && (await connectServers(site));
    const metronome = servers?.withPatience().metronome;
    if (servers === undefined || metronome === undefined)
        throw new UsageError(`the site has no Metronome, so there is no job "${name}"`);
    const { name: job } = await findWorkToChange(servers, name, ["job"]);
    const report = (run: string | undefined, result: Result, more: object = {}): number => {
        if (json)
            process.stdout.write(`${JSON.stringify({ version: 1, job, run, ...result, ...more }, undefined, 2)}\n`);
        // With --wait, standard output is the job's own.
        else (wait ? process.stderr : process.stdout).write(`${formatResult(job, run, result)}\n`);
        return exitStatuses[result.state];
    };
    const refusal = await findRefusal(metronome, job, force === true);
    if (refusal !== undefined) return report(undefined, refusal);
    const signal = wait && watchInterruption();
    const run = await metronome.startRun(job);
    if (signal === undefined) return report(run, { state: "started" });
    tell(formatResult(job, run, { state: "started" }));
    const collected = new Map<string, Record<OutputStream, string>>();
    const logs = new TaskLogs(servers, {
        streams: ["stdout", "stderr"],
        signal,
        onLine({ id }, stream, line) {
            if (!json) return void process[stream].write(`${line}\n`);
            const output = collected.get(id) ?? { stdout: "", stderr: "" };
            output[stream] += `${line}\n`;
            collected.set(id, output);
        },
        onFailure: (task, reason) => tell(`warning: cannot read the output of ${describeTask(task)}: ${reason}`),
    });
    const result = await followRun({ metronome, reader: new TaskReader(servers), logs, job, run, log: tell, signal });
    logs.flush();
    const tasks = logs.tasks.map((task) => {
        const { id, host, message } = task;
        return { id, host, state: formatTaskState(task), message, stdout: "", stderr: "", ...collected.get(id) };
    });
    return report(run, result, { tasks });
}

const hasJob = async (site: OpenSite, name: string): Promise<boolean> =>
    site.site.metronome !== undefined && (await (await connectServers(site)).listJobs()).includes(name);

/**
 * `pulumi-mesos run JOB --cancel`: ends a job's active runs, also those whose host is lost.
 * @returns the exit status
 */
async function cancelJob(servers: SiteServers, name: string, { task, json }: RunOptions): Promise<number> {
    const { name: job } = await findWorkToChange(servers, name, ["job"]);
    const { metronome } = servers.withPatience();
    const active = ((await metronome?.listRuns(job)) ?? []).map(({ id }) => id);
    if (task !== undefined && !active.includes(task))
        throw new UsageError(`${job} has no active run "${task}"; it has ${active.join(", ") || "none"}`);
    const runs = task === undefined ? active : [task];
    for (const run of runs) await metronome?.stopRun(job, run);
    const lines = runs.map((run) => `Run ${run} of ${job} was stopped.`);
    const text = lines.join("\n") || `Job ${job} has no active run.`;
    process.stdout.write(`${json ? JSON.stringify({ version: 1, job, stopped: runs }, undefined, 2) : text}\n`);
    return 0;
}

function formatRun({ id, isCurrent, state, began, commands, image, release }: RunEntry): string {
    const details = [
        ...(commands?.map(({ stage, command }) => `${stage}: ${command.trimEnd()}`) ?? [
            "its commands were not recorded",
        ]),
        ...(release === undefined ? [] : [`release: ${release}`]),
        ...(image === undefined ? [] : [`image: ${image}`]),
    ];
    const title = `${id}  ${began.slice(0, 16).replace("T", " ")} UTC  ${state}${isCurrent ? ", current" : ""}`;
    return [title, ...details].join("\n").replaceAll("\n", "\n    ");
}

/** `pulumi-mesos run --list`: the runs of a batch. */
export async function formatRuns({ kind, name, url, client }: Batch, isJson: boolean): Promise<string> {
    const runs = await client.listRuns();
    const hint =
        runs.length === 0 ? `The ${kind} ${name} has not begun a run.` : `Their tasks and files are at ${url}runs/.`;
    return isJson
        ? JSON.stringify({ version: 1, kind, name, runs }, undefined, 2)
        : [...runs.map(formatRun), hint].join("\n");
}

const POLL_MS = 2000;

async function chooseActions({ client }: Batch, options: RunOptions): Promise<(Action | typeof NEW_RUN)[]> {
    if (options.newRun) return [NEW_RUN];
    const asked = (["pause", "cancel", "verify"] as const).filter((action) => options[action]);
    if (asked.length > 0) return asked;
    const { state } = await client.readStatus();
    const isStopped = state === "paused" || state === "cancelled";
    return isStopped && options.task === undefined ? ["retry", "resume"] : ["retry"];
}

const batchState = z.object({ state: z.string() });

/** @returns its last state */
async function waitForEnd({ kind, name, client, describe }: Batch): Promise<string> {
    const signal = watchInterruption();
    let told = "";
    for (;;) {
        const status = await client.readStatus();
        const { state } = batchState.parse(status);
        const { text } = describe(status);
        if (text !== told) process.stderr.write(`${kind} ${name}: ${text}\n`);
        told = text;
        if (!["checking", "running"].includes(state) || !(await pauseUnlessAborted(POLL_MS, signal))) return state;
    }
}

/**
 * `pulumi-mesos run` for a batch.
 * @returns the exit status
 */
async function controlBatch(batch: Batch, options: RunOptions): Promise<number> {
    const { kind, name, client } = batch;
    const { force, task, wait, json } = options;
    warnOfUnusedOptions({ force }, `on a ${kind}`);
    const answers = [];
    for (const action of await chooseActions(batch, options)) answers.push(await client.act(action, task));
    const isAccepted = answers.every((answer) => answer.isAccepted);
    const message = answers.map(({ text }) => text.trim()).join(" ");
    if (!json) process.stdout.write(`${message}\n`);
    const state = wait && isAccepted ? await waitForEnd(batch) : batchState.parse(await client.readStatus()).state;
    if (json) process.stdout.write(`${JSON.stringify({ version: 1, kind, name, state, message }, undefined, 2)}\n`);
    return isAccepted && (!wait || state === "passed") ? 0 : 1;
}

/** @returns the exit status */
export async function runNow(name: string, options: RunOptions): Promise<number> {
    const site = await openSite(options);
    const control = (batch: Batch): Promise<number> => controlBatch(batch, options);
    const { pause, cancel, verify, task, newRun, list, json } = options;
    if (list) {
        process.stdout.write(`${await formatRuns(await requireBatch(site, name), json === true)}\n`);
        return 0;
    }
    const other = listReportedWork(site.site, site.plan).find(({ alias }) => alias === name);
    // Metronome may still have a run from before the upgrade.
    if (other?.runFix !== undefined && !(cancel && (await hasJob(site, name))))
        throw new UsageError(`${name} is a ${other.kind}, not a job of Metronome\n  fix: ${other.runFix}`);
    if (cancel && site.site.metronome !== undefined && matchBatches(site, name).length === 0)
        return cancelJob(await connectServers(site), name, options);
    if ((pause ?? cancel ?? verify ?? task ?? newRun) !== undefined) return control(await requireBatch(site, name));
    return orBatch(site, name, () => runJob(site, name, options), control);
}
