/** The ports of virtual machines. They outlive the instances, and so do their addresses. */
import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { PORTS } from "../../site/deployed/resources";
import { siteMark } from "../../site/plan/cloudNames";
import type { InstancePlan, OpenStackPlan } from "../../site/plan/types";
import { resolveOutput } from "../shared/outputs";
import { scopedName } from "../shared/scope";
import type { Project } from "./project";
import type { SiteNetwork } from "./siteNetwork";

/** The machine that a port is for. */
export interface PortOwner extends Pick<OpenStackPlan, "cluster" | "extraGroups"> {
    readonly plan: InstancePlan;
    readonly project: Project;
    readonly parent: pulumi.Resource;
}

interface PortRequest {
    /** Name in OpenStack, which the resource's name begins with. */
    readonly name: string;
    readonly network: SiteNetwork;
    /** @default - Neutron assigns one */
    readonly address?: string;
    /** @default - the network's; without an address, any */
    readonly subnet?: pulumi.Input<string>;
}

export const listSecurityGroupIds = ({ plan, project, extraGroups }: PortOwner): pulumi.Input<string>[] => [
    ...plan.securityGroups.map((group) => project.securityGroup(group)),
    ...extraGroups,
];

export function createPort(
    owner: PortOwner,
    { name, network, address, subnet }: PortRequest,
    options: pulumi.CustomResourceOptions = {},
): openstack.networking.Port {
    const { project, parent, cluster } = owner;
    // Without an id, Neutron uses the subnet that contains the address.
    const subnetId = subnet ?? network.subnet ?? "";
    const securityGroupIds = listSecurityGroupIds(owner);
    const shared = name === owner.plan.host ? owner.plan.sharedAddress : undefined;
    return new openstack.networking.Port(
        scopedName(project, `${name}-port`),
        {
            name,
            description: siteMark(cluster),
            // A port that is created before the subnet gets no address.
            networkId:
                (address ?? subnet) === undefined
                    ? pulumi.all([network.id, network.subnet]).apply(([id]) => id)
                    : network.id,
            fixedIps: (address ?? subnet) === undefined ? undefined : [{ ipAddress: address, subnetId }],
            allowedAddressPairs: shared === undefined ? undefined : [{ ipAddress: shared }],
            // Security groups of an instance do not apply to existing ports. If both settings are missing, Neutron adds the
            // project's default group.
            ...(securityGroupIds.length > 0 ? { securityGroupIds } : { noSecurityGroups: true }),
        },
        { ...project.childOptions(), parent, ...project.hooks.port, ...options },
    );
}

/**
 * The first port of a machine without a declared address. It keeps the address that it has, also one that was declared before. In another
 * subnet it is replaced: an update would change the address, and no preview would show that.
 */
export async function createAssignedPort(owner: PortOwner, network: SiteNetwork): Promise<openstack.networking.Port> {
    const { host, failureDomain } = owner.plan;
    const subnet = failureDomain.subnet ?? network.subnet;
    const former = PORTS.read(owner.project.findRecorded(`${host}-port`))?.fixedIps?.[0]?.subnetId ?? "";
    const isMoved = former !== "" && subnet !== undefined && former !== (await resolveOutput(pulumi.output(subnet)));
    const options = isMoved ? { replaceOnChanges: ["fixedIps"] } : { ignoreChanges: ["fixedIps"] };
    return createPort(owner, { name: host, network, subnet }, options);
}
