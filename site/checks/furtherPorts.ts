/** `firewall.ports`. */
import { suggestName } from "../../common/nearest";
import { includesNumber } from "../../common/ranges";
import { formatPath } from "../fieldPath";
import { expandRange } from "../hostRanges";
import { parseCidr } from "../plan/addresses";
import { listSources, SOURCE_NAMES } from "../plan/audiences";
import { formatPort, type FurtherPorts, listFurtherPorts } from "../plan/furtherPorts";
import { valueOf } from "../ports";
import { isEnforced } from "./firewall";
import { HostSuggestions } from "./hostSuggestions";
import { checkName, reportUnknownName } from "./names";
import type { CheckInput, Report } from "./report";

const pathOf = (...keys: readonly PropertyKey[]): string => formatPath(["firewall", "ports", ...keys]);

function checkNumbers({ name, ports }: FurtherPorts, report: Report): void {
    if (ports.length === 0)
        report.addError("EMPTY", pathOf(name), "opens no port", { fix: "set `tcp` or `udp`, e.g. tcp: [9123]" });
    for (const port of ports) {
        const [first, last] = port.range;
        if (first < 1 || first > last || last > 65535)
            report.addError("PORT_RANGE", pathOf(name, port.protocol), "is not a range of ports", {
                value: formatPort(port),
                allowed: "1..65535",
                fix: "write the lower port first, e.g. 20000-22000",
            });
    }
}

function checkListeners(input: CheckInput, { name, hosts: all }: FurtherPorts, report: Report): void {
    const { site, hosts: known } = input;
    const { hosts = [], pools = [] } = site.firewall.ports?.[name] ?? {};
    const errorCount = report.errors.length;
    if (hosts.length + pools.length === 0)
        report.addError("EMPTY", pathOf(name), "names no host", { fix: "set `hosts` or `pools`" });
    for (const [index, pool] of pools.entries())
        if (!Object.hasOwn(site.pools, pool))
            reportUnknownName(
                "POOL_UNKNOWN",
                pathOf(name, "pools", index),
                "pool",
                pool,
                Object.keys(site.pools),
                report,
            );
    for (const [index, range] of hosts.entries()) {
        const path = pathOf(name, "hosts", index);
        const unknown = expandRange(range).items.find(({ text }) => !known.has(text));
        if (unknown !== undefined)
            report.addError("HOST_UNKNOWN", path, "there is no such host", {
                value: unknown.text,
                fix: new HostSuggestions(known).suggest(range),
            });
    }
    if (report.errors.length === errorCount && all.size > 0 && ![...all].some((host) => isEnforced(input, host)))
        report.addWarning(
            "GROUPS_UNMANAGED",
            pathOf(name),
            "has no effect, because its hosts have neither the site's security groups nor its packet filter",
            {
                fix: "remove it",
            },
        );
}

function checkSources({ site }: CheckInput, { name, from }: FurtherPorts, report: Report): void {
    for (const [index, value] of from.entries()) {
        const path = pathOf(name, "from", index);
        if (!SOURCE_NAMES.includes(value) && parseCidr(value) === undefined)
            report.addError("PORT_SOURCE", path, "is neither the name of a source nor a network", {
                value,
                allowed: `${SOURCE_NAMES.join(", ")}, or a network without bits beyond its prefix`,
                fix:
                    suggestName(value, SOURCE_NAMES) ??
                    "write a network like 10.1.2.0/24, and one address like 10.1.2.3/32",
            });
        else if (value === "0.0.0.0/0")
            report.addWarning("OPEN_TO_ALL", path, "allows access from everywhere", { value });
        else if (listSources(site, value).length === 0)
            report.addWarning("PORT_SOURCE", path, "allows no access, because this source has no networks", {
                value,
                fix: `set firewall.${value}`,
            });
    }
}

/** A wide range easily includes a server without a login. */
function checkOverlap({ uses }: CheckInput, { name, hosts, ports }: FurtherPorts, report: Report): void {
    const ranges = ports.filter(({ protocol }) => protocol === "tcp").map(({ range }) => range);
    const opened = new Set<string>();
    for (const use of uses.filter(({ host }) => hosts.has(host)))
        for (const port of use.ports) {
            const value = valueOf(port);
            if (typeof value === "number" && includesNumber(ranges, value))
                opened.add(`${formatPath(use.section)}.${port.field} (${value})`);
        }
    if (opened.size > 0)
        report.addWarning("PORT_OF_SERVICE", pathOf(name, "tcp"), `also opens ${[...opened].join(", ")}`, {
            fix: "leave these ports out, unless everybody in `from` may use those services",
        });
}

export function checkFurtherPorts(input: CheckInput, report: Report): void {
    for (const entry of listFurtherPorts(input.site)) {
        checkName("PORT_NAME", pathOf(entry.name), entry.name, report);
        checkNumbers(entry, report);
        checkListeners(input, entry, report);
        checkSources(input, entry, report);
        checkOverlap(input, entry, report);
    }
}
