/** `openstack`: projects, networks, failure domains, images, key pairs and security groups. */
import { formatPath } from "../fieldPath";
import { isHostIn, parseCidr } from "../plan/addresses";
import { parsePublicKeys, PUBLIC_KEY_FORM } from "../plan/publicKeys";
import type { SiteConfig } from "../schema";
import { reportUnknownName } from "./names";
import type { CheckInput, Report } from "./report";

export type OpenStackConfig = NonNullable<SiteConfig["openstack"]>;

/** Sections of `openstack` to which others refer by name, with the beginning of their error codes. */
const referenced = {
    projects: { code: "PROJECT", thing: "project" },
    networks: { code: "NETWORK", thing: "network" },
    failureDomains: { code: "FAILURE_DOMAIN", thing: "failure domain" },
    images: { code: "IMAGE", thing: "image" },
    keyPairs: { code: "KEY_PAIR", thing: "key pair" },
} as const;

/** Checks a reference that may be omitted if there is only one possibility. */
export function checkReference(
    section: keyof typeof referenced,
    path: string,
    name: string | undefined,
    config: OpenStackConfig,
    report: Report,
): void {
    const { code, thing } = referenced[section];
    const known = Object.keys(config[section]);
    if (name === undefined && known.length !== 1)
        report.addError(`${code}_MISSING`, path, `must be set, because there is not exactly one ${thing}`, {
            allowed: known.sort().join(", ") || `none is declared under openstack.${section}`,
        });
    if (name !== undefined && !known.includes(name))
        reportUnknownName(`${code}_UNKNOWN`, path, thing, name, known, report);
}

function checkProject(name: string, { projects }: OpenStackConfig, report: Report): void {
    const { cloud, authUrl } = projects[name] ?? {};
    if (authUrl === undefined) return;
    const path = formatPath(["openstack", "projects", name, "authUrl"]);
    if (cloud !== undefined)
        report.addError("CLOUD_TWICE", path, "`clouds.yaml` already has the URL of Keystone", {
            value: authUrl,
            fix: "set either `cloud` or `authUrl`",
        });
    // The state would contain the password of https://user:password@… in plain text.
    if (!/^https?:\/\/[^@\s]+$/.test(authUrl))
        report.addError("AUTH_URL", path, "must be the URL of Keystone, without a user", {
            allowed: "e.g. https://keystone.example.org/v3",
        });
}

/** @returns undefined if the text is faulty, or missing */
export function checkCidr(path: string, cidr: string | undefined, report: Report): ReturnType<typeof parseCidr> {
    const network = cidr === undefined ? undefined : parseCidr(cidr);
    if (cidr !== undefined && network === undefined)
        report.addError("NETWORK_CIDR", path, "is not a network", {
            value: cidr,
            allowed: "an address without bits beyond the prefix, e.g. 10.1.2.0/24",
        });
    return network;
}

function checkNewNetwork(path: string, name: string, config: OpenStackConfig, report: Report): void {
    const { cidr, subnet, project } = config.networks[name] ?? {};
    if (cidr === undefined)
        report.addError("NETWORK_ADDRESSES", path, "a new network needs a range of addresses", {
            fix: "set `cidr`; for an existing network, set `id` or `name`",
        });
    if (subnet !== undefined)
        report.addError("NETWORK_SUBNET", `${path}.subnet`, "a new network gets a new subnet", {
            value: subnet,
            fix: "remove it",
        });
    const projects = Object.keys(config.projects);
    if (project === undefined && projects.length > 1)
        report.addError("PROJECT_MISSING", `${path}.project`, "must be set, because there are several projects", {
            allowed: projects.sort().join(", "),
        });
}

function checkNetwork(name: string, config: OpenStackConfig, report: Report): void {
    const network = config.networks[name];
    if (network === undefined) return;
    const path = formatPath(["openstack", "networks", name]);
    const { id, cidr, gateway, router, project } = network;
    if (project !== undefined) checkReference("projects", `${path}.project`, project, config, report);
    if (id !== undefined && network.name !== undefined)
        report.addError("NETWORK_TWICE", `${path}.name`, "`id` and `name` cannot both be set", {
            value: network.name,
            fix: "remove one of them",
        });
    if (id === undefined && network.name === undefined) checkNewNetwork(path, name, config, report);
    else if (router !== undefined || gateway !== undefined)
        report.addError("NETWORK_OTHERS", path, "an existing network cannot get a router or a gateway here", {
            fix: "remove `router` and `gateway`",
        });
    const range = checkCidr(`${path}.cidr`, cidr, report);
    if (range !== undefined && gateway !== undefined && !isHostIn(range, gateway))
        report.addError("GATEWAY_OUTSIDE", `${path}.gateway`, "is not an address in this network", {
            value: gateway,
            allowed: cidr,
        });
}

