/** `hostname` of hosts: the names under which they register with Mesos. */
import { formatPath } from "../fieldPath";
import { expandRange } from "../hostRanges";
import type { CheckInput, Report } from "./report";

export function checkHostnames({ site, hosts }: CheckInput, report: Report): void {
    for (const [range, { hostname = "address" }] of Object.entries(site.hosts)) {
        if (hostname === "address") continue;
        const { fault, span, items } = expandRange(hostname);
        const isValid = fault === undefined && items.every(({ text }) => /^\w[\w.-]*$/.test(text));
        if (!isValid || span !== expandRange(range).span)
            report.addError(
                "HOSTNAME",
                formatPath(["hosts", range, "hostname"]),
                "does not give each host one valid name",
                {
                    value: hostname,
                    allowed: `a name such as "${range}.example.org", or the word address`,
                },
            );
    }
    const owners = new Map<string, string>();
    const reported = new Set<string>();
    for (const { name, hostname, path } of hosts.values()) {
        const owner = owners.get(hostname);
        owners.set(hostname, name);
        if (owner === undefined || reported.has(path)) continue;
        reported.add(path);
        report.addError("HOSTNAME", `${path}.hostname`, `${owner} and ${name} would register under the same name`, {
            value: hostname,
            fix: "give one of them another `hostname`",
        });
    }
}
