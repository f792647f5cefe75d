/** `pulumi-mesos logs`: the output of tasks, and the journal of services. */
import { firstLine, UsageError } from "../../common/errors";
import { type Batch, orBatch, requireBatch } from "../../operations/observe/batches";
import { connectServers, findHost, type OpenSite, openSite } from "../../operations/observe/connect";
import { findUnits, readJournal } from "../../operations/observe/logs/journal";
import { describeEnd, describeTask, TaskLogs } from "../../operations/observe/logs/taskLogs";
import { readWorkSecrets } from "../../operations/observe/logs/workSecrets";
import { belongsTo, type Selection, selectTasks } from "../../operations/observe/tasks/selectTasks";
import { type SiteTask, TaskReader } from "../../operations/observe/tasks/siteTasks";
import { listServices } from "../../site/plan/services";
import { warnOfUnusedOptions } from "../commandLine";
import { pauseUnlessAborted, watchInterruption } from "../interruption";
import type { LogsOptions } from "./verb";

/** Listing all tasks costs the master more than reading a file costs an agent. */
const POLLS_PER_LISTING = 3;

function parseLines(text = "100"): number {
    if (text === "all") return Infinity;
    if (!/^\d{1,9}$/.test(text)) throw new UsageError(`--lines is "${text}": a whole number or "all" is allowed`);
    return Number(text);
}

export interface Request {
    readonly lines: number;
    readonly follow: boolean;
    readonly stderr: boolean;
    readonly json: boolean;
    readonly signal: AbortSignal;
}

const POLL_MS = 1000;

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const tell = (line: string): void => void process.stderr.write(`${line}\n`);

async function showJournal(
    site: OpenSite,
    name: string,
    service: string | undefined,
    request: Request,
): Promise<number> {
    warnOfUnusedOptions({ stderr: request.stderr }, "on a service: its journal has both streams");
    const target = findHost(site, name);
    const { host } = target;
    const specs = listServices(site.plan).filter((spec) => spec.host === host);
    const units = findUnits(host, specs, service);
    const secrets = await readWorkSecrets(site).catch((error: unknown) => {
        tell(`warning: the secrets of apps and jobs are not masked: ${firstLine(error)}`);
        return [];
    });
    await readJournal(target, { ...request, units, secrets }, (entry) =>
        print(request.json ? JSON.stringify({ host, ...entry }) : `${entry.at} ${entry.unit}: ${entry.line}`),
    );
    return 0;
}

/** The active tasks; without one, the last that has ended, with the others of its pod. */
function chooseCurrent(tasks: readonly SiteTask[]): SiteTask[] {
    const active = tasks.filter(({ hasEnded }) => !hasEnded);
    if (active.length > 0) return active;
    const last = tasks.toSorted((a, b) => (a.endedMs ?? 0) - (b.endedMs ?? 0)).at(-1);
    const latestByName = new Map(
        tasks.filter((task) => task.executorId === last?.executorId).map((task) => [task.name, task]),
    );
    return [...latestByName.values()];
}

/** An app or pod is followed through its restarts; a job or a task until its end. */
async function followTasks(
    reader: TaskReader,
    selection: Selection,
    logs: TaskLogs,
    signal: AbortSignal,
): Promise<void> {
    const { subject } = selection;
    const isEndless = subject.kind === "app" || subject.kind === "pod";
    // By the site's clocks, which may differ from this machine's.
    const beganMs = selection.tasks.reduce((ms, task) => Math.max(ms, task.endedMs ?? task.startedMs ?? 0), 0);
    const isWanted = (task: SiteTask): boolean =>
        belongsTo(task, subject) &&
        ((task.endedMs ?? Infinity) > beganMs || logs.tasks.some(({ id }) => id === task.id));
    const isOver = (): boolean => !isEndless && logs.tasks.length > 0 && logs.tasks.every(({ hasEnded }) => hasEnded);
    let lastFailure = "";
    for (let poll = 1; !isOver() && (await pauseUnlessAborted(POLL_MS, signal)); poll++) {
        if (poll % POLLS_PER_LISTING === 0)
            try {
                const { tasks } = await reader.readTasksWith(logs.tasks, subject);
                for (const task of tasks.filter(isWanted)) logs.track(task);
                lastFailure = "";
            } catch (error) {
                if (firstLine(error) !== lastFailure) tell(`warning: ${firstLine(error)}; trying again`);
                lastFailure = firstLine(error);
            }
        for (const task of await logs.readNew()) tell(describeEnd(task));
    }
}

