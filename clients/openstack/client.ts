/** The resources of an OpenStack project. The client creates nothing, and deletes only what an interrupted run has left. */
import { lookUp } from "../../common/lookup";
import { CloudApi, CloudUnreachable } from "./api";
import { type CloudRef, type PluginProject, readCloudSettings } from "./credentials";

export interface CloudResource {
    readonly id: string;
    readonly name: string;
    /** The owner of a resource of Neutron. */
    readonly project_id?: string;
    /** Of a network, the default for its ports. Missing in a cloud without that extension. */
    readonly port_security_enabled?: boolean;
}

export interface Server extends CloudResource {
    readonly status: string;
    readonly metadata: Readonly<Record<string, string>>;
    /** It may have been deleted since. */
    readonly flavor?: { readonly id: string };
    readonly fault?: { readonly message?: string };
}

/**
 * A cloud with `reclaim_instance_interval` keeps a deleted server for that long. It is in no list and counts for no quota, but it answers
 * by its id, and holds its ports and volumes.
 */
export const SOFT_DELETED = "SOFT_DELETED";

/** Whether the answer for an id is a server that nobody has deleted. */
export const isPresent = (server: Server | undefined): server is Server =>
    server !== undefined && server.status !== SOFT_DELETED;

export interface Flavor extends CloudResource {
    readonly vcpus: number;
    /** MiB. */
    readonly ram: number;
}

export interface FloatingIp {
    readonly id: string;
    /** Null for an unused address. */
    readonly port_id: string | null;
}

export interface Port extends CloudResource {
    readonly description: string;
    /** The server that uses the port, or "". */
    readonly device_id: string;
}

export interface Volume extends CloudResource {
    readonly attachments: readonly { readonly server_id: string }[];
}

/** Null stands for any value. */
export interface SecurityGroupRule {
    readonly id: string;
    readonly direction: string;
    readonly ethertype?: string;
    readonly protocol: string | null;
    readonly port_range_min: number | null;
    readonly port_range_max: number | null;
    readonly remote_ip_prefix: string | null;
    readonly remote_group_id: string | null;
    readonly remote_address_group_id?: string | null;
}

export interface Usage {
    /** -1 for no limit. */
    readonly limit: number;
    readonly used: number;
}

/** Service, path and name of the list of each kind. */
const LISTS = {
    image: ["image", "/images", "images"],
    network: ["network", "/networks", "networks"],
    subnet: ["network", "/subnets", "subnets"],
    router: ["network", "/routers", "routers"],
    securityGroup: ["network", "/security-groups", "security_groups"],
    addressGroup: ["network", "/address-groups", "address_groups"],
    volumeType: ["volume", "/types", "volume_types"],
} as const;

export type CloudResourceKind = keyof typeof LISTS;

/** The project of the credentials. */
export interface CloudProject extends CloudResource {
    /** @default - the cloud has no regions */
    readonly region?: string;
    /** Why the OpenStack plugin would use another one. @default - it uses the same */
    readonly conflict?: PluginProject;
}

export interface OpenStack {
    getProject(): Promise<CloudProject>;
    listFlavors(): Promise<Flavor[]>;
    /** @param name a part of the servers' names */
    listServers(name?: string): Promise<Server[]>;
    getServer(id: string): Promise<Server | undefined>;
    /** @returns the output; "" if the server has none or the cloud does not offer it @throws {CloudUnreachable} */
    getConsoleOutput(serverId: string): Promise<string>;
    listResources(kind: CloudResourceKind, name?: string): Promise<CloudResource[]>;
    /** Whether it exists and is active. */
    hasImage(id: string): Promise<boolean>;
    /** Names of the user's key pairs. Those of other members of the project cannot be used. */
    listKeyPairs(): Promise<string[]>;
    /** Names of Nova's zones that are available. */
    listZones(): Promise<string[]>;
    /** Aliases of Neutron's extensions. */
    listNetworkExtensions(): Promise<string[]>;
    listFloatingIps(): Promise<FloatingIp[]>;
    listVolumes(): Promise<Volume[]>;
    listServerGroups(): Promise<CloudResource[]>;
    listSecurityGroupRules(groupId: string): Promise<SecurityGroupRule[]>;
    listPorts(name?: string): Promise<Port[]>;
    getPort(id: string): Promise<Port | undefined>;
    /** The ports that connect a router to a subnet. */
    listRouterPorts(routerId: string, subnetId: string): Promise<CloudResource[]>;
    /** Other properties stay as they are. */
    updateMetadata(serverId: string, metadata: Server["metadata"], removed: readonly string[]): Promise<void>;
    deleteServer(id: string): Promise<void>;
    /** Ends a server that is {@link SOFT_DELETED} for good. */
    forceDeleteServer(id: string): Promise<void>;
    deletePort(id: string): Promise<void>;
    /** @returns the ids of the volumes */
    listAttachedVolumes(serverId: string): Promise<string[]>;
    detachVolume(serverId: string, volumeId: string): Promise<void>;
    /**
     * @returns by resource: instances, cores, ramMiB, serverGroups, volumes, gigabytes, ports, networks, subnets, routers, floatingIps,
     * securityGroups, securityGroupRules. Only the first four are certain: clouds may lack Cinder, or hide the quotas of Neutron.
     * @param onMissing called with the reason when quotas are left out
     */
    getUsage(onMissing?: (reason: string) => void): Promise<Record<string, Usage>>;
}

