/** Finds out whether a service only seems to be down, because this machine cannot reach its port. */
import { testReach } from "../../clients/ssh/reach";
import { servicePort } from "../../site/serviceKinds";
import type { HostConfigInputs } from "../host/config";

/** @returns undefined unless the fault is on the way to the service */
export async function findReachFault({ connection, service }: HostConfigInputs): Promise<string | undefined> {
    // The masters report on agents.
    const port = service.kind === "mesosAgent" ? undefined : servicePort(service);
    const reach = port === undefined ? undefined : await testReach(connection, port);
    return reach?.kind === "blocked" ? `port ${port} cannot be reached: ${reach.reason}` : undefined;
}

export const REACH_FIX =
    "open the port to this machine, or name a bastion that reaches it: ssh.proxyJump or ssh.bastion";
