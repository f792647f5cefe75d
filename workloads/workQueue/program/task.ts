/** A worker as a Mesos task. */
import { createHash } from "node:crypto";
import { killPolicy, type TaskStatus } from "../../../clients/scheduler";
import { containerInfo } from "../../../programs/service/containers";
import type { TaskDescription } from "../../../programs/service/framework";
import type { Config } from "./settings";
import type { Size } from "./sizes";
import { DEBIAN, incompatibleReleases, type Software, type System } from "./versions";
import { HUNG_SEC, WATCHDOGS } from "./watchdogs";
import { chooseWorkerProgram } from "./workerProgram";

/** A worker removes its files when it is told to end. */
const GRACE_SEC = 10;
/** Lives of workers differ by up to this part. */
const LIFE_SPREAD = 0.2;
const PASSWORD = "WORK_QUEUE_PASSWORD";

/** POSIX regular expression for exactly this name: a worker takes the name of its manager as a pattern. */
export const exactPattern = (project: string): string => `^${project.replace(/[.[\]{}()*+?^$|\\]/g, "\\$&")}$`;

export function workerArguments(project: string, size: Size, config: Config, system?: System): string[] {
    const program = chooseWorkerProgram(config, project, system);
    const { catalogs, idleSec, passwordFile, passwordFileOnAgents } = config;
    const password = passwordFileOnAgents ?? (passwordFile === undefined ? undefined : ".work-queue-password");
    return [
        program.command,
        // The worker exits with its manager, or after `-t` seconds without a task.
        "--single-shot",
        ...["-t", String(idleSec)],
        ...["-C", catalogs.join(",")],
        ...["-M", exactPattern(project)],
        ...["--cores", String(size.cores)],
        ...["--memory", String(size.memMiB)],
        ...["--disk", String(size.diskMiB)],
        ...["--gpus", String(size.gpus)],
        ...(password === undefined ? [] : ["-P", password]),
        ...program.arguments,
    ];
}

/** Exit status of a worker that has never reached its manager. Its own status would be 0. */
const NO_MANAGER_STATUS = 75;
/** Exit status when the worker's release does not fit its manager. */
const INCOMPATIBLE_STATUS = 76;

/** Exit status when the worker hangs. */
const HUNG_STATUS = 77;

const exitedWith = ({ state, message = "" }: TaskStatus, ...statuses: number[]): boolean =>
    state === "TASK_FAILED" && statuses.includes(Number(/status (\d+)\b/.exec(message)?.[1]));

export const endedWithoutManager = (status: TaskStatus): boolean => exitedWith(status, NO_MANAGER_STATUS);

export const wasIncompatible = (status: TaskStatus): boolean => exitedWith(status, INCOMPATIBLE_STATUS);

export const wasHung = (status: TaskStatus): boolean => exitedWith(status, HUNG_STATUS);

/** The image or the program is missing, or the program has refused its arguments (1) or crashed (139). */
export const couldNotRun = (status: TaskStatus): boolean =>
    exitedWith(status, 1, 126, 127, 139) || status.reason === "REASON_CONTAINER_LAUNCH_FAILED";

/**
 * Runs the worker in the task's sandbox, which Mesos removes later. The password moves from the environment to a file in the sandbox.
 *
 * Only the agent knows the worker's version, so the script checks it: a rejected worker would exit with 0 and no message.
 *
 * Work Queue cannot stop a worker after its current task: `--wall-time` ends it together with its tasks. So when the worker's life is
 * over, the script waits until the worker starts a process that did not exist before. The manager then has the result of the previous
 * task, and gives the new one, which is at most a second old, to another worker.
 */
