/** Sites whose ports are open to others than `firewall` would admit. */
import { SECRETS_TYPE } from "../deployed/record";
import { type DeployedService, listDeployedServices, readDeployedFiles, SECURITY_RULES } from "../deployed/resources";
import { EVERYWHERE, effectiveAudience } from "../plan/audiences";
import type { ChangedDefault, Finder, Upgrade } from "./changedDefault";

const isBareMetal = ({ machine }: DeployedService): boolean => machine === undefined;

/** The rules are created before any other service, so a site that has none on any host was deployed without them. */
function findOpenHosts({ resources }: Upgrade): ChangedDefault[] {
    const services = listDeployedServices(resources).filter(isBareMetal);
    const isWhole = resources.some(({ type }) => type === SECRETS_TYPE);
    if (
        !isWhole ||
        services.length === 0 ||
        services.some(({ service }) => service.kind === "firewall" && service.filtersAll)
    )
        return [];
    return [
        {
            path: ["firewall", "bareMetal"],
            keep: "open",
            safe: "filtered",
            risk: "everybody can reach ZooKeeper, the masters and the ports of tasks",
            harm: "lock out every client that is not in firewall.admins, clients, webClients or hostNetworks",
        },
    ];
}

/** Security groups that admit only the listed networks to the load balancers. */
function findPrivateBalancers({ site, resources }: Upgrade): ChangedDefault[] {
    const { loadBalancer, openstack } = site;
    if (loadBalancer === undefined || openstack?.security.manage !== true) return [];
    if (effectiveAudience(site, "public") !== "public") return [];
    if (listDeployedServices(resources, "loadBalancer").every(isBareMetal)) return [];
    const rules = SECURITY_RULES.list(resources);
    if (rules.length === 0 || rules.some(({ remoteIpPrefix }) => remoteIpPrefix === EVERYWHERE)) return [];
    const harm = "open the apps behind the load balancers to everybody";
    return [{ path: ["firewall", "publicApps"], keep: false, safe: true, harm }];
}

/** It has no password, so it is closed without a question. */
function findOpenMetronome({ site, resources }: Upgrade): ChangedDefault[] {
    const isOpen = readDeployedFiles(resources, "/etc/pulumi-mesos/firewall.nft").some((rules) =>
        rules.includes(EVERYWHERE),
    );
    if (!isOpen || site.metronome?.members === undefined || !site.metronome.access.restricted) return [];
    const hasGroups =
        site.openstack?.security.manage === true && !listDeployedServices(resources, "metronome").some(isBareMetal);
    const keep = hasGroups ? site.firewall.clients : [EVERYWHERE];
    const risk = `${hasGroups ? "all clients" : "everybody"} can run jobs`;
    return keep.length === 0 ? [] : [{ path: ["metronome", "access", "networks"], keep, safe: [], risk }];
}

export const findFirewallChanges: Finder = (upgrade) =>
    [findOpenHosts, findPrivateBalancers, findOpenMetronome].flatMap((find) => find(upgrade));
