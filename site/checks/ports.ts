/** Ports: no two services on the same one, and none of them among those that tasks are offered. */
import { mergeRanges, formatRanges, includesNumber, parseRange } from "../../common/ranges";
import { formatPath } from "../fieldPath";
import { expandRanges } from "../hostRanges";
import type { SiteConfig } from "../schema";
import type { HostUse } from "./hostUses";
import type { CheckInput, Report } from "./report";

interface Listener {
    readonly port: number;
    readonly path: string;
    readonly role: HostUse["role"];
}

/** A service listens on every port that its section of the stack file has: the fields `port` and `…Port`. */
export function listenersOf(site: SiteConfig, { role, section }: HostUse): Listener[] {
    const settings = section.reduce<object>((inner, key) => (inner as Record<string, object>)[key] ?? {}, site);
    return (
        Object.entries(settings)
            .filter(([name]) => /^port$|Port$/.test(name))
            // Only this one of the ports under `monitoring` is on every host.
            .filter(([name]) => (name === "nodeExporterPort") === (role === "nodeExporter"))
            .flatMap(([name, port]: [string, unknown]) =>
                typeof port === "number" ? [{ port, path: formatPath([...section, name]), role }] : [],
            )
    );
}

/** Reports each pair of settings once, not once for each host. */
function checkListeners({ site, uses }: CheckInput, report: Report): void {
    const listeners = new Map<string, Listener>();
    const reported = new Set<string>();
    for (const use of uses)
        for (const listener of listenersOf(site, use)) {
            const { port, path, role } = listener;
            const key = `${use.host}:${port}`;
            const first = listeners.get(key);
            listeners.set(key, first ?? listener);
            // Two agents on one host are an error already, whatever their ports.
            const isSame = first === undefined || first.path === path || (first.role === role && role === "mesosAgent");
            if (isSame || reported.has(`${first.path} ${path}`)) continue;
            reported.add(`${first.path} ${path}`);
            report.addError("PORT_CLASH", path, `${use.host} already uses this port for ${first.path}`, {
                value: port,
                fix: `change ${path} or ${first.path}`,
            });
        }
    if (site.zookeeper.adminPort === 8080)
        report.addWarning("PORT_MARATHON", "zookeeper.adminPort", "this is also Marathon's default port", {
            value: 8080,
            allowed: "e.g. 9181",
        });
}

/** @param path of the list of ranges */
function checkOfferedPorts(
    { site, uses }: CheckInput,
    pool: string,
    path: string,
    ports: readonly string[],
    report: Report,
): void {
    const ranges = ports.map(parseRange);
    ranges.forEach(([low, high], index) => {
        if (low < 1 || high > 65535 || low > high)
            report.addError("PORTS_RANGE", `${path}[${index}]`, "is not a range of ports", {
                value: ports[index],
                allowed: "low-high, both 1..65535",
            });
    });
    const merged = mergeRanges(ranges);
    if (merged.length < ranges.length)
        report.addError("PORTS_OVERLAP", path, "the ranges overlap or are adjacent", {
            value: ports,
            fix: formatRanges(merged),
        });
    const members = new Set(expandRanges(site.pools[pool]?.hosts ?? []));
    const listeners = uses.filter(({ host }) => members.has(host)).flatMap((use) => listenersOf(site, use));
    for (const [setting, port] of new Map(listeners.map((listener) => [listener.path, listener.port])))
        if (includesNumber(ranges, port))
            report.addError("PORTS_TAKEN", path, `port ${port} is offered to tasks, but used by ${setting}`, {
                value: ports,
                fix: `exclude ${port} from the ranges`,
            });
}

/** Checks which ports services listen on, and which ones tasks are offered. */
export function checkPorts(input: CheckInput, report: Report): void {
    checkListeners(input, report);
    for (const [name, { resources, overrides }] of Object.entries(input.site.pools)) {
        const path = formatPath(["pools", name]);
        checkOfferedPorts(input, name, `${path}.resources.ports`, resources.ports, report);
        for (const [host, override] of Object.entries(overrides))
            if (override.resources?.ports)
                checkOfferedPorts(
                    input,
                    name,
                    formatPath(["pools", name, "overrides", host, "resources", "ports"]),
                    override.resources.ports,
                    report,
                );
    }
}
