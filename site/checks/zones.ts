/** Failure zones and fault domains. */
import { majority } from "../plan/quorum";
import type { CheckInput, Report } from "./report";

/** Warns if the loss of one zone would cost ZooKeeper or the masters their quorum, although there are other zones. */
export function checkZoneSpread(
    role: "zookeeper" | "mesosMaster",
    path: string,
    { hosts, uses }: CheckInput,
    report: Report,
): void {
    const members = uses.filter((use) => use.role === role).flatMap(({ host }) => hosts.get(host) ?? []);
    const zones = [...new Set(Array.from(hosts.values(), ({ zone }) => zone))].sort();
    // "default" is no place to move a host to: it stands for those without a zone.
    const named = zones.filter((zone) => zone !== "default");
    if (members.length < 3 || named.length < 2) return;
    const quorum = majority(members.length);
    for (const zone of zones) {
        const names = members.filter((member) => member.zone === zone).map(({ name }) => name);
        if (names.length >= quorum)
            report.addWarning("ZONE_MAJORITY", path, `the zone ${zone} has a majority: the cluster stops if it fails`, {
                value: names,
                allowed: `at most ${quorum - 1} of ${members.length} in a zone`,
                fix: `spread them over ${named.join(", ")}`,
            });
    }
}

/** Checks fault domains: a master without one refuses agents that have one, and all masters must be in one region. */
export function checkDomains({ site: { domain }, hosts, uses }: CheckInput, report: Report): void {
    if (domain === undefined) return;
    for (const { host: name, role, path } of uses) {
        const host = hosts.get(name);
        if (!host || (role !== "mesosMaster" && role !== "mesosAgent")) continue;
        if (host.zone === "default")
            report.addError("DOMAIN_ZONE", `${host.path}.zone`, `${name} has no zone, but the site has fault domains`, {
                fix: "set the host's zone, or remove `domain`",
            });
        if (role === "mesosMaster" && host.region !== domain.region)
            report.addError("DOMAIN_MASTERS", path, `the master ${name} is not in the region \`domain.region\``, {
                value: host.region,
                allowed: domain.region,
                fix: "put all masters into one region; agents can be in others",
            });
    }
}
