/** How a site names and marks its resources in OpenStack. */
import type { OpenStackPlan, SecurityGroupPlan, SecurityRulePlan } from "./types";

/** Marks servers and ports of a site in OpenStack. Only resources with the mark are ever removed as leftovers. */
export function siteMark(cluster: string): string {
    return `pulumi-mesos site ${cluster}`;
}

/** The name in OpenStack of a network that the site creates, and of its subnet and router. */
export function networkName(cluster: string, network: string): string {
    return `${cluster}-${network}`;
}

/**
 * The name of a rule's resource, and then the one that it may have had. A preview must know it, so an assigned address goes by the name
 * of its host. Neutron refuses a second rule with the same content, which is why a new name needs the old one as an alias.
 */
export function nameRule(
    { instances, reserved = [] }: OpenStackPlan,
    { name }: SecurityGroupPlan,
    { protocol, ports: [low, high], remote }: SecurityRulePlan,
): string[] {
    const range = low === high ? `${low}` : `${low}-${high}`;
    const prefix = `${name}-${protocol === "tcp" ? range : `${protocol}-${range}`}-from-`;
    if ("group" in remote) return [prefix + remote.group];
    const machine = [...instances, ...reserved].find(({ address }) => `${address}/32` === remote.cidr);
    if (machine === undefined) return [prefix + remote.cidr];
    const names = [prefix + remote.cidr, prefix + machine.host];
    return machine.isAssigned ? names.reverse() : names;
}
