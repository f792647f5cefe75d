/** Requests that the engine sends for one tier at the same time, and the work on their hosts. */
import type { Ssh } from "../../clients/ssh/ssh";
import type { HostError } from "../../common/errors";
import type { UpdateGate } from "../gate/unfinishedUpdates";
import type { HostChanger, HostJob } from "../host/change";
import type { HostConfigInputs } from "../host/config";
import type { Observation } from "../host/inspect";
import type { InstallationSimulator } from "../host/simulation";
import type { PreparedHost } from "./strategy";

export interface Request {
    readonly kind: "converge" | "remove";
    readonly config: HostConfigInputs;
    readonly before?: HostConfigInputs;
    /** The service is removed because its machine is replaced, and will be created again. @default false */
    readonly comesBack?: boolean;
    readonly info: (line: string) => void;
    readonly warn: (line: string) => void;
}

export interface PendingRequest extends Request {
    readonly resolve: (seen: Observation | undefined) => void;
    readonly reject: (error: unknown) => void;
}

export interface Tools {
    readonly ssh: Ssh;
    /** @default - Marathon is not asked */
    readonly updates?: UpdateGate;
    readonly changer: HostChanger;
    /** @default - installations are not simulated */
    readonly simulator?: InstallationSimulator;
    /** Why this machine cannot reach a service's port, if that is so. @default - not tested */
    readonly findReachFault?: (config: HostConfigInputs) => Promise<string | undefined>;
}

/** Runs all jobs at the same time, and logs each change. @returns the errors of the hosts that failed */
export async function runJobs(
    { changer }: Tools,
    jobs: ReadonlyMap<PreparedHost, HostJob>,
): Promise<ReadonlyMap<PreparedHost, HostError>> {
    if (jobs.size === 0) return new Map();
    const hosts = [...jobs.keys()];
    const results = await changer.runJobs([...jobs.values()], (name, changes) =>
        hosts.find(({ host }) => host === name)?.info(changes.join(", ")),
    );
    return new Map(
        hosts.flatMap((host, index) => {
            const result = results[index];
            return result !== undefined && "error" in result ? [[host, result.error] as const] : [];
        }),
    );
}
