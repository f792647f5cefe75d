/** Causes that only Mesos and the sandboxes of tasks show. An answer does without them if they cannot be read. */
import { stripVTControlCharacters } from "node:util";
import { listSuspectAgents } from "../../clients/marathon/suspects";
import { findCheckFix, readCheckFailures } from "../../clients/mesos/checkFailures";
import type { MesosTask } from "../../clients/mesos/tasks";
import { TaskOutput } from "../observe/logs/taskOutput";
import type { SiteServers } from "../observe/servers";
import { type SiteTask, type SiteTasks, TaskReader } from "../observe/tasks/siteTasks";
import { findAgentOfFailure } from "../observe/tasks/taskPlaces";
import type { Answer, Reason } from "./answer";
import { diskUseMiB, type TaskEnd } from "./reasons/taskEnd";

const RECENT_MS = 600_000;
const QUOTED_LINES = 6;
/** The executor writes its own log to the task's stderr, in the format of glog. */
const EXECUTOR_LINE = /^[IWEF]\d{4,8} [\d:.]+ +\d+ \S+\.[ch]pp:\d+\] /;
const SEARCHED_LINES = 60;

/** An app, pod or job. */
type Work = Pick<Answer, "kind" | "name">;

/** On a large site, only the agents that the scheduler points to are asked. */
async function readTasks(servers: SiteServers, { kind, name }: Work): Promise<SiteTasks> {
    const { marathon, isLarge } = servers;
    const reader = new TaskReader(servers);
    if (!isLarge || marathon === undefined || (kind !== "app" && kind !== "pod"))
        return (await reader.readTasksAround({ kind, name })) ?? reader.readTasks();
    const ids = await Promise.all([
        listSuspectAgents(marathon, kind, name),
        kind === "pod" ? findAgentOfFailure(servers, name) : [],
    ]);
    return reader.readTasksOfAgents(ids.flat());
}

async function listTasks(servers: SiteServers, work: Work): Promise<SiteTask[]> {
    const found = await readTasks(servers, work).catch(() => undefined);
    return found?.tasks.filter(({ owner }) => owner.name === work.name) ?? [];
}

/** The last lines that a task's own program has written to stderr; none if its agent does not have them. */
export async function readLastLines(servers: SiteServers, work: Work, taskId: string): Promise<string[]> {
    const task = (await listTasks(servers, work)).find(({ id }) => id === taskId);
    if (task?.agent === undefined) return [];
    const lines: string[] = [];
    const output = new TaskOutput(servers.connectAgent(task.agent), "stderr", SEARCHED_LINES, (line) =>
        lines.push(line),
    );
    await output.readNew(task);
    output.flush();
    return lines
        .filter((line) => line.trim() !== "" && !EXECUTOR_LINE.test(line))
        .slice(-QUOTED_LINES)
        .map(stripVTControlCharacters);
}

export const toEnd = (task: MesosTask & Pick<TaskEnd, "host">): TaskEnd => ({
    ...task,
    taskId: task.id,
    time: task.endedMs,
});

/** How the latest tasks of a job ended, by their ids. */
export async function readJobEnds(servers: SiteServers, name: string): Promise<Map<string, TaskEnd>> {
    const tasks = await listTasks(servers, { kind: "job", name });
    return new Map(tasks.filter(({ hasEnded }) => hasEnded).map((task) => [task.id, toEnd(task)]));
}

/** Marathon forgets the failure of a pod when it starts again. @param version of the pod; earlier tasks do not count */
export async function findPodEnd(servers: SiteServers, name: string, version: string): Promise<TaskEnd | undefined> {
    const task = (await listTasks(servers, { kind: "pod", name })).findLast(
        ({ state, startedMs = 0 }) => state === "TASK_FAILED" && startedMs >= Date.parse(version),
    );
    return task && toEnd(task);
}

/** Measures the output of a task that has used too much disk. The containers of a pod share theirs. */
export async function addOutputSize(servers: SiteServers, work: Work, end: TaskEnd): Promise<TaskEnd> {
    if (diskUseMiB(end) === undefined) return end;
    const tasks = await listTasks(servers, work);
    const task = tasks.findLast(({ id, message }) => (end.taskId ? id === end.taskId : message === end.message));
    if (task?.agent === undefined) return end;
    const agent = servers.connectAgent(task.agent);
    const group = tasks.filter((one) => one.executorId === task.executorId && one.containerId === task.containerId);
    const sizes = await Promise.all(group.map((one) => agent.measureOutputMiB(one).catch(() => 0)));
    return { ...end, outputMiB: sizes.reduce((sum, size) => sum + size, 0) };
}

/** Adds the executors' reports to the answer about an app or pod whose health checks Mesos runs. */
export async function addCheckFailures(servers: SiteServers, answer: Answer, nowMs: number): Promise<Answer> {
    if (answer.state !== "wrong") return answer;
    const failures = await readCheckFailures(
        await listTasks(servers, answer),
        ({ agent }) => agent && servers.connectAgent(agent),
        nowMs - RECENT_MS,
    );
    if (failures.length === 0) return answer;
    const known = answer.reasons.find(({ code }) => code === "health" || code === "healthPending");
    const advice = "compare the health check with what the program answers";
    const reason: Reason = {
        code: "health",
        text: "A recent task has failed its health check.",
        ...known,
        evidence: [...failures, ...(known?.evidence ?? [])],
        fix:
            findCheckFix(failures) ??
            (known?.code === "healthPending" ? `unless the program is still starting, ${advice}` : advice),
    };
    const reasons = known ? answer.reasons.map((one) => (one === known ? reason : one)) : [...answer.reasons, reason];
    return { ...answer, reasons };
}
