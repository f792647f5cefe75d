/** Ports that the stack file may leave open. Each is chosen once and recorded, so that a new neighbor never moves it. */
import { createHash } from "node:crypto";
import type { RecordedResource } from "../../clients/pulumiState";
import { groupBy } from "../../common/groupBy";
import { includesNumber, type NumberRange, parseRange } from "../../common/ranges";
import { hostUses, poolOf } from "../checks/hostUses";
import { formatPath } from "../fieldPath";
import { type HostPort, type HostUse, valueOf } from "../ports";
import type { SiteConfig } from "../schema";
import { listNeeds, workloads } from "../workloads/workload";
import type { Choices } from "./choices";

/** Below Marathon's service ports. The next ones lie between those and the ports of Mesos' tasks. */
const FIRST_CHOICE = [9700, 9999] as const;
const SECOND_CHOICE = [21_000, 21_999] as const;

const RECORD = /^port of (.+) on (\S+)=(\d+)$/;
const toRecord = ({ path, host, port }: HostPort): string => `port of ${path} on ${host}=${port}`;

function readRecord(choices: Choices): HostPort[] {
    return choices.toRecord().flatMap((name) => {
        const [, path, host = "", port] = RECORD.exec(name) ?? [];
        return path === undefined ? [] : { path, host, port: Number(port) };
    });
}

/** With the port that each prefers. */
const listOpenPorts = (site: SiteConfig): HostPort[] =>
    listNeeds(site, "placements").flatMap(({ section, hosts, ports }) =>
        ports.flatMap(({ field, preferred: port }) =>
            port === undefined || !("name" in hosts)
                ? []
                : { path: formatPath([...section, field]), host: hosts.name, port },
        ),
    );

/** Those that a service binds, or offers to tasks. */
function listUsedPorts(site: SiteConfig, use: HostUse): NumberRange[] {
    const pool = site.pools[poolOf(use) ?? ""];
    const offered = [pool, ...Object.values(pool?.overrides ?? {})].flatMap((one) => one?.resources?.ports ?? []);
    return [...use.ports.flatMap((port) => valueOf(port) ?? []), ...offered].map((value) =>
        typeof value === "number" ? [value, value] : parseRange(value),
    );
}

/** The search starts at a place that follows from the name, so a site without its state mostly gets the same ports. */
function findCandidate(path: string, isFree: (port: number) => boolean): number | undefined {
    const start = createHash("sha256").update(path).digest().readUInt32BE();
    for (const [first, last] of [FIRST_CHOICE, SECOND_CHOICE]) {
        const count = last - first + 1;
        for (let step = 0; step < count; step++) {
            const port = first + ((start + step) % count);
            if (isFree(port)) return port;
        }
    }
    return undefined;
}

/**
 * @param choices its ports are replaced by the chosen ones
 * @returns with `chosenPorts`, if it leaves any port open
 */
export function choosePorts(site: SiteConfig, choices: Choices, resources: readonly RecordedResource[]): SiteConfig {
    const recorded = readRecord(choices);
    for (const port of recorded) choices.set(toRecord(port), false);
    const declared = { ...site, chosenPorts: undefined };
    const open = listOpenPorts(declared);
    if (open.length === 0) return site;
    const deployed = workloads.list().flatMap(({ listDeployedPorts }) => listDeployedPorts?.(resources) ?? []);
    const chosen: HostPort[] = open.flatMap(({ path, host, port: preferred }) => {
        const isOwn = (one: HostPort): boolean => one.path === path && one.host === host;
        // Up to version 1.3, the preferred port was the default, and nothing recorded it.
        return recorded.find(isOwn) ?? deployed.find((one) => isOwn(one) && one.port === preferred) ?? [];
    });
    const assigned = new Set(chosen.map(({ path }) => path));
    const unassigned = open.filter(({ path }) => !assigned.has(path));
    const uses = unassigned.length === 0 ? [] : hostUses(declared);
    for (const [host, ports] of groupBy(unassigned, (port) => port.host)) {
        const used = uses.filter((use) => use.host === host).flatMap((use) => listUsedPorts(site, use));
        // A service that is being removed stops only after the new ones have started.
        const holders = new Map<number, string[]>();
        const hold = ({ path, port }: HostPort): void => void holders.set(port, [...(holders.get(port) ?? []), path]);
        [...chosen, ...deployed].filter((one) => one.host === host).forEach(hold);
        for (const { path, port: preferred } of ports) {
            const isFree = (port: number): boolean =>
                (holders.get(port) ?? []).every((holder) => holder === path) && !includesNumber(used, port);
            const earlier = recorded.filter((one) => one.path === path).map(({ port }) => port);
            const port = [...earlier, preferred].find(isFree) ?? findCandidate(path, isFree) ?? preferred;
            chosen.push({ path, host, port });
            hold({ path, host, port });
        }
    }
    for (const port of chosen) choices.set(toRecord(port), true);
    return { ...site, chosenPorts: Object.fromEntries(chosen.map(({ path, port }) => [path, port])) };
}

/** The site with all that the planner chooses for it. */
export function choose(site: SiteConfig, choices: Choices, resources: readonly RecordedResource[] = []): SiteConfig {
    const chosen = workloads.list().reduce((one, workload) => workload.choose?.(one, choices, resources) ?? one, site);
    return choosePorts(chosen, choices, resources);
}