const SCRIPT = `cd "\${MESOS_SANDBOX:-.}" || exit 1
life=$1 workspace=$2 incompatible=$3 memory=$4 patience=$5; shift 5
if [ -n "\${${PASSWORD}+set}" ]; then
  (umask 077; printf %s "$${PASSWORD}" >.work-queue-password) || exit 1
  unset ${PASSWORD}
fi
if [ -n "$incompatible" ]; then
  version=$("$1" --version 2>/dev/null </dev/null)
  case $version in
    *" version 8.0.0 "*"Debian build"*) release=${DEBIAN} ;;
    *) release=\${version#* version }; release=\${release%% *}; release=\${release%.*} ;;
  esac
  case " $incompatible " in *" $release "*)
    echo "this worker does not fit its manager: $version" >&2
    exit ${INCOMPATIBLE_STATUS} ;;
  esac
fi
echo "the worker's log is worker.log"
stopping= worker=
trap 'stopping=yes; [ -z "$worker" ] || kill -TERM $worker' TERM INT
"$@" -s "$workspace" >worker.log 2>&1 &
worker=$!
[ -z "$stopping" ] || kill -TERM $worker
tasks() {
  for stat in /proc/[0-9]*/stat; do
    { read -r line <"$stat"; } 2>/dev/null || continue
    set -- \${line##*) }
    [ "$2" != $worker ] || echo "\${line%% *}"
  done
}
watch() {
  trap 'kill $nap; exit' TERM
  sleep "$life" & nap=$!
  wait $nap
  before=" $(echo $(tasks)) "
  while kill -0 $worker; do
    sleep 1 & nap=$!
    wait $nap
    for task in $(tasks); do
      case $before in *" $task "*) ;; *) : >.life-is-over; kill -TERM $worker; exit ;; esac
    done
  done
}
${WATCHDOGS}
trap 'kill -KILL $worker; echo "the worker hangs: it has had no contact with a manager for $patience s" >&2; exit ${HUNG_STATUS}' USR1
guard_memory $memory 2>/dev/null &
guard_connection $patience >/dev/null 2>&1 &
watch=
[ -z "$life" ] || { watch 2>/dev/null & watch=$!; }
wait $worker
status=$?
# The second wait returns 127 if the first one has already returned the worker's status.
[ -z "$stopping" ] || { wait $worker; again=$?; [ $again -eq 127 ] || status=$again; }
[ -z "$watch" ] || kill $watch 2>/dev/null
[ ! -e .life-is-over ] || { echo "lifeSec has passed, and the last task is done"; exit 0; }
[ $status -ne 0 ] || grep -q "^connected to manager" worker.log || {
  echo "the worker has never reached its manager" >&2
  exit ${NO_MANAGER_STATUS}
}
exit $status`;

/** Seconds after which a worker takes no further tasks: a little less than allowed, so that workers do not all exit at once. */
export function workerLifeSec(id: string, lifeSec: number): number {
    const random = createHash("sha256").update(id).digest().readUInt16BE() / 2 ** 16;
    return Math.max(1, Math.round(lifeSec * (1 - LIFE_SPREAD * random)));
}

interface Variable {
    readonly name: string;
    readonly value: string;
}

function environmentVariables({ environment, passwordFileOnAgents }: Config, password?: string): Variable[] {
    const variables = Object.entries(environment).map(([name, value]): Variable => ({ name, value }));
    // Not of the type SECRET: the agent puts those into the executor's arguments (`--task_environment` in containerizer.cpp).
    if (password !== undefined && passwordFileOnAgents === undefined)
        variables.push({ name: PASSWORD, value: password });
    return variables;
}

function containerOf(
    container: Config["container"],
    { volumes, passwordFileOnAgents: path }: Config,
): object | undefined {
    const passwordMount = path === undefined ? [] : [{ host_path: path, container_path: path, mode: "RO" as const }];
    return containerInfo(container, volumes, passwordMount);
}

/** @param password of the managers */
export function describeWorkerTask(
    id: string,
    project: string,
    size: Size,
    config: Config,
    password?: string,
    manager?: Software,
): TaskDescription {
    const system = manager?.system;
    // vine_worker deletes the folder that it is given; work_queue_worker creates its own in there.
    const workspace = system === "TaskVine" ? "workspace" : ".";
    const incompatible = manager === undefined ? "" : incompatibleReleases(manager).join(" ");
    const life = config.lifeSec === undefined ? "" : String(workerLifeSec(id, config.lifeSec));
    return {
        name: `worker ${size.name} for ${project}`,
        command: {
            shell: false,
            value: "/bin/sh",
            arguments: [
                "sh",
                "-c",
                SCRIPT,
                "work-queue-worker",
                life,
                workspace,
                incompatible,
                String(size.memMiB),
                String(config.idleSec + HUNG_SEC),
                ...workerArguments(project, size, config, system),
            ],
            user: config.user,
            environment: { variables: environmentVariables(config, password) },
        },
        kill_policy: killPolicy(GRACE_SEC),
        labels: {
            labels: [
                { key: "work-queue-project", value: project },
                { key: "work-queue-size", value: size.name },
            ],
        },
        container: containerOf(chooseWorkerProgram(config, project, system).container, config),
    };
}
