/** Compares the planned security groups with the quotas that Neutron has unless its operators change them. */
import { type Issue, makeIssue } from "../../common/issue";
import { suggestNetworks } from "../plan/addresses";
import { expandHosts } from "../plan/hosts";
import { DEFAULT_GROUP_RULES } from "../plan/securityRules";
import type { SitePlan } from "../plan/types";
import type { SiteConfig } from "../schema";

/** neutron/conf/quota.py */
const STOCK = { groups: 10, rules: 100 };
/** Every project has the group `default`. */
const USED = { groups: 1, rules: 4 };

/** @returns warnings, for a site that can still choose fewer rules */
export function checkStockQuotas(site: SiteConfig, { openstack }: SitePlan): Issue[] {
    const { hostNetworks } = site.firewall;
    const addressGroups = site.openstack?.security.addressGroups;
    if (openstack === undefined || hostNetworks !== undefined || addressGroups !== undefined) return [];
    return openstack.projects.flatMap(({ name }) => {
        const own = openstack.securityGroups.filter(({ project }) => project === name);
        const groups = own.length + USED.groups;
        const rules = own.reduce((sum, group) => sum + group.rules.length + DEFAULT_GROUP_RULES, USED.rules);
        if (groups <= STOCK.groups && rules <= STOCK.rules) return [];
        const networks = suggestNetworks(
            openstack.networks.flatMap(({ cidr }) => cidr ?? []),
            Array.from(expandHosts(site).hosts.values(), ({ address }) => address),
        );
        const message = `the project ${name} needs ${rules} rules in ${groups} security groups`;
        return makeIssue("STOCK_QUOTA", "openstack.security", message, {
            allowed: `${STOCK.rules} rules and ${STOCK.groups} groups, unless its quotas were raised`,
            fix: `admit the hosts' networks as a whole with \`firewall.hostNetworks: [${networks.join(", ")}]\`; to keep these rules, write \`addressGroups: false\``,
        });
    });
}
