/** Removes the services of one batch from their hosts. */
import { adviseForgetting } from "../../common/consent";
import { firstLine, HostError, HostUnreachableError, UserError } from "../../common/errors";
import { askTwice } from "../../common/lookup";
import { allowsRemoval } from "../gate/consent";
import type { HostJob } from "../host/change";
import type { HostConfigInputs } from "../host/config";
import { inspectHost, type Observation } from "../host/inspect";
import { type PendingRequest, runJobs, type Tools } from "./batch";
import type { PreparedHost, Strategy } from "./strategy";

interface Departure {
    readonly request: PendingRequest;
    readonly host: PreparedHost;
    /** Why the host cannot be reached. */
    readonly problem?: Error;
}

/** Nothing reads what was seen on a host that is out of reach. */
const createDeparture = (request: PendingRequest, seen: Partial<Observation>, problem?: Error): Departure => {
    const { config, comesBack = false, info, warn } = request;
    const host = {
        host: config.host,
        config,
        before: config,
        seen: seen as Observation,
        drift: [],
        role: "absent" as const,
        isNew: false,
        restarts: true,
        comesBack,
        isUnreachable: problem !== undefined,
        info,
        warn,
    };
    return { request, host, problem };
};

/** Tells a host that is down from a site that this machine cannot reach. */
async function isAnyReachable({ ssh }: Tools, configs: readonly HostConfigInputs[]): Promise<boolean> {
    const options = { step: "preflight", stdin: "", timeoutSec: 30 };
    for (const { host, connection } of configs.filter(({ offline }) => offline !== true)) {
        const answer = await ssh.runCommand(host, connection, "true", options).catch(() => undefined);
        if (answer !== undefined) return true;
    }
    return false;
}

/** The removal of one batch. */
interface Removal {
    readonly strategy: Strategy;
    readonly tools: Tools;
    /** The tier's servers that the program still declares. */
    readonly successors: readonly HostConfigInputs[];
}

/**
 * A host that is out of reach can only be left as it is. That needs no confirmation if it is declared offline, or if other servers
 * carry on and it cannot rejoin them.
 *
 * @returns undefined when it must stay
 */
async function inspectDeparture(removal: Removal, request: PendingRequest): Promise<Departure | undefined> {
    const { strategy, tools, successors } = removal;
    const { config, comesBack, info, warn, reject } = request;
    const inspect = (): Promise<Observation> => inspectHost(tools.ssh, config, "preflight");
    // One lost connection must not leave a service running that the state forgets.
    const seen = await askTwice(inspect).catch((error: unknown) => error as Error);
    const [successor] = comesBack === true ? [] : successors;
    // Also for a host that has come back meanwhile: the password is renewed already.
    const isLockedOut = successor === undefined || ((await strategy.lockOut?.(successor)) ?? true);
    if (!(seen instanceof Error)) return createDeparture(request, seen);
    // A failed `up` may have replaced the machine already.
    const isGone = seen instanceof HostError && seen.hasOtherHostKey && config.machine !== undefined;
    if (isGone) info("its machine is gone, and a different machine answers at its address: there is nothing to remove");
    // A virtual machine is deleted after its services.
    const isHarmless = isLockedOut || config.machine !== undefined;
    const isReplaced = isHarmless && seen instanceof HostUnreachableError && (await isAnyReachable(tools, successors));
    const risk = "it still has the password for ZooKeeper, so its service must never start again";
    if (
        isGone ||
        isReplaced ||
        allowsRemoval(config, "forget", config.host) ||
        comesBack === true ||
        (config.offline === true && isHarmless)
    ) {
        if (!isHarmless) warn(risk);
        return createDeparture(request, {}, seen);
    }
    const fix = adviseForgetting(config.cluster, config.host);
    reject(new UserError(`${seen.message}\n  ${fix}${isHarmless ? "" : `; ${risk}`}`));
    return undefined;
}

/** Answers every request of the batch. */
export async function removeBatch(batch: readonly PendingRequest[], removal: Removal): Promise<void> {
    const { strategy, tools, successors } = removal;
    const inspections = await Promise.all(batch.map((request) => inspectDeparture(removal, request)));
    const departures = inspections.filter((departure) => departure !== undefined);
    if (departures.length === 0) return;
    const hosts = departures.map(({ host }) => host);
    // Not at the end of the whole service.
    for (const host of hosts)
        if (!host.isUnreachable && (host.comesBack === true || successors.length > 0)) await tools.updates?.admit(host);
    const refusals = (await strategy.prepareRemoval?.(hosts, successors)) ?? new Map<string, Error>();
    const leaving = hosts.filter(({ host }) => !refusals.has(host));
    const jobs = new Map<PreparedHost, HostJob>();
    for (const { host, problem } of departures)
        if (problem === undefined && leaving.includes(host))
            jobs.set(host, {
                config: host.config,
                seen: host.seen,
                remove: true,
                forget: strategy.obsoletePaths?.(host, leaving) ?? [],
            });
    const errors = await runJobs(tools, jobs);
    await Promise.all(
        departures.map(async ({ request, host, problem }) => {
            if (problem !== undefined) host.warn(`out of reach, left as it is: ${firstLine(problem)}`);
            const error = refusals.get(host.host) ?? errors.get(host);
            if (error !== undefined) {
                request.reject(error);
                return;
            }
            try {
                await strategy.finishRemoval?.(host);
                request.resolve(undefined);
            } catch (failure) {
                request.reject(failure);
            }
        }),
    );
}
