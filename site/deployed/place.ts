/** Where a site lives in OpenStack, as far as its declaration leaves that open. */
import type { RecordedResource } from "../../clients/pulumiState";
import { CLOUD_PROJECTS, PORTS } from "./resources";

export interface Place {
    /** Those of the ports, by their names. A host's first port has the name of the host. */
    readonly addresses: Readonly<Record<string, string | undefined>>;
    /** By the stack file's name for the project; empty for the first region in Keystone's catalog. */
    readonly regions: Readonly<Record<string, string | undefined>>;
    /** `PROJECT-NAME` of the security groups that exist. */
    readonly securityGroups: readonly string[];
}

interface PlacedResource extends Pick<RecordedResource, "urn" | "type" | "provider"> {
    readonly outputs?: Readonly<Record<string, unknown>>;
}

/** In the state during a restore, in place of the address of a server that has moved and has no new one yet. */
export const MOVED = "moved.invalid";

export const PORT_TYPE = "openstack:networking/port:Port";

/** Without the name of the site. */
export const localName = ({ urn }: Pick<RecordedResource, "urn">): string => urn.slice(urn.lastIndexOf(":") + 1);

/** @param allFixedIps the output of a port, which may have IPv6 addresses too */
export const findPortAddress = (allFixedIps: unknown): string | undefined =>
    [allFixedIps].flat().find((one): one is string => typeof one === "string" && /^[\d.]+$/.test(one));

/** @param resources those of one site */
export function readPlace(resources: readonly PlacedResource[]): Place {
    const addresses: Record<string, string | undefined> = {};
    const regions: Record<string, string | undefined> = {};
    for (const { outputs } of CLOUD_PROJECTS.list(resources))
        if (outputs.project !== undefined && outputs.region) regions[outputs.project] = outputs.region;
    for (const { resource, outputs } of PORTS.list(resources)) {
        // A port that awaits its deletion comes after its successor.
        addresses[localName(resource).replace(/-port$/, "")] ??= findPortAddress(outputs.allFixedIps);
        // In the states of released versions, only the OpenStack plugin has recorded the region.
        const project = /:openstack:Project\$.*:openstack-([^:]+)::/.exec(resource.provider ?? "")?.[1];
        if (project !== undefined && outputs.region !== undefined) regions[project] ??= outputs.region;
    }
    const securityGroups = resources
        .filter(({ type }) => type === "openstack:networking/secGroup:SecGroup")
        .map(localName);
    return { addresses, regions, securityGroups };
}
