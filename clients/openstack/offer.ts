/** What a project can build a new site from. */
import type { CloudApi } from "./api";
import { type CloudResource, type Flavor, listZones } from "./client";

export interface OfferedFlavor extends Flavor {
    /** GiB; 0 for a flavor that boots from a volume. */
    readonly disk: number;
}

export interface OfferedImage {
    readonly id: string;
    readonly name: string | null;
    readonly created_at: string;
    readonly visibility?: string;
    /** Nova sets one of these two on a copy of a server: "snapshot" or "backup", or the volumes that it has booted from. */
    readonly image_type?: string;
    readonly block_device_mapping?: string;
}

export interface OfferedNetwork extends CloudResource {
    readonly "router:external"?: boolean;
    readonly shared: boolean;
}

export interface OfferedSubnet {
    readonly id: string;
    readonly network_id: string;
    readonly cidr: string;
}

export interface CloudOffer {
    readonly zones: readonly string[];
    readonly flavors: readonly OfferedFlavor[];
    readonly images: readonly OfferedImage[];
    readonly networks: readonly OfferedNetwork[];
    /** Those of IPv4. */
    readonly subnets: readonly OfferedSubnet[];
}

/** @throws {UserError} when a service does not answer, or refuses the credentials */
export async function readOffer(api: CloudApi): Promise<CloudOffer> {
    const [zones, flavors, images, networks, subnets] = await Promise.all([
        listZones(api),
        api.listAll<OfferedFlavor>("compute", "/flavors/detail", "flavors"),
        api.listAll<OfferedImage>("image", "/images?status=active", "images"),
        api.listAll<OfferedNetwork>("network", "/networks", "networks"),
        api.listAll<OfferedSubnet>("network", "/subnets?ip_version=4", "subnets"),
    ]);
    return { zones, flavors, images, networks, subnets };
}
