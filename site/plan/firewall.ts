/**
 * Plans the rules that guard Metronome, which has no password. Its hosts admit clients by their address. An admitted host that
 * also runs tasks lets only some of its users connect.
 */
import { isIPv4 } from "node:net";
import { renderTemplate } from "../render/templates";
import type { SiteConfig } from "../schema";
import type { ServiceKindName } from "../serviceKinds";
import { listNeeds } from "../workloads/workload";
import { coveringNetworks } from "./addresses";
import type { PlanContext } from "./context";
import { enabledUnit, managedDirectory, managedFile } from "./files";
import { type Host, listGateways, resolveHosts, resolveMembers } from "./hosts";
import { makeHostSpec } from "./makeHostSpec";
import { pairedAddress } from "./openstack";
import { secondMetronomePort } from "./placements";
import type { HostSpec, ManagedUser } from "./types";

const unit = "pulumi-mesos-firewall.service";
const rulesFile = "/etc/pulumi-mesos/firewall.nft";
const reload = `-/bin/systemctl --no-block try-reload-or-restart ${unit}`;
const systemDropIn = `# Written by pulumi-mesos: this service removes all rules, so those for Metronome's port are loaded again.
[Service]
ExecStartPost=${reload}
ExecReload=${reload}
ExecStopPost=${reload}
`;
const clientKinds: readonly ServiceKindName[] = ["metronome", "loadBalancer", "monitoring", "autoscaler", "frontPage"];

/** Networks outside the site that Metronome's hosts admit. */
export function metronomeNetworks({ metronome, openstack }: SiteConfig): string[] {
    const declared = metronome?.access.networks ?? [];
    // The machine that deploys the jobs is among the administrators.
    const admins = openstack?.security.admins ?? [];
    return [...new Set([...declared, ...admins])];
}

/** The admitted hosts, each with the users of the services that may connect from it. */
function findClients({ site, hosts }: PlanContext, services: readonly HostSpec[]): Map<string, ManagedUser[]> {
    const tasks = listNeeds(site, "metronomeClients");
    const networks = site.metronome?.access.networks ?? [];
    const clients = new Map<string, ManagedUser[]>();
    const admit = (host: string, users: readonly ManagedUser[] = []): void => {
        clients.set(host, [...(clients.get(host) ?? []), ...users]);
    };
    for (const { name } of listGateways(site, hosts)) admit(name);
    for (const { host, service, users } of services) {
        const { address = "", bastion } = hosts.get(host) ?? {};
        if (clientKinds.includes(service.kind)) admit(host, users);
        if (bastion !== undefined) admit(bastion);
        if (networks.includes(`${address}/32`) || tasks.some((task) => task.host === host)) admit(host);
        if (service.kind !== "mesosAgent") continue;
        for (const { user: name } of tasks.filter((task) => task.host === host))
            admit(host, [users.find((user) => user.name === name) ?? { name }]);
    }
    return clients;
}

const addressesOf = ({ address, vm, offset }: Host): string[] => [
    address,
    ...(vm?.extraNetworks ?? []).flatMap((network) => pairedAddress(network.address, offset) ?? []),
];

/** A set of nftables. */
interface RuleSet {
    readonly name: string;
    readonly type: "ipv4_addr" | "uid";
    readonly elements: readonly string[];
    /** Names that the host may not know. They are added one by one: an unknown name in the rules would keep all from loading. */
    readonly optional: readonly string[];
}

function hostSet(name: string, hosts: readonly Host[]): RuleSet {
    const addresses = hosts.flatMap(addressesOf);
    return {
        name,
        type: "ipv4_addr",
        elements: coveringNetworks(addresses),
        optional: addresses.filter((address) => !isIPv4(address)),
    };
}

function userSet({ connection }: Host, created: readonly ManagedUser[], declared: readonly string[]): RuleSet {
    const known = new Set(["root", ...created.map(({ name }) => name)]);
    const optional = [...new Set([connection.user ?? "root", ...declared])].filter((name) => !known.has(name));
    return { name: "users", type: "uid", elements: [...known].map((name) => `"${name}"`), optional };
}

function formatPorts(metronome: NonNullable<SiteConfig["metronome"]>): string {
    const second = secondMetronomePort(metronome);
    return second === undefined ? String(metronome.port) : `{ ${metronome.port}, ${second} }`;
}

/** @param services all others of the site */
export function planFirewalls(context: PlanContext, services: readonly HostSpec[]): HostSpec[] {
    const { site, hosts } = context;
    if (site.metronome?.members === undefined || !site.metronome.access.restricted) return [];
    const { access, healthTimeoutSec } = site.metronome;
    const port = formatPorts(site.metronome);
    const hostsWith = (kind: ServiceKindName): string[] =>
        services.filter(({ service }) => service.kind === kind).map(({ host }) => host);
    const [servers, agents] = [hostsWith("metronome"), hostsWith("mesosAgent")];
    const clients = findClients(context, services);
    const guarded = [...new Set([...servers, ...agents.filter((name) => clients.has(name))])];
    const members = resolveMembers(guarded, hosts);
    const serverSets: RuleSet[] = [
        hostSet("clients", resolveHosts([...clients.keys()], hosts)),
        hostSet("agents", resolveHosts(agents, hosts)),
        { name: "networks", type: "ipv4_addr", elements: metronomeNetworks(site), optional: [] },
    ];
    return resolveHosts(guarded, hosts).map((host) => {
        const [isServer, isAgent] = [servers.includes(host.name), agents.includes(host.name)];
        const users = isAgent ? (clients.get(host.name) ?? []) : [];
        const sets = isServer ? [...serverSets] : [];
        if (isAgent) sets.push(hostSet("servers", resolveHosts(servers, hosts)), userSet(host, users, access.users));
        const files = {
            [rulesFile]: managedFile(renderTemplate("firewall.nft", { sets, port, isServer, isAgent })),
            [`/etc/systemd/system/${unit}`]: managedFile(renderTemplate("firewall.service", { sets, rulesFile })),
        };
        // The rules do not wait for a data volume.
        return makeHostSpec(
            { ...host, vm: undefined },
            {
                rollout: { tier: "firewall", maxUnavailable: members.length, healthTimeoutSec },
                packages: [{ name: "nftables" }],
                users,
                directories: { "/etc/pulumi-mesos": managedDirectory() },
                files: {
                    ...files,
                    "/etc/systemd/system/nftables.service.d/pulumi-mesos.conf": managedFile(systemDropIn),
                },
                units: { [unit]: enabledUnit(Object.keys(files)) },
                service: { kind: "firewall", members },
            },
        );
    });
}
