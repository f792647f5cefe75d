/** Docker's daemon on an agent's host. */
import type { Ssh } from "../../clients/ssh/ssh";
import { type Files, readFlags } from "../../site/change/plannedFlags";
import { dockerAccess } from "../../site/plan/dockerAccess";
import { agentPaths } from "../../site/plan/paths";
import type { HostSpec } from "../../site/plan/types";
import { runOnHost, toPython } from "./library";

export type DockerAccess = ReturnType<typeof dockerAccess>;

type Agent = Pick<HostSpec, "host" | "connection" | "preflight"> & { readonly files: Files };

/** Docker's own client, not the agent's wrapper of it. @returns undefined if the service does not need Docker */
export function readDockerAccess({ files, preflight }: Agent): DockerAccess | undefined {
    if (preflight.docker === undefined) return undefined;
    return { program: preflight.docker, socket: dockerAccess(readFlags(files, agentPaths.env)).socket };
}

/**
 * @returns why the daemon does not answer, or undefined if it does
 * @throws {HostError} when the host is out of reach
 */
export async function findDockerFault(ssh: Ssh, agent: Agent): Promise<string | undefined> {
    const code = `docker = ${toPython(readDockerAccess(agent) ?? null)}
print(json.dumps(find_docker_fault(docker) if shutil.which(docker["program"]) else "its client is not installed"))`;
    const program = { code, step: "ask Docker", timeoutSec: 30, isBrief: true };
    const fault = await runOnHost(ssh, agent.host, agent.connection, program);
    return typeof fault === "string" ? fault : undefined;
}
