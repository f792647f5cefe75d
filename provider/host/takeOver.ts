/** Replaces a server that somebody else has started with the planned one, if that keeps its data and its tasks. */
import { HostError } from "../../common/errors";
import { findConflicts, isSameServer, plannedPort } from "../../site/takeover/conflicts";
import { dataDirOf, canTakeOver, logDirOf, type RunningServer } from "../../site/takeover/runningServer";
import type { HostConfigInputs } from "./config";
import type { Observation } from "./inspect";

/** What `take_over` in host_units.py takes. */
export interface TakeOver extends Pick<RunningServer, "pid" | "started" | "unit"> {
    /** The new owner of each directory and its content. */
    readonly owners: Readonly<Record<string, string>>;
}

export function findPredecessor(
    { service, files }: HostConfigInputs,
    { servers }: Observation,
): RunningServer | undefined {
    return canTakeOver(service) ? servers?.find((server) => isSameServer(server, service, files)) : undefined;
}

/** @throws {HostError} when something runs on the host that the service cannot replace */
export function refuseCollisions(config: HostConfigInputs, seen: Observation): void {
    const { host, service, files } = config;
    if (!canTakeOver(service)) return;
    const server = findPredecessor(config, seen);
    if (server === undefined) {
        const port = plannedPort(service);
        if (seen.ports?.includes(port) !== true) return;
        const fix = `stop that program (ss -ltnp sport = :${port} names it), or declare another port`;
        throw new HostError(host, "preflight", `another program listens on port ${port}`, fix);
    }
    const conflicts = findConflicts(server, service, files);
    if (conflicts.length > 0)
        throw new HostError(
            host,
            "preflight",
            `${server.unit ?? `process ${server.pid}`} already runs, and cannot be taken over as declared:\n    ${conflicts.join("\n    ")}`,
            "declare it with its current settings, and change it after the takeover; pulumi-mesos init NAME --from-hosts writes such a stack file",
        );
}

export function planTakeOver(config: HostConfigInputs, seen: Observation): TakeOver | undefined {
    const server = findPredecessor(config, seen);
    if (server === undefined) return undefined;
    const { pid, started, unit, kind } = server;
    const owned = kind === "zookeeper" ? [dataDirOf(server), logDirOf(server.flags)] : [];
    return { pid, started, unit, owners: Object.fromEntries(owned.map((path) => [path, "zookeeper"])) };
}
