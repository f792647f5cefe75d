/** `pulumi-mesos run`: starts a job now, or controls a campaign. */
import type { OutputStream } from "../../clients/mesos/agent";
import type { MetronomeClient } from "../../clients/metronome/client";
import { UsageError } from "../../common/errors";
import { type Batch, matchBatches, orBatch, requireBatch } from "../../operations/observe/batches";
import { connectServers, type OpenSite, openSite } from "../../operations/observe/connect";
import { findWorkToChange } from "../../operations/observe/listTargets";
import { describeTask, TaskLogs } from "../../operations/observe/logs/taskLogs";
import { TaskReader } from "../../operations/observe/tasks/siteTasks";
import { formatTaskState } from "../../operations/observe/tasks/taskList";
import { followRun, type RunResult } from "../../operations/work/followRun";
import { listReportedWork } from "../../site/workloads/workload";
import { watchInterruption } from "../interruption";
import { cancelJob } from "./cancelJob";
import { controlBatch } from "./controlBatch";
import { formatRuns } from "./formatRuns";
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
            reason: "Metronome does not have it.",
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