/** By our name, the service's names of the limit and of its usage. */
const COMPUTE_LIMITS = {
    instances: ["maxTotalInstances", "totalInstancesUsed"],
    cores: ["maxTotalCores", "totalCoresUsed"],
    ramMiB: ["maxTotalRAMSize", "totalRAMUsed"],
    serverGroups: ["maxServerGroups", "totalServerGroupsUsed"],
} as const;
const VOLUME_LIMITS = {
    volumes: ["maxTotalVolumes", "totalVolumesUsed"],
    gigabytes: ["maxTotalVolumeGigabytes", "totalGigabytesUsed"],
} as const;

/** By our name, the service's name. */
const NETWORK_QUOTAS = {
    ports: "port",
    networks: "network",
    subnets: "subnet",
    routers: "router",
    floatingIps: "floatingip",
    securityGroups: "security_group",
    securityGroupRules: "security_group_rule",
} as const;

interface ZoneList {
    readonly availabilityZoneInfo: readonly {
        readonly zoneName: string;
        readonly zoneState: { readonly available: boolean };
    }[];
}

export async function listZones(api: CloudApi): Promise<string[]> {
    const { availabilityZoneInfo } = await api.request<ZoneList>("compute", "/os-availability-zone");
    return availabilityZoneInfo
        .filter(({ zoneState }) => zoneState.available)
        .map(({ zoneName }) => zoneName)
        .sort();
}

export class HttpOpenStack implements OpenStack {
    private readonly api: CloudApi;
    private readonly pluginProject: PluginProject | undefined;

    /** @throws {UserError} when there are no credentials for the project */
    public constructor(ref: CloudRef) {
        const settings = readCloudSettings(ref);
        this.api = new CloudApi(settings);
        this.pluginProject = settings.pluginProject;
    }

    public async getProject(): Promise<CloudProject> {
        const { id, name } = await this.api.getProject();
        const other = this.pluginProject;
        const isSame = other === undefined || (other.id === undefined ? other.name === name : other.id === id);
        return { id, name, region: await this.api.getRegion(), conflict: isSame ? undefined : other };
    }

    public listFlavors(): Promise<Flavor[]> {
        // Only administrators may list private flavors.
        return this.api
            .listAll<Flavor>("compute", "/flavors/detail?is_public=None", "flavors")
            .catch(() => this.api.listAll<Flavor>("compute", "/flavors/detail", "flavors"));
    }

    public listServers(name?: string): Promise<Server[]> {
        const query = name === undefined ? "" : `?name=${encodeURIComponent(name)}`;
        return this.api.listAll("compute", `/servers/detail${query}`, "servers");
    }

    public async getServer(id: string): Promise<Server | undefined> {
        return (await this.api.requestIfExists<{ server: Server }>("compute", `/servers/${id}`))?.server;
    }

    public async getConsoleOutput(serverId: string): Promise<string> {
        const options = { method: "POST", body: { "os-getConsoleOutput": { length: null } } } as const;
        const answer = await this.api
            .request<{ output?: string | null }>("compute", `/servers/${serverId}/action`, options)
            .catch((error: unknown) => {
                if (error instanceof CloudUnreachable) throw error;
                return undefined;
            });
        return answer?.output ?? "";
    }

    public listResources(kind: CloudResourceKind, name?: string): Promise<CloudResource[]> {
        const query = name === undefined ? "" : `?name=${encodeURIComponent(name)}`;
        const [service, path, key] = LISTS[kind];
        return this.api.listAll(service, `${path}${query}`, key);
    }

    public async hasImage(id: string): Promise<boolean> {
        const image = await this.api.requestIfExists<{ status?: string }>("image", `/images/${id}`);
        return image !== undefined && (image.status ?? "active") === "active";
    }

    public async listKeyPairs(): Promise<string[]> {
        const { keypairs } = await this.api.request<{ keypairs: { keypair: { name: string } }[] }>(
            "compute",
            "/os-keypairs",
        );
        return keypairs.map(({ keypair }) => keypair.name);
    }

    public listZones(): Promise<string[]> {
        return listZones(this.api);
    }

