/** What runs where, as data: what `pulumi-mesos tasks --json` prints, and what table and page show. */
import { healthResultsOf } from "../../../clients/marathon/taskHealth";
import { type ContainerUse, containerKeyOf } from "../../../clients/mesos/agent";
import { limitAgentRequests } from "../../../clients/mesos/agentTasks";
import type { Owner } from "../../../clients/mesos/taskOwner";
import type { TaskAmounts } from "../../../clients/mesos/tasks";
import { firstLine } from "../../../common/errors";
import { groupBy } from "../../../common/groupBy";
import { compareNames } from "../../../common/wording";
import type { SiteServers } from "../servers";
import { type Selection, selectFromAllTasks, selectTasks, type Subject, type SubjectKind } from "./selectTasks";
import { type SiteTask, TaskReader } from "./siteTasks";

export interface TaskRow {
    readonly id: string;
    readonly shortId: string;
    readonly name: string;
    readonly owner: Owner;
    readonly framework: string;
    /** "" if it is not known. */
    readonly host: string;
    /** Mesos' state in lower case, without its prefix: "running", "failed", "unreachable", … */
    readonly state: string;
    /** @default - it has no health check, or no result yet */
    readonly health?: "healthy" | "unhealthy";
    /** Set when its agent has not answered. The state is then the last one that the master has heard of. */
    readonly isAgentSilent?: true;
    /** ISO 8601. */
    readonly startedAt?: string;
    readonly endedAt?: string;
    /** How it ended. */
    readonly message?: string;
    readonly requested: TaskAmounts;
    /** Of its container, with the executor. What the agent does not report is as requested. */
    readonly limits: TaskAmounts;
    /** What was measured. */
    readonly used: Partial<TaskAmounts>;
}

export interface TaskList {
    readonly version: 1;
    /** ISO 8601. */
    readonly at: string;
    /** @default - the whole site */
    readonly subject?: Pick<Subject, "kind" | "name">;
    readonly tasks: readonly TaskRow[];
    /** Servers that did not answer. */
    readonly warnings: readonly string[];
    readonly notes: readonly string[];
}

export interface TaskQuery {
    /** @default - all tasks */
    readonly name?: string | undefined;
    readonly kind?: SubjectKind | undefined;
    /** Include all ended tasks. @default - the latest ones of an app, pod or job */
    readonly all?: boolean | undefined;
}

const KINDS: readonly SubjectKind[] = ["app", "pod", "job", "host", "framework", "task"];
const RECENT_ENDS = 5;
const MAX_MEASURED_AGENTS = 100;
const MAX_SINGLE_APPS = 100;
/** Two periods of a CPU quota. The kernel counts in steps of 10 ms, so the result is good to about 0.05 CPUs. */
const MEASURE_MS = 200;

export const formatTaskState = ({ state }: Pick<SiteTask, "state">): string =>
    state.replace(/^TASK_/, "").toLowerCase();

/** Results of the checks that Marathon runs itself, by task. Mesos does not learn of them. */
async function readHealth(servers: SiteServers, tasks: readonly SiteTask[]): Promise<Map<string, boolean>> {
    const { marathon } = servers;
    const apps = new Set(tasks.flatMap(({ owner, hasEnded }) => (owner.kind === "app" && !hasEnded ? owner.name : [])));
    if (marathon === undefined || apps.size === 0 || servers.failures.has("Marathon")) return new Map();
    const listed = await servers.tryRead("Marathon", async () =>
        servers.isLarge && apps.size <= MAX_SINGLE_APPS
            ? (await Promise.all(Array.from(apps, (id) => marathon.readApp(id)))).flatMap((app) => app?.tasks ?? [])
            : marathon.listTasks(),
    );
    return new Map(
        listed?.flatMap((task) => {
            const results = healthResultsOf(task);
            return results.length === 0 ? [] : [[task.id, results.every(({ alive }) => alive)]];
        }),
    );
}

/** By host: the use of each container, or why the agent has not reported it. */
type Measurements = ReadonlyMap<string, ReadonlyMap<string, ContainerUse> | string>;

