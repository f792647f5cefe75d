/** Warns of networks in `openstack.security` that can do more than their field suggests. */
import { isWithin } from "../plan/addresses";
import type { CheckInput, Report } from "./report";

const METRONOME_RISK = "everybody in these networks can run jobs, because Metronome has no password";

function checkClients({ site: { openstack, metronome }, uses }: CheckInput, report: Report): void {
    const { clients = [], webClients } = openstack?.security ?? {};
    if (clients.length === 0) return;
    const path = "openstack.security.clients";
    const move = "move networks that only open web pages to openstack.security.webClients";
    const access = metronome?.members && metronome.access;
    if (access !== undefined && !access.restricted) {
        report.addWarning("CLIENTS_RUN_JOBS", path, METRONOME_RISK, {
            value: clients,
            fix: "remove `restricted: false`, and list the networks that may run jobs in metronome.access.networks",
        });
    } else if (webClients === undefined && uses.some(({ ports }) => ports.some(({ audience }) => audience === "web"))) {
        const jobs =
            access === undefined ? "" : "; Metronome admits them only if they are in metronome.access.networks";
        report.addWarning(
            "CLIENTS_BEYOND_WEB",
            path,
            `besides the web pages, these networks reach ZooKeeper, the masters and the ports of all tasks${jobs}`,
            { value: clients, fix: `${move}; if there are none, write \`webClients: []\`` },
        );
    }
}

function checkWebClients({ site: { openstack, metronome }, hosts, uses }: CheckInput, report: Report): void {
    const webClients = openstack?.security.webClients ?? [];
    const path = "openstack.security.webClients";
    for (const [index, cidr] of webClients.entries()) {
        const wider = (["admins", "clients", "hostNetworks"] as const).find((field) =>
            isWithin(cidr, openstack?.security[field] ?? []),
        );
        if (wider !== undefined)
            report.addWarning(
                "CLIENTS_BEYOND_WEB",
                `${path}[${index}]`,
                `is also in \`${wider}\`, so it reaches more than the web pages`,
                {
                    value: cidr,
                    fix: `narrow openstack.security.${wider}`,
                },
            );
    }
    if (webClients.length === 0 || metronome?.access.restricted) return;
    const bare = uses.find(({ role, host }) => role === "metronome" && hosts.get(host)?.vm === undefined);
    if (bare !== undefined)
        report.addWarning("CLIENTS_RUN_JOBS", path, `${METRONOME_RISK} and ${bare.host} has no security groups`, {
            value: webClients,
            fix: "remove `restricted: false`, and list the networks that may run jobs in metronome.access.networks",
        });
}

export function checkClientNetworks(input: CheckInput, report: Report): void {
    if (input.site.openstack?.security.manage !== true) return;
    checkClients(input, report);
    checkWebClients(input, report);
}
