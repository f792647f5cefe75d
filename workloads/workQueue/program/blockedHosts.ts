/** Hosts to which a manager sends no tasks. It knows them by the names that their workers report, or by their addresses. */
import { isIP } from "node:net";
import type { Queue } from "./records";

interface Backlog {
    readonly queue: Queue;
}

/** `node1` is `node1.example.org`, but `node1.example.com` is not. */
export function isSameHost(a: string, b: string): boolean {
    if (a === b) return true;
    return isIP(a) === 0 && isIP(b) === 0 && (a === b.split(".")[0] || b === a.split(".")[0]);
}

/**
 * @param backlogs of one project. A worker may serve any of its managers, so all must have blocked the host
 * @param address of the agent, if it is known
 */
export function isBlocked(backlogs: readonly Backlog[], hostname: string, address?: string): boolean {
    const matches = (host: string): boolean => host === address || isSameHost(host, hostname.toLowerCase());
    return backlogs.length > 0 && backlogs.every(({ queue }) => queue.blockedHosts?.some(matches) === true);
}

/** Whether a project may now use a host that it could not use before. */
export function isBlockLifted(before: readonly Backlog[], after: readonly Backlog[]): boolean {
    const toSets = (backlogs: readonly Backlog[]) => backlogs.map(({ queue }) => new Set(queue.blockedHosts));
    const [old, current] = [toSets(before), toSets(after)];
    return [...(old[0] ?? [])].some(
        (host) => old.every((hosts) => hosts.has(host)) && current.some((hosts) => !hosts.has(host)),
    );
}