    public async listNetworkExtensions(): Promise<string[]> {
        const { extensions } = await this.api.request<{ extensions: { alias: string }[] }>("network", "/extensions");
        return extensions.map(({ alias }) => alias);
    }

    public listFloatingIps(): Promise<FloatingIp[]> {
        return this.api.listAll("network", "/floatingips?fields=id&fields=port_id", "floatingips");
    }

    public listVolumes(): Promise<Volume[]> {
        return this.api.listAll("volume", "/volumes/detail", "volumes");
    }

    public listServerGroups(): Promise<CloudResource[]> {
        return this.api.listAll("compute", "/os-server-groups", "server_groups");
    }

    public listSecurityGroupRules(groupId: string): Promise<SecurityGroupRule[]> {
        const path = `/security-group-rules?security_group_id=${groupId}`;
        return this.api.listAll("network", path, "security_group_rules");
    }

    public listPorts(name?: string): Promise<Port[]> {
        const query = name === undefined ? "" : `&name=${encodeURIComponent(name)}`;
        const path = `/ports?fields=id&fields=name&fields=description&fields=device_id${query}`;
        return this.api.listAll("network", path, "ports");
    }

    public async getPort(id: string): Promise<Port | undefined> {
        return (await this.api.requestIfExists<{ port: Port }>("network", `/ports/${id}`))?.port;
    }

    public listRouterPorts(routerId: string, subnetId: string): Promise<CloudResource[]> {
        const query = `device_id=${routerId}&fixed_ips=${encodeURIComponent(`subnet_id=${subnetId}`)}`;
        return this.api.listAll("network", `/ports?${query}`, "ports");
    }

    public async updateMetadata(
        serverId: string,
        metadata: Server["metadata"],
        removed: readonly string[],
    ): Promise<void> {
        const path = `/servers/${serverId}/metadata`;
        for (const name of removed)
            await this.api.requestIfExists("compute", `${path}/${encodeURIComponent(name)}`, { method: "DELETE" });
        await this.api.request("compute", path, { method: "POST", body: { metadata } });
    }

    public async deleteServer(id: string): Promise<void> {
        await this.api.requestIfExists("compute", `/servers/${id}`, { method: "DELETE" });
    }

    public async forceDeleteServer(id: string): Promise<void> {
        const options = { method: "POST", body: { forceDelete: null } } as const;
        await this.api.requestIfExists("compute", `/servers/${id}/action`, options);
    }

    public async deletePort(id: string): Promise<void> {
        await this.api.requestIfExists("network", `/ports/${id}`, { method: "DELETE" });
    }

    public async listAttachedVolumes(serverId: string): Promise<string[]> {
        const path = `/servers/${serverId}/os-volume_attachments`;
        const answer = await this.api.requestIfExists<{ volumeAttachments: { volumeId: string }[] }>("compute", path);
        return (answer?.volumeAttachments ?? []).map(({ volumeId }) => volumeId);
    }

    public async detachVolume(serverId: string, volumeId: string): Promise<void> {
        const path = `/servers/${serverId}/os-volume_attachments/${volumeId}`;
        await this.api.requestIfExists("compute", path, { method: "DELETE" });
    }

    public async getUsage(onMissing?: (reason: string) => void): Promise<Record<string, Usage>> {
        const usage = await this.readLimits("compute", COMPUTE_LIMITS);
        const volume = (await this.api.hasService("volume")) ? [this.readLimits("volume", VOLUME_LIMITS)] : [];
        for (const part of await Promise.all([...volume, this.readNetworkQuotas()].map(lookUp)))
            if (part.kind === "known") Object.assign(usage, part.value);
            else onMissing?.(part.reason);
        return usage;
    }

    private async readLimits(
        service: "compute" | "volume",
        names: Readonly<Record<string, readonly [string, string]>>,
    ): Promise<Record<string, Usage>> {
        const { limits } = await this.api.request<{ limits: { absolute: Record<string, number> } }>(service, "/limits");
        const usage = Object.entries(names).map(([name, [limit, used]]) => [
            name,
            { limit: limits.absolute[limit] ?? -1, used: limits.absolute[used] ?? 0 },
        ]);
        return Object.fromEntries(usage) as Record<string, Usage>;
    }

    private async readNetworkQuotas(): Promise<Record<string, Usage>> {
        const { id } = await this.api.getProject();
        const path = `/quotas/${id}/details.json`;
        const { quota } = await this.api.request<{
            quota: Record<string, { limit: number; used: number; reserved?: number }>;
        }>("network", path);
        const usage: Record<string, Usage> = {};
        for (const [name, key] of Object.entries(NETWORK_QUOTAS)) {
            const found = quota[key];
            if (found !== undefined) usage[name] = { limit: found.limit, used: found.used + (found.reserved ?? 0) };
        }
        return usage;
    }
}
