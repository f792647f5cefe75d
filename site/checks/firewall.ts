/** `firewall`: its networks, and those that can do more than their field suggests. */
import { isWithin } from "../plan/addresses";
import { EVERYWHERE } from "../plan/audiences";
import { isFiltered } from "../plan/firewall";
import { resolveHosts } from "../plan/hosts";
import { checkCidr } from "./openstack";
import type { CheckInput, Report } from "./report";

const METRONOME_RISK = "everybody in these networks can run jobs, because Metronome has no password";
const METRONOME_FIX =
    "remove `restricted: false`, and list the networks that may run jobs in metronome.access.networks";

/** Whether security groups or the host's own rules enforce `firewall` on a host. */
export function isEnforced({ site, hosts }: CheckInput, name: string): boolean {
    const host = hosts.get(name);
    return host?.vm === undefined ? isFiltered(site, host) : site.openstack?.security.manage === true;
}

function checkNetworks({ site: { firewall } }: CheckInput, report: Report): void {
    for (const field of ["admins", "clients", "webClients", "hostNetworks"] as const)
        firewall[field]?.forEach((cidr, index) => {
            const path = `firewall.${field}[${index}]`;
            checkCidr(path, cidr, report);
            if (cidr === EVERYWHERE)
                report.addWarning("OPEN_TO_ALL", path, "allows access from everywhere", { value: cidr });
        });
}

/** Where the site has no gateway, `up` needs a network of its own. */
function checkAdmins({ site, hosts, uses }: CheckInput, report: Report): void {
    const { firewall, openstack, metronome } = site;
    if (firewall.admins.length > 0) return;
    const allowed = "the networks of the administrators and of the machine that runs Pulumi";
    const fix = "e.g. admins: [10.0.0.0/8]";
    if (openstack?.security.manage === true) {
        report.addError(
            "ADMINS_MISSING",
            "firewall.admins",
            "SSH would be blocked for everyone, including pulumi-mesos",
            {
                allowed,
                fix: `${fix}; or use your own security groups, with openstack.security.manage: false`,
            },
        );
        return;
    }
    const isClosed = metronome?.access.restricted === true && (metronome.access.networks ?? []).length === 0;
    const closed = [
        ...uses.flatMap(({ host }) => hosts.get(host) ?? []).filter((host) => isFiltered(site, host)),
        ...resolveHosts(isClosed ? (metronome.members ?? []) : [], hosts),
    ].find(({ connection: { gateways, jump, isBastion }, offline }) => !(gateways ?? jump ?? isBastion ?? offline));
    // Without a cloud, only masters that are all offline leave no gateway.
    if (closed !== undefined && openstack !== undefined)
        report.addError("ADMINS_MISSING", "firewall.admins", `up could not reach the services on ${closed.name}`, {
            allowed,
            fix,
        });
}

function checkClients({ site: { firewall, metronome }, uses }: CheckInput, report: Report): void {
    const { clients, webClients } = firewall;
    if (clients.length === 0) return;
    const path = "firewall.clients";
    if (metronome?.members !== undefined && !metronome.access.restricted)
        report.addWarning("CLIENTS_RUN_JOBS", path, METRONOME_RISK, { value: clients, fix: METRONOME_FIX });
    else if (webClients === undefined && uses.some(({ ports }) => ports.some(({ audience }) => audience === "web")))
        report.addWarning(
            "CLIENTS_BEYOND_WEB",
            path,
            "besides the web pages, these networks reach ZooKeeper, the masters and the ports of all tasks",
            {
                value: clients,
                fix: "move networks that need only the web pages to firewall.webClients; if there are none, write `webClients: []`",
            },
        );
}

function checkWebClients(input: CheckInput, report: Report): void {
    const { firewall, metronome } = input.site;
    const { webClients = [] } = firewall;
    const path = "firewall.webClients";
    for (const [index, value] of webClients.entries()) {
        const wider = (["admins", "clients", "hostNetworks"] as const).find((field) =>
            isWithin(value, firewall[field] ?? []),
        );
        if (wider === undefined) continue;
        const message = `is also in \`${wider}\`, so it reaches more than the web pages`;
        report.addWarning("CLIENTS_BEYOND_WEB", `${path}[${index}]`, message, {
            value,
            fix: `narrow firewall.${wider}`,
        });
    }
    if (webClients.length === 0 || metronome?.access.restricted) return;
    const open = input.uses.find(({ role, host }) => role === "metronome" && !isEnforced(input, host));
    if (open !== undefined)
        report.addWarning("CLIENTS_RUN_JOBS", path, `${METRONOME_RISK} and ${open.host} is not filtered`, {
            value: webClients,
            fix: METRONOME_FIX,
        });
}

function reportUnused({ site: { firewall } }: CheckInput, report: Report): void {
    const message = "has no effect, because no host has the site's security groups or its packet filter";
    for (const field of ["webClients", "hostNetworks", "publicApps"] as const)
        if (firewall[field] !== undefined)
            report.addWarning("GROUPS_UNMANAGED", `firewall.${field}`, message, { fix: "remove it" });
}

export function checkFirewall(input: CheckInput, report: Report): void {
    checkNetworks(input, report);
    checkAdmins(input, report);
    if (input.uses.some(({ host }) => isEnforced(input, host))) {
        checkClients(input, report);
        checkWebClients(input, report);
    } else reportUnused(input, report);
}
