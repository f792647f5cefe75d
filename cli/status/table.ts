/** The state of a site for a terminal: a line for each host and each piece of work, then the facts of the whole site, then its problems. */
import { createColors } from "picocolors";
import { groupBy } from "../../common/groupBy";
import { alignColumns, formatCount, toGiB } from "../../common/wording";
import { formatTime } from "../../operations/observe/amounts";
import type {
    Expiry,
    HostStatus,
    ServiceStatus,
    SiteStatus,
    Usage,
    WorkStatus,
    Zone,
} from "../../operations/observe/status/model";
import { factsOf, listUndeclared, nextExpiry, verdictOf } from "../../operations/observe/status/summary";
import { listRoleCells, listShareNotes, roleColumns } from "../../operations/observe/view/roles";

export interface Terminal {
    /** Longer lines are cut. @default - no limit */
    readonly columns?: number;
    /** If there are more lines, healthy hosts are only counted. @default - no limit */
    readonly rows?: number;
    readonly colours?: boolean;
}

const barWidth = 8;

function formatBar({ used, total }: Usage): string {
    const full = total === 0 ? 0 : Math.min(barWidth, Math.round((barWidth * used) / total));
    return "█".repeat(full) + "░".repeat(barWidth - full);
}

const healthyStates: readonly ServiceStatus["state"][] = ["leader", "follower", "serving", "active"];

const isHealthy = ({ services }: HostStatus): boolean =>
    services.every(({ state, trouble }) => healthyStates.includes(state) && trouble === undefined);

function formatService({ what, pool, state, version, trouble }: ServiceStatus): string {
    const shownState = state === "down" || state === "inactive" ? state.toUpperCase() : state;
    return [
        what,
        pool === undefined ? "" : ` (${pool})`,
        ` ${shownState}`,
        version === undefined ? "" : ` ${version}`,
        trouble === undefined ? "" : `: ${trouble}`,
    ].join("");
}

/** Leaves out a working node exporter beside other services. */
function shownServices({ services }: HostStatus): readonly ServiceStatus[] {
    const shown = services.filter(({ what, state }) => what !== "node exporter" || state !== "serving");
    return shown.length === 0 ? services : shown;
}

/** An obstacle on the way to a host hides all of its services, and is named once. Services that look alike are counted. */
function formatServices(services: readonly ServiceStatus[]): string {
    const texts = services.map((service, index) => {
        const isRepeated = service.state === "unknown" && services[index + 1]?.trouble === service.trouble;
        return formatService(isRepeated ? { ...service, trouble: undefined } : service);
    });
    return [...groupBy(texts, (text) => text)]
        .map(([text, { length }]) => (length > 1 ? `${length} × ${text}` : text))
        .join(", ");
}

function formatLoad({ services }: HostStatus): string {
    const load = services.find((service) => service.load !== undefined)?.load;
    if (load === undefined) return "";
    const { cpus, memMiB } = load;
    return `${formatBar(cpus)} ${cpus.used}/${cpus.total} CPUs, ${toGiB(memMiB.used)}/${toGiB(memMiB.total)} GiB`;
}

const hostCells = (zone: Zone, host: HostStatus): string[] => [
    zone.name,
    host.name,
    host.address,
    formatLoad(host),
    formatServices(shownServices(host)),
];

/** Problems name the work that fails, so where not all fits, work that is under way is shown. */
function formatWork(work: readonly WorkStatus[], rows: number): string[] {
    // Other lines: column titles, an empty line.
    const room = Math.max(rows - 2, 0);
    const shown = work.length <= room ? work : work.filter(({ state }) => state === "busy").slice(0, room);
    const cells = shown.map(({ kind, name, state, text }) => [
        kind,
        name,
        state === "failing" ? "FAILING" : state,
        text,
    ]);
    return shown.length === 0 ? [] : [...alignColumns([["WORK", "NAME", "STATE", "DETAILS"], ...cells]), ""];
}

function formatRoles(status: SiteStatus, rows: number): string[] {
    const cells = listRoleCells(status);
    const lines = [
        ...alignColumns([roleColumns.map((title) => title.toUpperCase()), ...cells]),
        ...listShareNotes(status),
        "",
    ];
    return cells.length === 0 || lines.length > rows ? [] : lines;
}

const { red, green, yellow, cyan } = createColors(true);

function addColours(line: string): string {
    if (line.startsWith("problem: ")) return red(line);
    if (line === "healthy") return green(line);
    return line
        .replace(/\b(DOWN|INACTIVE|FAILING)\b/g, (word) => red(word))
        .replace(/\b(drained|unknown)\b/g, (word) => yellow(word))
        .replace(/\bleader\b/g, (word) => cyan(word));
}

const formatExpiry = ({ what, until = "?", daysLeft, trouble }: Expiry): string =>
    `expiry: ${what}: ${trouble ?? `${until.slice(0, 10)} (${daysLeft ?? "?"} days)`}`;

export function formatTable(status: SiteStatus, { columns, rows = Infinity, colours }: Terminal = {}): string {
    const { cluster, stack, at, zones, expiries, problems } = status;
    const hosts = zones.flatMap((zone) => zone.hosts.map((host) => ({ zone, host })));
    const facts = factsOf(status);
    const verdict = problems.length === 0 ? ["healthy"] : problems.map((problem) => `problem: ${problem}`);
    // Other lines: title, column titles, two empty lines, number of hidden hosts, cursor.
    const freeRows = rows - facts.length - verdict.length - 6;
    const isComplete = hosts.length + expiries.length <= freeRows;
    const shownHosts = isComplete
        ? hosts
        : hosts.filter(({ host }) => !isHealthy(host)).slice(0, Math.max(freeRows, 0));
    const hidden = hosts.length - shownHosts.length;
    // These only get the rows that are left; a fact has their number.
    const spareRows = freeRows - shownHosts.length - (isComplete ? expiries.length : 0);
    const work = formatWork(status.work ?? [], spareRows);
    const roles = formatRoles(status, spareRows - work.length);
    const undeclared = listUndeclared(status).slice(0, Math.max(spareRows - work.length - roles.length, 0));
    const hostLines = [
        ...alignColumns([
            ["ZONE", "HOST", "ADDRESS", "LOAD", "SERVICES"],
            ...shownHosts.map(({ zone, host }) => hostCells(zone, host)),
        ]),
        ...(hidden === 0 ? [] : [`… ${formatCount(hidden, "more host")}; enlarge the window to see them`]),
        "",
    ];
    const lines = [
        `${cluster} (stack ${stack}) at ${formatTime(at)}: ${verdictOf(status)}`,
        "",
        ...(hosts.length === 0 ? [] : hostLines),
        ...work,
        ...roles,
        // The complete list of expiries includes the next one.
        ...facts
            .filter(({ name }) => !isComplete || name !== nextExpiry)
            .map(({ name, text, load }) => `${name}: ${load === undefined ? "" : `${formatBar(load)} `}${text}`),
        ...undeclared.map((line) => `not declared: ${line}`),
        ...(isComplete ? expiries.map(formatExpiry) : []),
        ...verdict,
    ];
    return lines
        .map((line) => (columns !== undefined && line.length > columns ? `${line.slice(0, columns - 1)}…` : line))
        .map((line) => (colours ? addColours(line) : line))
        .join("\n");
}
