import * as openstack from "@pulumi/openstack";
import type * as pulumi from "@pulumi/pulumi";
import { Lookup } from "../../provider/sdk";
import { networkName } from "../../site/plan/cloudNames";
import type { NetworkPlan } from "../../site/plan/types";
import { scopedName } from "../shared/scope";
import type { Project } from "./project";

/** A network of machines, existing or created. */
export interface SiteNetwork {
    readonly id: pulumi.Input<string>;
    /** @default - Neutron chooses the subnet that contains the address */
    readonly subnet?: pulumi.Input<string>;
    /** Interfaces of its router, which must exist before a floating IP address; empty for an existing network. */
    readonly routerInterfaces: readonly pulumi.Resource[];
}

type NetworkReference = NonNullable<NetworkPlan["existing"]>;

/** An existing network. A name is looked up once, an id is used as it is. */
export function findNetwork({ name, subnet }: NetworkPlan, reference: NetworkReference, project: Project): SiteNetwork {
    return { id: findNetworkId(`network-${name}`, reference, project, name), subnet, routerInterfaces: [] };
}

/** @param alias name in the stack file, if it is not the network's own */
function findNetworkId(
    resource: string,
    reference: NetworkReference,
    project: Project,
    alias?: string,
): pulumi.Input<string> {
    if ("id" in reference) return reference.id;
    const { name } = reference;
    const args = { alias: alias ?? name, cloud: project.cloud, name, generation: 1 };
    return new Lookup(scopedName(project, resource), { kind: "network", ...args }, { parent: project }).found;
}

/** Creates a network with a subnet, and a router if the plan has an external network for it. */
export function createNetwork(plan: NetworkPlan, cluster: string, project: Project): SiteNetwork {
    const { cidr, gateway, dns, routerTo } = plan;
    const name = networkName(cluster, plan.name);
    const opts = project.childOptions();
    const network = new openstack.networking.Network(scopedName(project, `network-${plan.name}`), { name }, opts);
    const subnet = new openstack.networking.Subnet(
        scopedName(project, `subnet-${plan.name}`),
        { name, networkId: network.id, ipVersion: 4, cidr, gatewayIp: gateway, dnsNameservers: [...dns] },
        opts,
    );
    if (routerTo === undefined) return { id: network.id, subnet: subnet.id, routerInterfaces: [] };
    const externalNetworkId = findNetworkId(`network-${plan.name}-external`, routerTo, project);
    const router = new openstack.networking.Router(
        scopedName(project, `router-${plan.name}`),
        { name, externalNetworkId },
        opts,
    );
    const routerInterface = new openstack.networking.RouterInterface(
        scopedName(project, `router-${plan.name}-interface`),
        { routerId: router.id, subnetId: subnet.id },
        opts,
    );
    return { id: network.id, subnet: subnet.id, routerInterfaces: [routerInterface] };
}
