/**
 * Tasks whose scheduler is itself a task that cannot leave its agent, such as the builds of the build store.
 *
 * Mesos' drain ends all tasks at once, and is over only when their schedulers have acknowledged that. Until then the agent cannot be
 * reactivated, so a scheduler that the same drain has ended would never return.
 */
import type { Agent, HeldTask, MesosClient } from "../../clients/mesos/client";
import { isEndedState } from "../../clients/mesos/tasks";
import type { Ssh } from "../../clients/ssh/ssh";
import { endWaitIfCancelled } from "../../common/cancellation";
import type { Clock } from "../../common/clock";
import { HostError } from "../../common/errors";
import { askTwice, lookUp } from "../../common/lookup";
import { pollUntil } from "../../common/poll";
import { formatNames } from "../../common/wording";
import { runOnHost, toPython } from "../host/library";
import type { PreparedHost } from "./strategy";

/** Between SIGTERM and SIGKILL. */
const KILL_GRACE_SEC = 60;
/** For the call to the host, and for the acknowledgements. */
const MARGIN_SEC = 60;

/** The masters let only a task's scheduler kill it, so this is done on the host. */
export type TaskEnder = (host: PreparedHost, ids: readonly string[]) => Promise<unknown>;

export const createTaskEnder =
    (ssh: Ssh): TaskEnder =>
    ({ host, config }, ids) =>
        runOnHost(ssh, host, config.connection, {
            modules: ["host_tasks"],
            code: `print(json.dumps(end_tasks(${toPython(ids)}, ${KILL_GRACE_SEC})))`,
            step: "end tasks",
            timeoutSec: KILL_GRACE_SEC + MARGIN_SEC,
        });

/**
 * Ends the tasks of the schedulers on an agent while these still run.
 *
 * @throws {HostError} unless the agent can be drained afterwards
 */
export async function endOwnTasks(
    host: PreparedHost,
    { client, agent, endTasks }: { readonly client: MesosClient; readonly agent: Agent; readonly endTasks: TaskEnder },
    clock: Clock,
): Promise<void> {
    const list = async (): Promise<HeldTask[]> =>
        (await askTwice(() => client.listTasks(agent.id))).filter((task) => task.schedulerHost === agent.hostname);
    // The wait for running work has reported a list that cannot be read.
    const found = await lookUp(list());
    if (found.kind === "unknown" || found.value.length === 0) return;
    const endRunning = async (): Promise<HeldTask[]> => {
        endWaitIfCancelled(`${host.host} takes no new tasks`);
        const tasks = await list();
        const running = tasks.flatMap(({ id, state }) => (isEndedState(state) ? [] : id));
        if (running.length > 0) await endTasks(host, running);
        return tasks;
    };
    const options = { pauseMs: 2000, clock };
    const left = await pollUntil(KILL_GRACE_SEC + MARGIN_SEC, endRunning, ({ length }) => length === 0, options);
    const [first] = left;
    if (first !== undefined)
        throw new HostError(
            host.host,
            "drain",
            `${first.framework} has not acknowledged the end of ${formatNames(left.map(({ id }) => id))}, and its scheduler, which runs on this agent, could not restart during a drain`,
            "let the scheduler start again: undo the change, if any, and run up --refresh; then repeat this command",
        );
}

/** Whether a drain only lacks the acknowledgements of schedulers that cannot run, because their own agents take no tasks. */
export const awaitsStoppedSchedulers = (tasks: readonly HeldTask[], agents: readonly Agent[]): boolean =>
    tasks.length > 0 &&
    tasks.every(
        ({ state, schedulerHost }) =>
            isEndedState(state) &&
            agents.some(({ hostname, drain }) => hostname === schedulerHost && drain !== undefined),
    );
