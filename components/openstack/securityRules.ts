/** The rules of a project's security groups, and the address groups that they refer to. */
import * as pulumi from "@pulumi/pulumi";
import { nameRule } from "../../site/plan/cloudNames";
import type { OpenStackPlan, SecurityRulePlan } from "../../site/plan/types";
import type { Project } from "./project";

// The npm package is older than the plugin: it has no address groups, and its class of rules drops references to them.
const ADDRESS_GROUP = "openstack:networking/addressGroupV2:AddressGroupV2";
const RULE = "openstack:networking/secGroupRule:SecGroupRule";

class CloudResource extends pulumi.CustomResource {}

export function createSecurityRules(plan: OpenStackPlan, project: Project): void {
    const addressGroups = new Map(
        project.selectOwn(plan.addressGroups ?? []).map(({ name, networks }) => {
            const args = { name, description: project.description, addresses: networks };
            return [name, new CloudResource(ADDRESS_GROUP, project.resourceName(name), args, project.childOptions())];
        }),
    );
    if (
        addressGroups.size > 0 &&
        ![...addressGroups.keys()].some((name) => project.findRecorded(project.resourceName(name)))
    )
        void pulumi.log.warn(
            "some clouds accept rules with address groups, but then admit everybody\n  fix: check that port 22 of a machine does not answer outside `admins`; if it does, use `hostNetworks` instead",
            project,
        );
    function remoteArgs({ remote }: SecurityRulePlan): pulumi.Inputs {
        if ("cidr" in remote) return { remoteIpPrefix: remote.cidr };
        const addresses = addressGroups.get(remote.group);
        return addresses
            ? { remoteAddressGroupId: addresses.id }
            : { remoteGroupId: project.securityGroup(remote.group) };
    }
    for (const group of project.selectOwn(plan.securityGroups))
        for (const rule of group.rules) {
            const [name = "", ...former] = nameRule(plan, group, rule).map((one) => project.resourceName(one));
            const args = {
                securityGroupId: project.securityGroup(group.name),
                direction: "ingress",
                ethertype: "IPv4",
                protocol: rule.protocol,
                ...(rule.protocol !== "vrrp" && { portRangeMin: rule.ports[0], portRangeMax: rule.ports[1] }),
                ...remoteArgs(rule),
            };
            new CloudResource(RULE, name, args, {
                ...project.childOptions(),
                // An alias that a preview does not know would break a saved plan.
                aliases: former.filter((alias) => project.findRecorded(alias)).map((alias) => ({ name: alias })),
                // Another host may have got the old address.
                deleteBeforeReplace: former.length > 0 || undefined,
            });
        }
}
