/** Which hosts the stack file uses, and what for. */
import { formatPath } from "../fieldPath";
import { expandNames } from "../plan/hosts";
import type { SiteConfig, SshConfig } from "../schema";
import type { ServiceKindName } from "../serviceKinds";

export interface HostUse {
    readonly host: string;
    /** A kind of service, or a role without a service of its own. */
    readonly role: ServiceKindName | "bastion" | "buildStore" | "notebook";
    /** Section of the stack file with the settings of the service, e.g. `["pools", "work"]`. */
    readonly section: readonly string[];
    /** Where the stack file names the host. */
    readonly path: string;
}

/** A list of host names and ranges in the stack file. */
export interface HostList extends Omit<HostUse, "host"> {
    readonly role: ServiceKindName;
    readonly names: readonly string[];
}

/** Every list of hosts that run a service. */
export function hostLists({ masters, marathon, metronome, workloads, pools, ...site }: SiteConfig): HostList[] {
    const { analysis, dds, workQueue } = workloads;
    const lists: [ServiceKindName, string[], "hosts" | "members", readonly string[] | undefined][] = [
        ["mesosMaster", ["masters"], "members", masters.members],
        ["marathon", ["marathon"], "members", marathon?.members],
        ["metronome", ["metronome"], "members", metronome?.members],
        ["loadBalancer", ["loadBalancer"], "hosts", site.loadBalancer?.hosts],
        ["nameServer", ["discovery"], "hosts", site.discovery?.hosts],
        ["monitoring", ["monitoring"], "hosts", site.monitoring?.hosts],
        ["analysis", ["workloads", "analysis"], "members", analysis?.members],
        ["dds", ["workloads", "dds"], "members", dds?.members],
        ["workQueueCatalog", ["workloads", "workQueue", "catalog"], "hosts", workQueue?.catalog.hosts],
        ["workQueue", ["workloads", "workQueue"], "members", workQueue?.members],
    ];
    for (const [name, { hosts }] of Object.entries(pools)) lists.push(["mesosAgent", ["pools", name], "hosts", hosts]);
    return lists.flatMap(([role, section, field, names]) =>
        names === undefined ? [] : [{ role, section, names, path: formatPath([...section, field]) }],
    );
}

/** Every `ssh` section of the stack file, with its path. */
export function sshSections({ ssh, hosts }: SiteConfig): { readonly path: string; readonly ssh: SshConfig }[] {
    const ofHosts = Object.entries(hosts).flatMap(([key, entry]) =>
        entry.ssh === undefined ? [] : [{ path: formatPath(["hosts", key, "ssh"]), ssh: entry.ssh }],
    );
    return [{ path: "ssh", ssh }, ...ofHosts];
}

function bastionUses(site: SiteConfig): HostUse[] {
    return sshSections(site).flatMap(({ path, ssh: { bastion = "none" } }): HostUse[] =>
        bastion === "none" ? [] : [{ host: bastion, role: "bastion", section: [], path: `${path}.bastion` }],
    );
}

/** Hosts that are named one by one, where no range is allowed. */
function singleUses({ zookeeper, workloads, autoscaler }: SiteConfig): HostUse[] {
    const members = Object.keys(zookeeper.members ?? {}).map((host): HostUse => ({
        host,
        role: "zookeeper",
        section: ["zookeeper"],
        path: formatPath(["zookeeper", "members", host]),
    }));
    const campaigns = (["validations", "productions"] as const).flatMap((kind) =>
        Object.entries<{ readonly host: string }>(workloads[kind]).map(([name, { host }]): HostUse => {
            const section = ["workloads", kind, name];
            return { host, role: "campaign", section, path: formatPath([...section, "host"]) };
        }),
    );
    const uses = [...members, ...campaigns];
    for (const [name, { host }] of Object.entries(workloads.builds?.deliveries ?? {})) {
        const section = ["workloads", "builds", "deliveries", name];
        uses.push({ host, role: "delivery", section, path: formatPath([...section, "host"]) });
    }
    for (const [name, { host }] of Object.entries(workloads.analysis?.users ?? {})) {
        const section = ["workloads", "analysis", "users", name];
        uses.push({ host, role: "notebook", section, path: formatPath([...section, "host"]) });
    }
    if (autoscaler !== undefined)
        uses.push({ host: autoscaler.host, role: "autoscaler", section: ["autoscaler"], path: "autoscaler.host" });
    if (workloads.builds !== undefined) {
        const section = ["workloads", "builds", "store"];
        uses.push({
            host: workloads.builds.store.host,
            role: "buildStore",
            section,
            path: `${section.join(".")}.host`,
        });
    }
    return uses;
}

/** Every host that runs a service also has a node exporter, if the site is monitored. */
export function hostUses(site: SiteConfig): HostUse[] {
    const services = [
        ...singleUses(site),
        ...hostLists(site).flatMap(({ names, role, section, path: list }) =>
            expandNames(names, list).map(({ name, path }): HostUse => ({ host: name, role, section, path })),
        ),
    ];
    const uses = [...bastionUses(site), ...services];
    if (site.monitoring === undefined) return uses;
    const exporters = [...new Set(services.map(({ host }) => host))].map((host): HostUse => ({
        host,
        role: "nodeExporter",
        section: ["monitoring"],
        path: "monitoring.nodeExporterPort",
    }));
    return [...uses, ...exporters];
}

/** Pool of an agent. */
export const poolOf = ({ role, section }: HostUse): string | undefined =>
    role === "mesosAgent" ? section[1] : undefined;
