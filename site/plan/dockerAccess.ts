/** The plugin uses this too, so it imports no templates. */
import type { PoolConfig } from "../schema";
import { agentPaths } from "./paths";

/** Docker's client and socket, from an agent's flags. */
export function dockerAccess(flags: PoolConfig["flags"]): { readonly program: string; readonly socket: string } {
    const { docker = "docker", docker_socket: socket = "/var/run/docker.sock" } = flags;
    // Flags that were copied from a running agent name the wrapper, which must not call itself.
    return { program: docker === agentPaths.dockerClient ? "docker" : String(docker), socket: String(socket) };
}