/** @returns the exit status */
async function showOutput(reader: TaskReader, selection: Selection, request: Request): Promise<number> {
    const { subject, warnings } = selection;
    const { lines, follow, json, signal } = request;
    for (const warning of warnings) tell(`warning: ${warning}`);
    const tasks = chooseCurrent(selection.tasks);
    if (tasks.length === 0) {
        tell(`the ${subject.kind} ${subject.name} has no task on record with the masters or the agents`);
        if (!follow) {
            tell(`  fix: \`pulumi-mesos why ${subject.name}\` says why none runs`);
            return 1;
        }
    }
    const logs: TaskLogs = new TaskLogs(reader.servers, {
        streams: [request.stderr ? "stderr" : "stdout"],
        signal,
        onLine({ id, shortId, host }, stream, line) {
            if (json) print(JSON.stringify({ task: id, host, stream, line }));
            else print(logs.tasks.length > 1 ? `[${shortId} ${host}] ${line}` : line);
        },
        onFailure: (task, reason) => tell(`warning: cannot read the output of ${describeTask(task)}: ${reason}`),
    });
    for (const task of tasks) logs.track(task, lines);
    const ended = await logs.readNew();
    if (!follow) logs.flush();
    if (logs.isCut && !follow) tell("earlier lines are left out; --lines all shows them");
    for (const task of ended) tell(describeEnd(task));
    if (follow) await followTasks(reader, selection, logs, signal);
    logs.flush();
    const { unread, fix } = logs;
    if (unread.length === 0 || signal.aborted) return 0;
    if (fix !== undefined) tell(`  fix: ${fix}`);
    return unread.length === logs.tasks.length ? 3 : 1;
}

/** The end of what was shown, by which a longer log is recognized. The server cuts the beginning off a large one. */
const ANCHOR_CHARS = 2000;

async function chooseTask({ client }: Batch, follow: boolean): Promise<string | undefined> {
    for (const state of follow ? (["running", "failed", "done"] as const) : (["failed", "running", "done"] as const)) {
        const [first] = (await client.listTasks(state, 1)).tasks;
        if (first === undefined) continue;
        tell(`${first.task} (${state}${first.host === undefined ? "" : ` on ${first.host}`}):`);
        return first.task;
    }
    return undefined;
}

/** @returns all of the text if it is that of another attempt */
function cutShown(text: string, shown: string): string {
    const anchor = shown.slice(-ANCHOR_CHARS);
    const index = text.lastIndexOf(anchor, shown.length - anchor.length);
    return index < 0 ? text : text.slice(index + anchor.length);
}

/**
 * `pulumi-mesos logs` for a task of a batch.
 * @returns the exit status
 */
export async function showBatchLog(batch: Batch, named: string | undefined, request: Request): Promise<number> {
    const { kind, name, client } = batch;
    const { follow, json, signal } = request;
    warnOfUnusedOptions({ stderr: request.stderr }, `on a ${kind}: a task's log has both streams`);
    const task = named ?? (await chooseTask(batch, follow));
    if (task === undefined) {
        tell(`no task of the ${kind} ${name} has started\n  fix: \`pulumi-mesos why ${kind}/${name}\` says why`);
        return 1;
    }
    let shown = "";
    let limit = request.lines;
    for (;;) {
        const goesOn = follow && (await client.listTasks("running")).tasks.some((report) => report.task === task);
        const whole = await client.readLog(task);
        const text = goesOn ? whole.slice(0, whole.lastIndexOf("\n") + 1) : whole;
        const added = cutShown(text, shown);
        const lines = added === "" ? [] : added.replace(/\n$/, "").split("\n");
        for (const line of lines.slice(Math.max(0, lines.length - limit)))
            print(json ? JSON.stringify({ task, line }) : line);
        if (lines.length > limit && !follow) tell("earlier lines are left out; --lines all shows them");
        if (whole === "" && !goesOn) tell(`${task} has no output yet`);
        if (!goesOn || !(await pauseUnlessAborted(POLL_MS, signal))) return 0;
        shown = text;
        limit = Infinity;
    }
}

/** @returns the exit status */
export async function showLogs(name: string, service: string | undefined, options: LogsOptions): Promise<number> {
    const { kind, lines, follow, stderr, json, run, ...where } = options;
    if (service !== undefined && kind !== undefined && kind !== "host")
        throw new UsageError(`"${service}" is a service of a host, but --kind is ${kind}`);
    const count = parseLines(lines);
    const site = await openSite(where, name);
    const request = {
        lines: count,
        follow: follow === true,
        stderr: stderr === true,
        json: json === true,
        signal: watchInterruption(),
    };
    if (run !== undefined) return showBatchLog(await requireBatch(site, name, run), service, request);
    return orBatch(
        site,
        kind === undefined ? name : undefined,
        () => showSiteLogs(site, { name, service, kind }, request),
        (batch) => showBatchLog(batch, service, request),
    );
}

async function showSiteLogs(
    site: OpenSite,
    { name, service, kind }: { name: string; service: string | undefined; kind: LogsOptions["kind"] },
    request: Request,
): Promise<number> {
    // A service's log matters most when the servers are down, so they are not asked for a host's whole name.
    const isHost = kind === undefined && listServices(site.plan).some(({ host }) => host === name);
    if (isHost || kind === "host" || service !== undefined) return showJournal(site, name, service, request);
    const reader = new TaskReader(await connectServers(site));
    const selection = await selectTasks(reader, name, kind ? [kind] : ["app", "pod", "job", "task", "host"]);
    return selection.subject.kind === "host"
        ? showJournal(site, selection.subject.name, undefined, request)
        : showOutput(reader, selection, request);
}
