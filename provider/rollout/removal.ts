/** Removes the services of one batch from their hosts. */
import { firstLine, HostError, UserError } from "../../common/errors";
import type { HostJob } from "../host/change";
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

/** A host that is out of reach can only be left as it is, and only if that was confirmed. @returns undefined when it must stay */
async function inspectDeparture({ ssh }: Tools, request: PendingRequest): Promise<Departure | undefined> {
    const { config, confirmed, comesBack, info, reject } = request;
    try {
        return createDeparture(request, await inspectHost(ssh, config, "preflight"));
    } catch (error) {
        const problem = error as Error;
        // A failed `up` may have replaced the machine already.
        const isGone = problem instanceof HostError && problem.hasOtherHostKey && config.machine !== undefined;
        if (isGone) info("its machine is gone, and another one answers there: there is nothing to remove");
        if (isGone || confirmed || comesBack === true) return createDeparture(request, {}, problem);
        const fix = `to forget the host without cleaning it up, run with PULUMI_MESOS_CONFIRM=${config.cluster}`;
        reject(new UserError(`${problem.message}\n  ${fix}`));
        return undefined;
    }
}

/** Answers every request of the batch. */
export async function removeBatch(batch: readonly PendingRequest[], strategy: Strategy, tools: Tools): Promise<void> {
    const inspections = await Promise.all(batch.map((request) => inspectDeparture(tools, request)));
    const departures = inspections.filter((departure) => departure !== undefined);
    if (departures.length === 0) return;
    const hosts = departures.map(({ host }) => host);
    const confirmed = departures.every(({ request }) => request.confirmed);
    const refusals = (await strategy.prepareRemoval?.(hosts, confirmed)) ?? new Map<string, Error>();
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