function checkFailureDomain(name: string, config: OpenStackConfig, report: Report): void {
    const { zone, network } = config.failureDomains[name] ?? {};
    const path = formatPath(["openstack", "failureDomains", name]);
    // https://github.com/terraform-provider-openstack/terraform-provider-openstack/issues/288
    if ((zone ?? name).includes(":"))
        report.addError(
            "ZONE_HOST",
            zone === undefined ? path : `${path}.zone`,
            "must not name a compute host: Nova reports only the zone, so every run would replace the instance",
            { value: zone ?? name, allowed: "only the zone" },
        );
    checkReference("networks", `${path}.network`, network, config, report);
}

function checkImage(key: string, config: OpenStackConfig, report: Report): void {
    const { id, name, project } = config.images[key] ?? {};
    const path = formatPath(["openstack", "images", key]);
    if (project !== undefined) checkReference("projects", `${path}.project`, project, config, report);
    if ((id === undefined) === (name === undefined))
        report.addError("IMAGE_ID", path, "set either `id` or `name`", {
            allowed: "exactly one of the two",
            fix: id === undefined ? "`openstack image show -f value -c id NAME` prints the id" : "remove `name`",
        });
}

function checkSecurity({ security }: OpenStackConfig, report: Report): void {
    if (!security.manage && security.addressGroups !== undefined)
        report.addWarning(
            "GROUPS_UNMANAGED",
            "openstack.security.addressGroups",
            "has no effect with `manage: false`",
            {
                fix: "remove it",
            },
        );
}

/** Checks `openstack`, and that it is declared if there are hosts of this kind. */
export function checkOpenStack(input: CheckInput, report: Report): void {
    const { openstack: config, hosts, pools } = input.site;
    if (config === undefined) {
        const keys = Object.keys(hosts).filter((key) => hosts[key]?.kind === "openstack");
        if (keys.length > 0)
            report.addError(
                "OPENSTACK_MISSING",
                "openstack",
                "must be set, because there are hosts of kind openstack",
                {
                    value: keys,
                    allowed: "projects, networks, failureDomains, images, keyPairs",
                    fix: "see the example in Pulumi.prod.yaml",
                },
            );
        return;
    }
    for (const name of Object.keys(config.projects)) checkProject(name, config, report);
    for (const name of Object.keys(config.networks)) checkNetwork(name, config, report);
    for (const name of Object.keys(config.failureDomains)) checkFailureDomain(name, config, report);
    for (const name of Object.keys(config.images)) checkImage(name, config, report);
    for (const tier of Object.keys(config.serverGroups))
        if (tier !== "quorum" && pools[tier] === undefined)
            reportUnknownName(
                "SERVER_GROUP_TIER",
                formatPath(["openstack", "serverGroups", tier]),
                "pool",
                tier,
                ["quorum", ...Object.keys(pools)],
                report,
            );
    checkSecurity(config, report);
    for (const [name, { publicKey, publicKeyFile }] of Object.entries(config.keyPairs))
        if (publicKey !== undefined && publicKeyFile !== undefined)
            report.addError("KEY_TWICE", formatPath(["openstack", "keyPairs", name]), "a key pair has only one key", {
                fix: "set either `publicKey` or `publicKeyFile`",
            });
        // The value is not shown: it may be a private key.
        else if (publicKey !== undefined && parsePublicKeys(publicKey) === undefined)
            report.addError(
                "PUBLIC_KEY",
                formatPath(["openstack", "keyPairs", name, "publicKey"]),
                "is not a public key",
                {
                    allowed: PUBLIC_KEY_FORM,
                    fix: "copy the text of the file that ends in .pub, or name that file in `publicKeyFile`",
                },
            );
}
