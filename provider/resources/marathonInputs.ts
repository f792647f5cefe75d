/** The inputs of an app or pod. */
import type { App } from "../../definitions/marathon";
import { asObject } from "../../common/json";
import type { Properties } from "../wire";
import { type BalancerInputs, parseBalancers } from "./marathonRoutes";
import { parseServer, type ServerInputs } from "./marathonServer";
import { type MastersInputs, mastersOf } from "./mesosOperator";

/** How long a deployment may take by default, seconds. */
const DEFAULT_TIMEOUT_SEC = 600;

export interface Inputs {
    readonly server: ServerInputs | undefined;
    readonly definition: App;
    /** The masters whose agents it must fit on; undefined where the stack declares its agents. */
    readonly agents: MastersInputs | undefined;
    readonly timeoutSec: number;
    readonly onFailure: "keep" | "rollBack";
    readonly crashLoopSec: number | undefined;
    readonly balancers: BalancerInputs | undefined;
}

export function parseInputs(properties: Properties): Inputs {
    const { server, definition, agents, timeoutSec, onFailure, crashLoopSec, balancers } = properties;
    return {
        balancers: parseBalancers(balancers),
        server: parseServer(server),
        definition: asObject(definition) as App,
        agents: mastersOf(asObject(agents)),
        timeoutSec: typeof timeoutSec === "number" ? timeoutSec : DEFAULT_TIMEOUT_SEC,
        onFailure: onFailure === "rollBack" ? "rollBack" : "keep",
        crashLoopSec:
            onFailure === "rollBack" && typeof crashLoopSec === "number" && crashLoopSec > 0 ? crashLoopSec : undefined,
    };
}
