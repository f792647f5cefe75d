/** How resources reach a Marathon server, and what the stack declares about it. */
import type { LimitFunction } from "p-limit";
import type { Endpoint } from "../../clients/http/group";
import type { AskBalancers } from "../../clients/marathon/serving";
import type { MarathonClient } from "../../clients/marathon/client";
import type { DeploymentWatch } from "../../clients/marathon/deploymentWatch";
import type { Agent, OperatorApi } from "../../clients/mesos/client";
import { isObject, type Json, UNKNOWN } from "../../common/json";
import type { MastersInputs } from "./mesosOperator";

/** The facts matter only while the server does not answer. */
export interface ServerInputs extends Endpoint {
    readonly role?: string;
    readonly features?: readonly string[];
    readonly defaultNetworkName?: string;
    /** Top-level groups that enforce their role, or will when this stack has created them. */
    readonly enforcedGroups?: readonly string[];
}

export interface MarathonConnection {
    readonly client: MarathonClient;
    readonly watch: DeploymentWatch;
    /** Limits how many of our deployments run at a time. */
    readonly limitDeployments: LimitFunction;
}

export interface MarathonDependencies {
    connectMasters(masters: MastersInputs): OperatorApi;
    /** The same connection for the same server. Without inputs, the server of the plugin's configuration. */
    connectMarathon(server: ServerInputs | undefined): MarathonConnection;
    readonly askBalancers: AskBalancers;
    /** Agents that accept tasks now, read once for all resources; undefined when no master answers. */
    readLiveAgents(masters: MastersInputs): Promise<readonly Agent[] | undefined>;
}

/**
 * A server that a preview does not know is one that does not answer, and never that of the plugin's configuration. Nor is a server
 * contacted whose password is yet to be generated: it does not exist, or would refuse the request.
 */
export function parseServer(server: Json | undefined): ServerInputs | undefined {
    if (server === UNKNOWN) return { urls: [UNKNOWN] };
    if (!isObject(server)) return undefined;
    const known = Object.fromEntries(Object.entries(server).filter(([, value]) => value !== UNKNOWN));
    return server["password"] === UNKNOWN ? { ...known, urls: [UNKNOWN] } : { urls: [UNKNOWN], ...known };
}

/** Properties that say how a server is reached and how long to wait, and change nothing on it. */
export const SERVER_PROPERTIES = ["server", "timeoutSec", "onFailure", "crashLoopSec", "agents"];
