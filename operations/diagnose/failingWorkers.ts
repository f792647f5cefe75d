/** Shows what the last of a project's failing workers has written. */
import { shortenTaskId } from "../../clients/mesos/taskOwner";
import { describeFailures, type FailingWorkers } from "../../programs/service/failingWorkers";
import { TaskLogs } from "../observe/logs/taskLogs";
import type { SiteServers } from "../observe/servers";
import { TaskReader } from "../observe/tasks/siteTasks";
import type { Answer, Reason } from "./answer";

const READ_LINES = 50;
const SHOWN_LINES = 5;
/** Executors and containerizers write into the same file, mostly in glog's format. */
const MESOS_LINE = /^([IW]\d{4,8} \d\d:\d\d:\d\d\.\d+ |Marked '\/' as rslave|Overwriting environment variable )/;

async function readLastLines(servers: SiteServers, { taskId, agentId }: FailingWorkers): Promise<string[]> {
    const { tasks } = await new TaskReader(servers).readTasksOfAgents([agentId]);
    const lines: string[] = [];
    const logs = new TaskLogs(servers, {
        streams: ["stderr"],
        onLine: (_task, _stream, line) => lines.push(line),
        onFailure: () => undefined,
    });
    for (const task of tasks.filter(({ id }) => id === taskId)) logs.track(task, READ_LINES);
    await logs.readNew();
    return lines.filter((line) => line.trim() !== "" && !MESOS_LINE.test(line)).slice(-SHOWN_LINES);
}

async function explainFailures(servers: SiteServers, failures: FailingWorkers): Promise<Reason> {
    return {
        code: "failure",
        text: `${describeFailures(failures)}.`,
        evidence: await readLastLines(servers, failures).catch(() => []),
        fix: `correct the worker's program, image or agent; \`pulumi-mesos logs ${shortenTaskId(failures.taskId)} --stderr\` shows all its output`,
    };
}

/** Puts the failures first. They replace the framework's own report of them, and the advice to wait for offers. */
export async function addFailingWorkers(
    servers: SiteServers,
    answer: Answer,
    failing: readonly FailingWorkers[],
): Promise<Answer> {
    if (failing.length === 0) return answer;
    const reasons = await Promise.all(failing.map((failures) => explainFailures(servers, failures)));
    const others = answer.reasons.filter(
        ({ code, text }) => code !== "offers" && !failing.some((failures) => text.includes(describeFailures(failures))),
    );
    return { ...answer, state: "wrong", reasons: [...reasons, ...others] };
}