/** @returns undefined when that would take too long */
async function measureUse(servers: SiteServers, tasks: readonly SiteTask[]): Promise<Measurements | undefined> {
    const agents = groupBy(
        tasks.flatMap(({ agent, hasEnded }) => (hasEnded || agent === undefined ? [] : [agent])),
        ({ host }) => host,
    );
    if (agents.size > MAX_MEASURED_AGENTS) return undefined;
    const measurements = Array.from(agents, async ([host, [agent]]) => {
        const use = limitAgentRequests(() => servers.connectAgent(agent).measureUse(MEASURE_MS));
        return [host, await use.catch(firstLine)] as const;
    });
    return new Map(await Promise.all(measurements));
}

const toIso = (ms: number | undefined): string | undefined =>
    ms === undefined ? undefined : new Date(ms).toISOString();

function makeRow(task: SiteTask, marathonHealth: boolean | undefined, measurements: Measurements | undefined): TaskRow {
    const { id, shortId, name, owner, framework, host, requested, hasEnded } = task;
    const measured = hasEnded ? undefined : measurements?.get(host);
    const use = typeof measured === "string" ? undefined : measured?.get(containerKeyOf(task));
    const results = task.state === "TASK_RUNNING" ? [marathonHealth, task.isHealthy] : [];
    const health = results.includes(false) ? "unhealthy" : "healthy";
    return {
        id,
        shortId,
        name,
        owner,
        framework,
        host,
        state: formatTaskState(task),
        health: results.some((result) => result !== undefined) ? health : undefined,
        isAgentSilent: typeof measured === "string" ? true : undefined,
        startedAt: toIso(task.startedMs),
        endedAt: toIso(task.endedMs),
        message: (hasEnded && task.message) || undefined,
        requested,
        limits: { cpus: use?.limits.cpus ?? requested.cpus, memMiB: use?.limits.memMiB ?? requested.memMiB },
        used: use?.used ?? {},
    };
}

/** Active tasks by owner, then ended ones, the latest first. */
function chooseTasks(tasks: readonly SiteTask[], maxEnded: number): SiteTask[] {
    const active = tasks.filter(({ hasEnded }) => !hasEnded);
    const ended = tasks.filter(({ hasEnded }) => hasEnded);
    return [
        ...active.sort((a, b) => compareNames(a.owner.name, b.owner.name) || compareNames(a.host, b.host)),
        ...ended.sort((a, b) => (b.endedMs ?? 0) - (a.endedMs ?? 0)).slice(0, maxEnded),
    ];
}

async function selectNamed(reader: TaskReader, { name, kind, all }: TaskQuery): Promise<Selection | undefined> {
    if (name === undefined) return undefined;
    const kinds = kind ? [kind] : KINDS;
    // An agent remembers fewer ended tasks than the master.
    return all === true ? selectFromAllTasks(reader, name, kinds) : selectTasks(reader, name, kinds);
}

/** @throws {UsageError} when nothing, or more than one thing, has the name */
export async function readTaskList(servers: SiteServers, { name, kind, all }: TaskQuery): Promise<TaskList> {
    const reader = new TaskReader(servers);
    const selection = await selectNamed(reader, { name, kind, all });
    const found = selection ?? (await reader.readTasks());
    const subject = selection && { kind: selection.subject.kind, name: selection.subject.name };
    const recentEnds = subject === undefined || ["host", "framework"].includes(subject.kind) ? 0 : RECENT_ENDS;
    const tasks = chooseTasks(found.tasks, all === true ? Infinity : recentEnds);
    const [health, measurements] = await Promise.all([readHealth(servers, tasks), measureUse(servers, tasks)]);
    const silences = [...(measurements?.values() ?? [])].filter((one) => typeof one === "string");
    const marathonFailure = servers.failures.get("Marathon");
    const hidden = found.tasks.length - tasks.length;
    return {
        version: 1,
        at: new Date().toISOString(),
        subject,
        tasks: tasks.map((task) => makeRow(task, health.get(task.id), measurements)),
        warnings: [
            ...new Set([...found.warnings, ...silences]),
            ...(marathonFailure === undefined ? [] : [`Marathon's health checks are not shown: ${marathonFailure}`]),
        ],
        notes: [
            ...(hidden === 0 ? [] : [`Ended tasks that are not shown: ${hidden}.`]),
            ...(measurements === undefined
                ? [`Resource usage is measured on at most ${MAX_MEASURED_AGENTS} agents: name an app, a job or a host.`]
                : []),
        ],
    };
}
