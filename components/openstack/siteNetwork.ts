import * as openstack from "@pulumi/openstack";
import type * as pulumi from "@pulumi/pulumi";
import { Lookup } from "../../provider/sdk";
import { numberToAddress, parseCidr } from "../../site/plan/addresses";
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

/**
 * DHCP offers a subnet's gateway as a default route. Without a router that route leads nowhere, and a machine that takes it from an extra
 * network is cut off. Such a subnet gets no gateway, but its first address stays free for one.
 */
function chooseGateway(
    { name, cidr, gateway, routerTo, isExtra }: NetworkPlan,
    project: Project,
): Pick<openstack.networking.SubnetArgs, "gatewayIp" | "noGateway" | "allocationPools"> {
    const range = parseCidr(cidr ?? "");
    if (gateway !== undefined || range === undefined) return { gatewayIp: gateway };
    if (isExtra && routerTo === undefined) {
        const pool = { start: numberToAddress(range.first + 2), end: numberToAddress(range.last - 1) };
        return { noGateway: true, allocationPools: [pool] };
    }
    // Neutron chooses a gateway only for a new subnet.
    const hadNone = project.findRecorded(`subnet-${name}`)?.inputs?.["noGateway"] === true;
    return hadNone ? { gatewayIp: numberToAddress(range.first + 1) } : {};
}

/** Creates a network with a subnet, and a router if the plan has an external network for it. */
export function createNetwork(plan: NetworkPlan, cluster: string, project: Project): SiteNetwork {
    const { cidr, dns, routerTo } = plan;
    const name = networkName(cluster, plan.name);
    const opts = project.childOptions();
    const network = new openstack.networking.Network(scopedName(project, `network-${plan.name}`), { name }, opts);
    const gateway = chooseGateway(plan, project);
    const subnet = new openstack.networking.Subnet(
        scopedName(project, `subnet-${plan.name}`),
        { name, networkId: network.id, ipVersion: 4, cidr, ...gateway, dnsNameservers: [...dns] },
        // A subnet that has a gateway keeps it: somebody may have given it a router by hand.
        { ...opts, ...(gateway.noGateway === true && { ignoreChanges: ["noGateway", "allocationPools"] }) },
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
