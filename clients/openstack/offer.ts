/** What a project can build a new site from. */
import type { CloudApi } from "./api";
import type { CloudResource, Flavor } from "./client";

export interface OfferedFlavor extends Flavor {
    /** GiB; 0 for a flavor that boots from a volume. */
    readonly disk: number;
}

export interface OfferedImage {
    readonly id: string;
    readonly name: string | null;
    readonly created_at: string;
}

export interface OfferedNetwork extends CloudResource {
    readonly "router:external"?: boolean;
    readonly shared: boolean;
}

export interface OfferedSubnet {
    readonly id: string;
    readonly network_id: string;
    readonly cidr: string;
    readonly allocation_pools: readonly { readonly start: string; readonly end: string }[];
}

export interface CloudOffer {
    readonly zones: readonly string[];
    readonly flavors: readonly OfferedFlavor[];
    readonly images: readonly OfferedImage[];
    readonly networks: readonly OfferedNetwork[];
    /** Those of IPv4. */
    readonly subnets: readonly OfferedSubnet[];
    /** Of the ports that the project can see. */
    readonly usedAddresses: readonly string[];
}

interface ZoneList {
    readonly availabilityZoneInfo: readonly {
        readonly zoneName: string;
        readonly zoneState: { readonly available: boolean };
    }[];
}

interface PortAddresses {
    readonly id: string;
    readonly fixed_ips: readonly { readonly ip_address: string }[];
}

/** @throws {UserError} when a service does not answer, or refuses the credentials */
export async function readOffer(api: CloudApi): Promise<CloudOffer> {
    const [zoneList, flavors, images, networks, subnets, ports] = await Promise.all([
        api.request<ZoneList>("compute", "/os-availability-zone"),
        api.listAll<OfferedFlavor>("compute", "/flavors/detail", "flavors"),
        api.listAll<OfferedImage>("image", "/images?status=active", "images"),
        api.listAll<OfferedNetwork>("network", "/networks", "networks"),
        api.listAll<OfferedSubnet>("network", "/subnets?ip_version=4", "subnets"),
        api.listAll<PortAddresses>("network", "/ports?fields=id&fields=fixed_ips", "ports"),
    ]);
    const zones = zoneList.availabilityZoneInfo
        .filter(({ zoneState }) => zoneState.available)
        .map(({ zoneName }) => zoneName)
        .sort();
    const usedAddresses = ports.flatMap((port) => port.fixed_ips.map((fixed) => fixed.ip_address));
    return { zones, flavors, images, networks, subnets, usedAddresses };
}
