/** The command line with which root enters a task's container on its host. */
import type { MesosTask } from "../../clients/mesos/tasks";
import { pythonCommand } from "../../clients/ssh/python";
import { quoteForShell } from "../../common/formats/shell";
import program from "../../programs/exec/mesos_exec.py";
import { dockerAccess } from "../../site/plan/dockerAccess";
import type { PoolConfig } from "../../site/schema";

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
