/** Plans the virtual machines of a site and the OpenStack objects that they need. */
import { createHash } from "node:crypto";
import { omitUndefined } from "../../common/json";
import { expandRange } from "../hostRanges";
import type { SiteConfig } from "../schema";
import { uuidPattern } from "../schema/openstack";
import { type Tier, tiers } from "../../common/serviceKind";
import { serviceKinds } from "../serviceKinds";
import { hasPlaceholder } from "../unknownValues";
import type { PlanContext } from "./context";
import { type Host, onlyKey } from "./hosts";
import { stripComments } from "./publicKeys";
import { type GroupedHost, ProjectGroups } from "./securityGroups";
import type { FailureDomainPlan, HostSpec, InstancePlan, NetworkPlan, OpenStackPlan } from "./types";

type OpenStackConfig = NonNullable<SiteConfig["openstack"]>;

/** The name that an entry gives, or the only one in the map; "" if the map has several. */
export function resolveName(name: string | undefined, map: Readonly<Record<string, unknown>>): string {
    return name ?? onlyKey(map) ?? "";
}

export function resolveFailureDomain(config: OpenStackConfig, name: string): FailureDomainPlan | undefined {
    const entry = config.failureDomains[name];
    if (entry === undefined) return undefined;
    const network = resolveName(entry.network, config.networks);
    const subnet = entry.subnet ?? config.networks[network]?.subnet;
    return omitUndefined({ name, zone: entry.zone ?? name, volumeZone: entry.volumeZone, network, subnet });
}

/** The address of a host in a range that pairs with the range of host names. */
export function pairedAddress(range: string | undefined, offset: number): string | undefined {
    return range === undefined ? undefined : expandRange(range).items.find((item) => item.offset === offset)?.text;
}

/** The services of a host, as far as its machine depends on them. */
type HostServices = Pick<GroupedHost, "tiers" | "pools">;

/** Machines of a tier are placed and replaced together: "quorum" for services of the whole site, else the pool's name. */
function replacementTier({ tiers: hostTiers, pools }: HostServices): string {
    return hostTiers.some((tier) => tier !== "agents") ? "quorum" : (pools[0] ?? "");
}

function planInstance(
    site: SiteConfig,
    config: OpenStackConfig,
    host: Host,
    services: HostServices,
    securityGroups: readonly string[],
): InstancePlan | undefined {
    const { vm, offset } = host;
    const failureDomain = resolveFailureDomain(config, host.zone);
    if (vm === undefined || failureDomain === undefined) return undefined;
    const { flavor, bootVolume, dataVolume } = vm;
    const tier = replacementTier(services);
    const shape = JSON.stringify({ flavor, zone: failureDomain.zone, bootVolume });
    return omitUndefined({
        host: host.name,
        project: resolveName(vm.project, config.projects),
        address: host.address,
        isAssigned: vm.address === undefined || undefined,
        sharedAddress: services.tiers.includes("balancers") ? site.loadBalancer?.sharedAddress : undefined,
        failureDomain,
        flavor,
        image: resolveName(vm.image, config.images),
        keyPair: resolveName(vm.keyPair, config.keyPairs),
        metadata:
            vm.metadata &&
            Object.fromEntries(Object.entries(vm.metadata).map(([name, value]) => [name, String(value)])),
        configDrive: vm.configDrive || undefined,
        userData: vm.userData,
        offline: host.offline,
        bootVolume,
        dataVolume,
        extraNetworks: vm.extraNetworks.map(({ network, address }) =>
            omitUndefined({ network, address: pairedAddress(address, offset) }),
        ),
        floatingIpPool: vm.floatingIp?.pool,
        tier,
        securityGroups,
        protect: host.protect,
        connection: host.connection,
        maxUnavailable: tier === "quorum" ? 1 : (site.pools[tier]?.maxUnavailable ?? 1),
        shape: createHash("sha256").update(shape).digest("hex").slice(0, 16),
    });
}

function describeForGroups(config: OpenStackConfig | undefined, host: Host, services: HostServices): GroupedHost {
    const { name, address, vm, offset } = host;
    if (vm === undefined || config === undefined) return { name, address, ranges: [`${address}/32`], ...services };
    const first = { network: resolveFailureDomain(config, host.zone)?.network ?? "", address: vm.address && address };
    const extra = vm.extraNetworks.map((port) => ({ ...port, address: pairedAddress(port.address, offset) }));
    const ranges = [first, ...extra].map((port) =>
        port.address === undefined || hasPlaceholder(port.address)
            ? (config.networks[port.network]?.cidr ?? "0.0.0.0/0")
            : `${port.address}/32`,
    );
    const project = resolveName(vm.project, config.projects);
    return { name, address, isAssigned: vm.address === undefined, project, ranges, ...services };
}

const networkReference = (text: string): { readonly id: string } | { readonly name: string } =>
    uuidPattern.test(text) ? { id: text } : { name: text };

function planNetwork(name: string, config: OpenStackConfig["networks"][string], defaultProject: string): NetworkPlan {
    const { id, name: existingName, project = defaultProject, subnet, cidr, gateway, dns, router } = config;
    const byName = existingName === undefined ? undefined : { name: existingName };
    return {
        name,
        project,
        existing: id === undefined ? byName : { id },
        subnet,
        cidr,
        gateway,
        dns,
        routerTo: router && networkReference(router.external),
    };
}

