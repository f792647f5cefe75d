/** The rules of a project's security groups, and the address groups that they refer to. */
import * as pulumi from "@pulumi/pulumi";
import type { SecurityGroupRule } from "../../clients/openstack/client";
import { encodeFact } from "../../provider/facts";
import { nameRule } from "../../site/plan/cloudNames";
import type { OpenStackPlan, SecurityGroupPlan, SecurityRulePlan } from "../../site/plan/types";
import { oncePerRun, readOwnResources } from "../shared/ownState";
import type { CloudState } from "./clouds";
import type { Project } from "./project";

// The npm package is older than the plugin: it has no address groups, and its class of rules drops references to them.
const ADDRESS_GROUP = "openstack:networking/addressGroupV2:AddressGroupV2";
const RULE = "openstack:networking/secGroupRule:SecGroupRule";

class CloudResource extends pulumi.CustomResource {}

/** A program may add rules of its own to the site's groups, so the whole state counts. */
const listRecordedIds = oncePerRun(() => {
    const state = readOwnResources();
    return new Set(state instanceof Error ? [] : state.map(({ id }) => id));
});

const ANYWHERE = "0.0.0.0/0";
const PROTOCOLS: Readonly<Record<string, string>> = { 6: "tcp", 17: "udp", 112: "vrrp" };

function describeAccess(protocol: string, [low, high]: readonly [number, number], source: string): string {
    if (protocol !== "tcp" && protocol !== "udp") return `${protocol} from ${source}`;
    return `${low === high ? low : `${low}-${high}`}/${protocol} from ${source}`;
}

/** Rules that Neutron refuses as duplicates of each other have the same text. */
function describeRule(rule: SecurityGroupRule): string {
    const protocol = rule.protocol ?? "everything";
    const network =
        rule.remote_ip_prefix?.replace(/^[\d.]+$/, "$&/32") ?? (rule.ethertype === "IPv6" ? "::/0" : ANYWHERE);
    const access = describeAccess(
        PROTOCOLS[protocol] ?? protocol,
        [rule.port_range_min ?? 1, rule.port_range_max ?? 65535],
        rule.remote_group_id ?? rule.remote_address_group_id ?? network,
    );
    return rule.ethertype === "IPv6" ? `${access} over IPv6` : access;
}

/** @param findId of a group, by its name */
const describePlannedRule = (
    { protocol, ports, remote }: SecurityRulePlan,
    findId: (group: string) => string | undefined,
): string => describeAccess(protocol, ports, "cidr" in remote ? remote.cidr : (findId(remote.group) ?? remote.group));

/** It is never deleted: somebody may depend on it, and earlier versions had no other way to open a port. */
function reportUndeclaredRule(group: string, rule: SecurityGroupRule): void {
    const text = `the undeclared rule ${rule.id} admits ${describeRule(rule)}`;
    void pulumi.log.warn(
        `security group ${group}: ${text}\n  fix: declare it in firewall.ports, or run \`openstack security group rule delete ${rule.id}\``,
    );
    void pulumi.log.debug(encodeFact({ kind: "drift", name: group }, text));
}

/** An existing rule that equals a declared one is taken over. Others are reported. */
export function createSecurityRules(
    plan: OpenStackPlan,
    project: Project,
    existing: Promise<CloudState["rules"]>,
): void {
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
    const findId = (name: string): string | undefined => project.findRecorded(project.resourceName(name))?.id;
    function createRule(group: SecurityGroupPlan, rule: SecurityRulePlan, strayId?: string): void {
        const [name = "", ...former] = nameRule(plan, group, rule).map((one) => project.resourceName(one));
        const args = {
            securityGroupId: project.securityGroup(group.name),
            direction: "ingress",
            ethertype: "IPv4",
            protocol: rule.protocol,
            ...(rule.protocol !== "vrrp" && { portRangeMin: rule.ports[0], portRangeMax: rule.ports[1] }),
            ...remoteArgs(rule),
        };
        const isOpen = "cidr" in rule.remote && rule.remote.cidr === ANYWHERE;
        new CloudResource(RULE, name, args, {
            ...project.childOptions(),
            import: strayId,
            // A rule that was taken over may have a description, and other spellings of what its name stands for.
            ignoreChanges: [
                "description",
                "protocol",
                "portRangeMin",
                "portRangeMax",
                ...(isOpen ? ["remoteIpPrefix"] : []),
            ],
            // An alias that a preview does not know would break a saved plan.
            aliases: former.filter((alias) => project.findRecorded(alias)).map((alias) => ({ name: alias })),
            // Another host may have got the old address.
            deleteBeforeReplace: former.length > 0 || undefined,
        });
    }
    for (const group of project.selectOwn(plan.securityGroups))
        void existing.then((rules) => {
            const strays = (rules[findId(group.name) ?? ""] ?? []).filter(({ id }) => !listRecordedIds().has(id));
            const undeclared = new Map(strays.map((rule) => [describeRule(rule), rule]));
            for (const rule of group.rules) {
                const text = describePlannedRule(rule, findId);
                const isRecorded = nameRule(plan, group, rule).some(findId);
                createRule(group, rule, isRecorded ? undefined : undeclared.get(text)?.id);
                undeclared.delete(text);
            }
            for (const rule of undeclared.values()) reportUndeclaredRule(group.name, rule);
        });
}
