/**
 * How a notice reaches a worker. Mesos' default command executor ignores messages, a second KILL, and the grace period that comes with a
 * KILL or a drain (src/executor/v0_v1executor.cpp). So both grace periods are set when the task starts, and each notice has a call of
 * its own: KILL asks it to finish, and SHUTDOWN of its executor evicts it. That works with the executors for HTTP and for Docker too.
 */
import { killPolicy, type Scheduler } from "../../clients/scheduler";
import type { Notice } from "./yielding";

const FINISH_SEC = 30 * 86_400;
/** Mesos' own default. The executor keeps up to two seconds of it for reporting the task's end. */
const EVICT_SEC = 5;

/** What the task of a worker needs to understand notices. */
export const NOTICE_SETTINGS = {
    killPolicy: killPolicy(FINISH_SEC),
    /** The agent derives this from the kill policy, but the task's variables come first (src/slave/containerizer/mesos/containerizer.cpp). */
    variable: { name: "MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD", value: `${EVICT_SEC}secs` },
} as const;

export type NoticeSender = Pick<Scheduler, "killTask" | "shutdownExecutor">;

/** The state TASK_KILLING tells the next leader which workers are leaving. The executor of a command has the id of its task. */
export const sendNotice = (scheduler: NoticeSender, { kind, occupant: { id, agentId } }: Notice): Promise<void> =>
    kind === "finish" ? scheduler.killTask(id, agentId) : scheduler.shutdownExecutor(id, agentId);