const listTeamKeys = ({ ssh }: SiteConfig): string[] | undefined =>
    ssh.authorizedKeys && Object.entries(stripComments(ssh.authorizedKeys)).map(([name, key]) => `${key} ${name}`);

/** Without duplicates, in a stable order. */
function sortedUnique<T>(items: readonly T[]): T[] {
    const byText = new Map(items.map((item) => [JSON.stringify(item), item]));
    return [...byText].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, item]) => item);
}

/** The hosts with services, and the bastions in front of them. */
export function listGroupedHosts(
    { site, hosts }: PlanContext,
    services: readonly HostSpec[],
): (GroupedHost & { readonly host: Host })[] {
    const used = servicesByHost(services, hosts);
    return [...hosts.values()].flatMap((host) => {
        const hostServices = used.get(host.name);
        return hostServices === undefined ? [] : { host, ...describeForGroups(site.openstack, host, hostServices) };
    });
}

/**
 * Plans the machines of hosts with services, and of bastions in front of them.
 * @returns undefined for a site without virtual machines
 */
export function planOpenStack(context: PlanContext, services: readonly HostSpec[]): OpenStackPlan | undefined {
    const { site } = context;
    const { openstack: config } = site;
    if (config === undefined) return undefined;
    const members = listGroupedHosts(context, services);
    const projects = sortedUnique(members.flatMap(({ project }) => project ?? []));
    const groups = new Map(
        config.security.manage ? projects.map((name) => [name, new ProjectGroups(site, members, name)]) : [],
    );
    const instances = members.flatMap((member) => {
        const securityGroups = groups.get(member.project ?? "")?.groupsOf(member) ?? [];
        return planInstance(site, config, member.host, member, securityGroups) ?? [];
    });
    if (instances.length === 0) return undefined;
    const addressGroups = [...groups.values()].flatMap((project) => project.addressGroups);
    const images = new Set(instances.map(({ image }) => image));
    const mainNetworks = new Set(instances.map(({ failureDomain }) => failureDomain.network));
    const extraNetworks = new Set(instances.flatMap((one) => one.extraNetworks.map(({ network }) => network)));
    return {
        cluster: site.cluster,
        projects: projects.map((name) =>
            omitUndefined({ name, region: site.place?.regions[name], ...config.projects[name] }),
        ),
        networks: Object.entries(config.networks)
            .filter(([name]) => mainNetworks.has(name) || extraNetworks.has(name))
            .map(([name, network]) => ({
                ...planNetwork(name, network, projects[0] ?? ""),
                ...(!mainNetworks.has(name) && { isExtra: true as const }),
            })),
        images: Object.entries(config.images)
            .filter(([name]) => images.has(name))
            .map(([name, { id, name: imageName, generation, project }]) => ({
                name,
                project: project ?? instances.find(({ image }) => image === name)?.project ?? "",
                id,
                imageName,
                generation,
            })),
        // Key pairs without a key exist already.
        keyPairs: sortedUnique(instances.map(({ keyPair, project }) => ({ keyPair, project })))
            .map(({ keyPair, project }) => ({
                name: keyPair,
                project,
                ...(config.keyPairs[keyPair] ?? { publicKey: listTeamKeys(site)?.join("\n") ?? "" }),
            }))
            .filter(({ publicKey, publicKeyFile }) => publicKey !== undefined || publicKeyFile !== undefined),
        teamKeys: listTeamKeys(site),
        serverGroups: sortedUnique(instances.map(({ tier, project }) => ({ tier, project })))
            .map((group) => ({ ...group, policy: serverGroupPolicy(config, group.tier) }))
            .filter(({ policy }) => policy !== "none"),
        securityGroups: [...groups.values()].flatMap((project) => project.securityGroups),
        addressGroups: addressGroups.length > 0 ? addressGroups : undefined,
        extraGroups: config.security.groups,
        instances,
    };
}

function serverGroupPolicy({ serverGroups }: OpenStackConfig, tier: string): string {
    return serverGroups[tier] ?? (tier === "quorum" ? "soft-anti-affinity" : "none");
}

/** Hosts that need a machine: those with services, and bastions in front of them. */
function servicesByHost(services: readonly HostSpec[], hosts: PlanContext["hosts"]): Map<string, HostServices> {
    const found = new Map<string, HostServices>();
    const addService = (host: string, tier?: Tier, pool?: string): void => {
        const known = found.get(host) ?? { tiers: [], pools: [] };
        found.set(host, {
            tiers: tiers.filter((item) => item === tier || known.tiers.includes(item)),
            pools: pool === undefined ? known.pools : [...known.pools, pool],
        });
    };
    for (const { host, service } of services)
        addService(
            host,
            serviceKinds()[service.kind].securityGroup,
            service.kind === "mesosAgent" ? service.pool : undefined,
        );
    for (const name of [...found.keys()]) {
        const bastion = hosts.get(name)?.bastion;
        if (bastion !== undefined) addService(bastion, "bastions");
    }
    return found;
}
