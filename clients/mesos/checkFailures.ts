/** Why the health checks that Mesos runs have failed. No update of a task says that: executors write it to their standard error. */
import { type AgentClient, MAX_READ_BYTES } from "./agent";
import type { MesosTask } from "./tasks";

type OutputReader = Pick<AgentClient, "readOutput">;

const MAX_TASKS = 6;
/** A task shares the file with its executor, and may write much between two checks. */
const MAX_PARTS = 4;
const MAX_CHARS = 400;

/** The warnings of src/checks/health_checker.cpp and checker_process.cpp in Mesos. An agent's answer in one may have several lines. */
const WARNING =
    /W\d{4,8} [\d:.]+ +\d+ (?:health_checker|checker_process)\.cpp:\d+\] (Received '[^]{0,1000}?\) while .*|.*)/g;

/** @returns the last failure of a task's health check in an executor's log */
export function parseCheckFailure(log: string, taskId: string): string | undefined {
    const subject = `health check for task '${taskId}'`;
    return (
        Array.from(log.matchAll(WARNING), ([, text = ""]) => text)
            .findLast((text) => text.includes(subject) && !/times consecutively$|\) while removing /.test(text))
            ?.replace(subject, "health check")
            .replace(/failed: .*execvpe on path '(.+)': (2$|No such file.*)/, "failed: $1 is not installed")
            // Mesos decodes the exit status twice, and so takes it for the number of a signal.
            .replace(/Command (terminated with|stopped on) signal .*/, "its exit status is not 0")
            .replace(/\p{Cc}+/gu, " ")
            .slice(0, MAX_CHARS)
            .trim()
    );
}

async function readCheckFailure(agent: OutputReader, task: MesosTask): Promise<string | undefined> {
    const executor = { ...task, nestedContainerId: undefined };
    const parts: Buffer[] = [];
    for (const file of ["stderr", "stderr.1"] as const) {
        let end = (await agent.readOutput(executor, file, 0, 0))?.size ?? 0;
        for (; end > 0 && parts.length < MAX_PARTS; end -= MAX_READ_BYTES) {
            const start = Math.max(0, end - MAX_READ_BYTES);
            parts.unshift((await agent.readOutput(executor, file, start, end - start))?.data ?? Buffer.alloc(0));
            const failure = parseCheckFailure(Buffer.concat(parts).toString(), task.id);
            if (failure !== undefined) return failure;
        }
    }
    return undefined;
}

/**
 * The different failures of the newest tasks that are not healthy. Agents that do not answer are left out.
 *
 * @param tasks of one app or pod
 * @param sinceMs tasks that were ended for their health count from this time on, in milliseconds since 1970
 */
export async function readCheckFailures<Task extends MesosTask>(
    tasks: readonly Task[],
    connect: (task: Task) => OutputReader | undefined,
    sinceMs: number,
): Promise<string[]> {
    const isSuspect = ({ state, isHealthy, hasEndedUnhealthy, endedMs = 0 }: Task): boolean =>
        state === "TASK_RUNNING" ? isHealthy !== true : hasEndedUnhealthy && endedMs >= sinceMs;
    const suspects = tasks.filter(isSuspect).sort((a, b) => (b.startedMs ?? 0) - (a.startedMs ?? 0));
    const failures = await Promise.all(
        suspects.slice(0, MAX_TASKS).map(async (task) => {
            const agent = connect(task);
            return agent && readCheckFailure(agent, task).catch(() => undefined);
        }),
    );
    return [...new Set(failures.filter((failure) => failure !== undefined))];
}

/** @returns undefined unless the check itself cannot run */
export function findCheckFix(failures: readonly string[]): string | undefined {
    const text = failures.join("\n");
    if (/curl is not installed|No such file.*'curl'/.test(text))
        return "add curl to the `packages` of the agent's pool: Mesos runs it for HTTP checks";
    if (/container_exec|cgroup.* while launching/i.test(text))
        return "use an `http` or `tcp` check: this agent cannot run a check's command in a pod";
    return undefined;
}
