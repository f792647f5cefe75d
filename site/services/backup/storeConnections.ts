/** The ways to an `ssh://` store of backups that the stack file describes. */
import { parseSshLocation, storeKindOf } from "../../../clients/backups/location";
import type { Connection } from "../../../clients/ssh/connection";
import type { SiteConfig } from "../../schema";
import { expandHosts, type Host } from "../../plan/hosts";
import type { SitePlan } from "../../plan/types";

interface PlannedSite {
    readonly site: SiteConfig;
    readonly plan: Pick<SitePlan, "instances">;
}

/** @returns the host of the site that has this name or address */
export function findStoreHost({ site, plan }: PlannedSite, address: string): Host | undefined {
    const machines = new Map(plan.instances.map(({ host, connection }) => [host, connection]));
    const namesOf = (host: Host) => [
        host.name,
        host.hostname,
        host.address,
        host.connection.sshAddress,
        machines.get(host.name)?.address,
    ];
    return [...expandHosts(site).hosts.values()].find((candidate) => namesOf(candidate).includes(address));
}

/** A host of the site has its own settings; any other machine gets those of the whole site. */
function findConnection({ site, plan }: PlannedSite, address: string): Connection {
    const { hosts } = expandHosts(site);
    const machines = new Map(plan.instances.map(({ host, connection }) => [host, connection]));
    const jumpThrough = (name = ""): Connection["jump"] => {
        const connection = machines.get(name) ?? hosts.get(name)?.connection;
        return connection && { ...connection, host: name };
    };
    const host = findStoreHost({ site, plan }, address);
    if (host !== undefined) return machines.get(host.name) ?? { ...host.connection, jump: jumpThrough(host.bastion) };
    const { user = "root", port, privateKeyFile, knownHostsFile, proxyJump, bastion } = site.ssh;
    return { address, user, port, privateKeyFile, knownHostsFile, proxyJump, jump: jumpThrough(bastion) };
}

/** The host keys that `backup.timer` declares, if its store is on this machine. */
function findTimerKeys({ site }: PlannedSite, address: string): readonly string[] | undefined {
    const timer = site.backup?.timer;
    if (timer === undefined || storeKindOf(timer.to) !== "ssh" || timer.hostKeys.length === 0) return undefined;
    return parseSshLocation(timer.to).address === address ? timer.hostKeys : undefined;
}

/** The ways to an `ssh://` location that the stack file describes, the preferred one first. */
export function listStoreConnections(site: PlannedSite, location: string): Connection[] {
    const { address, user, port } = parseSshLocation(location);
    const declared = findConnection(site, address);
    const preferred = { ...declared, user: user ?? declared.user, port: port ?? declared.port };
    const routes = [preferred];
    // A store should outlive the site, and so its bastion.
    if (declared.jump !== undefined || declared.proxyJump !== undefined)
        routes.push({ ...preferred, jump: undefined, proxyJump: undefined });
    const hostKeys = findTimerKeys(site, address);
    return hostKeys === undefined ? routes : routes.flatMap((route) => [route, { ...route, hostKeys }]);
}
