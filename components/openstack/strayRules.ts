/** Rules in the site's security groups that the state does not have: added by hand, or left by an interrupted run. */
import * as pulumi from "@pulumi/pulumi";
import type { SecurityGroupRule } from "../../clients/openstack/client";
import { encodeFact } from "../../provider/facts";
import type { SecurityRulePlan } from "../../site/plan/types";

export const ANYWHERE = "0.0.0.0/0";
const PROTOCOLS: Readonly<Record<string, string>> = { 6: "tcp", 17: "udp", 112: "vrrp" };

function describeAccess(protocol: string, [low, high]: readonly [number, number], source: string): string {
    if (protocol !== "tcp" && protocol !== "udp") return `${protocol} from ${source}`;
    return `${low === high ? low : `${low}-${high}`}/${protocol} from ${source}`;
}

/** Rules that Neutron refuses as duplicates of each other have the same text. */
export function describeRule(rule: SecurityGroupRule): string {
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
export const describePlannedRule = (
    { protocol, ports, remote }: SecurityRulePlan,
    findId: (group: string) => string | undefined,
): string => describeAccess(protocol, ports, "cidr" in remote ? remote.cidr : (findId(remote.group) ?? remote.group));

/** It is never deleted: somebody may depend on it, and earlier versions had no other way to open a port. */
export function reportUndeclaredRule(group: string, rule: SecurityGroupRule): void {
    const text = `the undeclared rule ${rule.id} admits ${describeRule(rule)}`;
    void pulumi.log.warn(
        `security group ${group}: ${text}\n  fix: declare it in firewall.ports, or run \`openstack security group rule delete ${rule.id}\``,
    );
    void pulumi.log.debug(encodeFact({ kind: "drift", name: group }, text));
}
