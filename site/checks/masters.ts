/** `masters`: their number, quorum and timeouts. */
import { groupBy } from "../../common/groupBy";
import { formatPath } from "../fieldPath";
import { isStackOfApps, listOperatorSections } from "../plan/appStack";
import { majority, quorumFits } from "../plan/quorum";
import type { SiteConfig } from "../schema";
import { checkEitherOr } from "./names";
import type { CheckInput, Report } from "./report";
import { checkZoneSpread } from "./zones";

function checkQuorum(count: number, quorum: number, report: Report): void {
    if (count === 0) {
        report.addError("MASTERS_EMPTY", "masters.members", "there is no master", { allowed: "1, 3 or 5" });
        return;
    }
    if (count % 2 === 0)
        report.addError(
            "MASTERS_EVEN",
            "masters.members",
            `${count} masters tolerate no more failures than ${count - 1}`,
            {
                value: count,
                allowed: "an odd number",
                fix: "add or remove two at a time; to go from 3 to 5, first set masters.quorum: 3",
            },
        );
    if (!quorumFits(count, quorum))
        report.addError("MASTERS_QUORUM", "masters.quorum", `a quorum of ${quorum} is not safe for ${count} masters`, {
            value: quorum,
            allowed: `${majority(count)}..${count}`,
            fix: "remove it: the default is more than half of the masters",
        });
    if (count === 1)
        report.addWarning(
            "MASTERS_SINGLE",
            "masters.members",
            "the registry of a single master must be deleted before others can be added",
            { allowed: "3 or 5" },
        );
}

/** A site must survive the loss of its largest zone; with a single zone, that of one agent. */
function checkRemovalLimit({ site, hosts, uses }: CheckInput, report: Report): void {
    const percent = site.masters.recoveryAgentRemovalLimitPercent;
    const agents = uses.filter(({ role }) => role === "mesosAgent");
    if (percent === undefined || percent === 0 || agents.length === 0) return;
    const zones = [...groupBy(agents, ({ host }) => hosts.get(host)?.zone ?? "")];
    const largest = zones.length > 1 ? zones.sort(([, a], [, b]) => b.length - a.length)[0] : undefined;
    const needed = Math.ceil((100 * (largest?.[1].length ?? 1)) / agents.length);
    const loss = largest === undefined ? "one agent" : `the zone ${largest[0]}`;
    if (percent < needed)
        report.addWarning(
            "REMOVAL_LIMIT",
            "masters.recoveryAgentRemovalLimitPercent",
            `${loss} is ${needed} % of the agents: if it stays down for long after a leader change, each new leading master exits, and the lost tasks are never replaced`,
            { value: percent, allowed: `${needed}..100, or 0 to stop in this case on purpose`, fix: "write 100" },
        );
}

function checkTimeouts(masters: SiteConfig["masters"], report: Report): void {
    const { agentPingTimeoutSec, maxAgentPingTimeouts, zkSessionTimeoutSec, registryFetchTimeoutSec } = masters;
    const patienceSec = agentPingTimeoutSec * maxAgentPingTimeouts;
    if (patienceSec <= zkSessionTimeoutSec)
        report.addError(
            "MASTERS_PATIENCE",
            "masters.agentPingTimeoutSec",
            "the masters would mark agents unreachable before a ZooKeeper session expires",
            {
                value: patienceSec,
                allowed: `agentPingTimeoutSec × maxAgentPingTimeouts above zkSessionTimeoutSec (${zkSessionTimeoutSec})`,
            },
        );
    if (registryFetchTimeoutSec !== undefined && registryFetchTimeoutSec < 60)
        report.addError(
            "MASTERS_FETCH",
            "masters.registryFetchTimeoutSec",
            "the first masters of a new cluster would give up before the others have started",
            { value: registryFetchTimeoutSec, allowed: "60 seconds or more" },
        );
}

function checkLogins(site: SiteConfig, report: Report): void {
    const { existing } = site.masters;
    for (const field of ["reader", "ca"] as const)
        if (existing?.[field] !== undefined && !isStackOfApps(site))
            report.addError("MASTERS_LOGIN", `masters.existing.${field}`, "is only for a stack without hosts", {
                fix: "remove it: agents need the operator's login, and plain text",
            });
    for (const section of existing?.reader === undefined ? [] : listOperatorSections(site))
        report.addError("MASTERS_LOGIN", section, "needs the operator's login, but the stack logs in as a reader", {
            fix: "move it to the site's stack, or remove masters.existing.reader",
        });
    for (const [name, { agents, sandboxes = [] }] of Object.entries(site.readers))
        if (!agents && sandboxes.length > 0)
            report.addError(
                "MASTERS_LOGIN",
                formatPath(["readers", name, "sandboxes"]),
                "reading sandboxes requires access to the agents",
                {
                    fix: "remove `agents: false`",
                },
            );
}

/** Checks `masters`. */
export function checkMasters(input: CheckInput, report: Report): void {
    const { masters } = input.site;
    checkEitherOr("MASTERS_WHICH", "masters", masters, ["members", "existing"], report);
    if (masters.members !== undefined) {
        const hosts = new Set(input.uses.filter(({ role }) => role === "mesosMaster").map(({ host }) => host));
        checkQuorum(hosts.size, masters.quorum ?? majority(hosts.size), report);
        checkZoneSpread("mesosMaster", "masters.members", input, report);
        checkRemovalLimit(input, report);
    } else if (masters.quorum !== undefined)
        report.addError("MASTERS_QUORUM_FOREIGN", "masters.quorum", "this site does not configure existing masters", {
            value: masters.quorum,
            fix: "remove this setting",
        });
    checkTimeouts(masters, report);
    checkLogins(input.site, report);
}
