/** `pulumi-mesos exec`: a shell or a command in a task's container. */
import { isatty } from "node:tty";
import type { MesosTask } from "../../clients/mesos/tasks";
import { WITHOUT_TERMINAL } from "../../clients/ssh/arguments";
import { formatForLogin, markCommand } from "../../clients/ssh/command";
import { pythonCommand } from "../../clients/ssh/python";
import { asRoot, loginArguments } from "../../clients/ssh/ssh";
import { UsageError, UserError } from "../../common/errors";
import { quoteForShell } from "../../common/formats/shell";
import { connectServers, findHost, openSite } from "../../operations/observe/connect";
import { describeTask } from "../../operations/observe/logs/taskLogs";
import { type Selection, selectTasks } from "../../operations/observe/tasks/selectTasks";
import { type SiteTask, TaskReader } from "../../operations/observe/tasks/siteTasks";
import program from "../../programs/exec/mesos_exec.py";
import { dockerAccess } from "../../site/plan/dockerAccess";
import type { PoolConfig } from "../../site/schema";
import { runSession } from "../sshSession";
import type { ExecOptions } from "./verb";

const containerNameOf = ({ owner, shortId }: SiteTask): string | undefined =>
    owner.kind === "pod" ? shortId.split(".")[1] : undefined;

/** Instances are alike, so any will do. The containers of a pod are not. */
export function chooseTask({ subject, tasks }: Pick<Selection, "subject" | "tasks">, container?: string): SiteTask {
    const title = `the ${subject.kind} ${subject.name}`;
    const running = tasks.filter(({ state }) => state === "TASK_RUNNING" || state === "TASK_KILLING");
    if (running.length === 0)
        throw new UserError(
            `${title} does not run\n  fix: \`pulumi-mesos ${subject.kind === "task" ? "tasks" : "why"} ${subject.name}\` shows its state`,
        );
    const names = [...new Set(running.flatMap((task) => containerNameOf(task) ?? []))].sort();
    if (container === undefined && names.length > 1)
        throw new UsageError(`${title} runs the containers ${names.join(", ")}: choose one with --container`);
    const wanted = running.filter((task) => container === undefined || containerNameOf(task) === container);
    const task = wanted.find(({ state }) => state === "TASK_RUNNING") ?? wanted[0];
    if (task !== undefined) return task;
    const reason = names.length === 0 ? "is not a pod" : `runs only ${names.join(", ")}`;
    throw new UsageError(`--container is "${container ?? ""}", but ${title} ${reason}`);
}

/** Through Python, so that sudo needs to allow nothing else. */
const RUN_PROGRAM = "import os, sys; os.execvp(sys.argv[1], sys.argv[1:])";

/** The names are those of docker.hpp and mesos/paths.hpp in src/slave/containerizer of Mesos. */
export function formatHostCommand(
    { containerId = "", nestedContainerId, isDocker }: MesosTask,
    { runtimeDir, flags }: Pick<PoolConfig, "runtimeDir" | "flags">,
    command: readonly string[],
    hasTerminal: boolean,
): string {
    const { program: docker, socket } = dockerAccess(flags);
    const options = hasTerminal ? ["-it", "-e", "TERM"] : ["-i"];
    const nested = nestedContainerId === undefined ? "" : `/containers/${nestedContainerId}`;
    const words = isDocker
        ? [RUN_PROGRAM, docker, "-H", `unix://${socket}`, "exec", ...options, `mesos-${containerId}`]
        : [program, `${runtimeDir}/containers/${containerId}${nested}/pid`];
    return [pythonCommand, "-ISc", ...[...words, ...command].map((word) => quoteForShell(word))].join(" ");
}

/** @returns the exit status */
export async function execInTask(name: string, command: readonly string[], options: ExecOptions): Promise<number> {
    const { kind, container, tty, json = false, ...where } = options;
    if (tty && json) throw new UsageError("--tty excludes --json");
    if (command[0] === "") throw new UsageError("the command is empty");
    const site = await openSite(where);
    const reader = new TaskReader(await connectServers(site));
    const selection = await selectTasks(reader, name, kind ? [kind] : ["app", "pod", "job", "task"]);
    for (const warning of selection.warnings) process.stderr.write(`warning: ${warning}\n`);
    const task = chooseTask(selection, container);
    const planned = site.plan.pools.find(({ agents }) => agents.some(({ host }) => host === task.host));
    const pool = planned && site.site.pools[planned.name];
    if (pool === undefined)
        throw new UserError(
            `${describeTask(task)} is in no pool of this site, so there is no login for its host\n  fix: use the stack that declares the host`,
        );
    if (task.containerId === undefined)
        throw new UserError(`Mesos has not reported the container of ${describeTask(task)}\n  fix: try again`);
    const target = findHost(site, task.host);
    if (selection.subject.kind !== "task" && !json)
        process.stderr.write(`entering ${task.owner.name}: ${describeTask(task)}\n`);
    const hasTerminal = tty ?? (!json && isatty(0) && isatty(1));
    const line = formatHostCommand(task, pool, command.length === 0 ? ["sh"] : command, hasTerminal);
    const login = await loginArguments(target.host, target.connection, "login");
    const args = [hasTerminal ? "-tt" : "-T", "-o", "LogLevel=ERROR", ...WITHOUT_TERMINAL, ...login];
    // A shell that waited for the command would be ended by its Ctrl-C.
    const remote = `exec ${asRoot(target.connection, line)}`;
    const outcome = await runSession(target, [...args, hasTerminal ? formatForLogin(remote) : markCommand(remote)], {
        collectsOutput: json,
        isMarked: !hasTerminal,
    });
    if (json)
        process.stdout.write(
            `${JSON.stringify({ version: 1, task: task.id, host: task.host, ...outcome }, undefined, 2)}\n`,
        );
    return outcome.exitStatus;
}
