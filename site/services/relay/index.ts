/** Relays, which log in for other people's frameworks. The checks make sure that only a relay's users get those rights. */
import { formatPath } from "../../fieldPath";
import { expandRanges } from "../../hostRanges";
import { checkPortRanges } from "../../checks/ports";
import type { CheckInput, Report } from "../../checks/report";
import { type Placement, placeOn, type Port } from "../../ports";
import type { SiteConfig } from "../../schema";
import type { CoreService } from "../service";
import { planRelays } from "./plan";

const LAST_PRIVILEGED_PORT = 1023;

function checkUsers({ site, uses }: CheckInput, principal: string, report: Report): void {
    const { hosts = [], users = [] } = site.frameworks[principal]?.relay ?? {};
    const members = new Set(expandRanges(hosts));
    const agent = uses.find(({ host, role }) => role === "mesosAgent" && members.has(host))?.host;
    users.forEach((user, index) => {
        const path = formatPath(["frameworks", principal, "relay", "users", index]);
        if (typeof user === "string" && /^\d+$|[\s:,*]/.test(user))
            report.addError("RELAY_USER", path, "is not the name of a user", {
                value: user,
                allowed: "a login name, or a user's id as a number",
                fix: "list each user separately, and write an id without quotes",
            });
        const name = user === 0 ? "root" : String(user);
        const sharing = Object.keys(site.frameworks).filter((other) => site.frameworks[other]?.users.includes(name));
        if (agent !== undefined && sharing.length > 0)
            report.addWarning(
                "RELAY_TASKS",
                path,
                `tasks of ${sharing.join(", ")} can run as this user on ${agent}, and get the rights of ${principal} there`,
                { value: user, fix: "run the scheduler as a user of its own, or on a host without an agent" },
            );
    });
}

function checkRelay(input: CheckInput, principal: string, report: Report): void {
    const relay = input.site.frameworks[principal]?.relay;
    if (relay === undefined) return;
    const path = formatPath(["frameworks", principal, "relay"]);
    if (relay.port > LAST_PRIVILEGED_PORT)
        report.addError(
            "RELAY_PORT",
            `${path}.port`,
            "any user could take this port while the relay restarts, and pose as the master",
            {
                value: relay.port,
                allowed: `1..${LAST_PRIVILEGED_PORT}`,
                fix: "use a port such as 506",
            },
        );
    const hosts = expandRanges(relay.hosts);
    const repeated = hosts.find((host, index) => hosts.indexOf(host) !== index);
    if (repeated !== undefined)
        report.addError("HOST_REUSED", `${path}.hosts`, `${repeated} is listed twice`, {
            value: relay.hosts,
            fix: "list each host once",
        });
    checkPortRanges(`${path}.schedulerPorts`, relay.schedulerPorts, report);
    checkUsers(input, principal, report);
}

const placeRelays = ({ frameworks }: SiteConfig): Placement[] =>
    Object.entries(frameworks).flatMap(([principal, { relay }]) =>
        placeOn(
            "relay",
            ["frameworks", principal, "relay"],
            ["hosts", relay?.hosts],
            [
                {
                    field: "port",
                    value: relay?.port,
                    audience: "monitors",
                    protection: "other hosts can only read its health",
                },
                ...(relay?.schedulerPorts ?? []).map((value): Port => ({
                    field: "schedulerPorts",
                    value,
                    audience: "hosts",
                    title: `scheduler of ${principal}`,
                    protection: "depends on the framework",
                })),
            ],
        ),
    );

export const frameworkRelay: CoreService = {
    kind: "relay",
    place: placeRelays,
    check(input, report) {
        for (const principal of Object.keys(input.site.frameworks)) checkRelay(input, principal, report);
    },
    plan: planRelays,
    component: { type: "mesos:FrameworkRelays", name: "relays" },
};
