/** `init --cloud`: the parts of a new stack file that are about OpenStack. */
import type { CloudRef } from "../../clients/openstack/credentials";
import type { OfferedFlavor } from "../../clients/openstack/offer";
import { suggestNetworks } from "../../site/plan/addresses";
import type { SiteAnswers } from "./answers";
import { type CloudChoice, type NetworkChoice, VIRTUAL_AGENTS, VIRTUAL_MASTERS } from "./cloudChoice";
import { formatGroup, quote, type VirtualParts } from "./files";

export interface CloudAnswers extends CloudChoice {
    readonly project: CloudRef;
    /** Networks that may use SSH. */
    readonly admins: readonly string[];
    /** @default - the user has yet to create it */
    readonly publicKey?: string;
}

const PRIVATE_CIDR = "10.55.0.0/24";
const BOOT_VOLUME_GIB = 40;

function renderNetwork(network: NetworkChoice): string {
    if (network.kind === "existing")
        return `{id: ${quote(network.id)}${network.cidrs.length === 1 ? `, cidr: ${network.cidrs.join()}` : ""}} # ${quote(network.name)}`;
    return `{cidr: ${PRIVATE_CIDR}, router: {external: ${quote(network.external)}}} # is created; add \`dns\` if the cloud sets no name servers`;
}

const renderProject = (project: CloudRef): string =>
    Object.entries<string | undefined>({ ...project })
        .flatMap(([field, value]) => (value === undefined ? [] : `${field}: ${quote(value)}`))
        .join(", ");

const renderKeyPair = (name: string, privateKeyFile: string): string =>
    `      keyPairs: {${name}-admin: {publicKeyFile: ${quote(`${privateKeyFile}.pub`)}}} # a team uses ssh.authorizedKeys instead: docs/teamwork.md\n`;

const renderSection = (
    { name, privateKeyFile, masters, agents }: SiteAnswers,
    { project, admins, zones, image, network, publicKey }: CloudAnswers,
): string => `    openstack: # docs/openstack.md
      projects: {main: {${renderProject(project)}}}
      networks:
        lan: ${renderNetwork(network)}
      failureDomains: {${zones.map((zone) => `${quote(zone)}: {}`).join(", ")}}
      images:
        base: {id: ${quote(image.id)}} # ${quote(image.name ?? "")}
${publicKey === undefined ? renderKeyPair(name, privateKeyFile) : ""}    firewall: # docs/security.md
      admins: [${admins.join(", ")}] # the machine that runs Pulumi must be in one of these networks
      hostNetworks: [${suggestNetworks([], [...masters, ...agents]).join(", ")}] # of registered hosts; every address in them may reach the ports for the site's hosts
`;

/** A quarter of the memory and half of the disk are left to the system. */
const renderPool = ({ vcpus, ram, disk }: OfferedFlavor): string => `      virtual:
        hosts: [${formatGroup("vm", VIRTUAL_AGENTS)}]
        resources: {cpus: ${vcpus}, memMiB: ${Math.floor(ram * 0.75)}, diskMiB: ${(disk || BOOT_VOLUME_GIB) * 512}} # of one agent
`;

const numberNames = (prefix: string, count: number): string[] =>
    Array.from({ length: count }, (_, index) => `${prefix}${index + 1}`);

export function renderVirtualParts(site: SiteAnswers, cloud: CloudAnswers): VirtualParts {
    const { zones, flavor, image, network } = cloud;
    const masterCount = site.masters.length === 0 ? VIRTUAL_MASTERS : 0;
    const bastion = network.kind === "private" ? "gate1" : undefined;
    const names = [...numberNames("mesos", masterCount), ...numberNames("vm", VIRTUAL_AGENTS)];
    if (bastion !== undefined) names.push(bastion);
    // The cloud images of these systems refuse root, and have a user of the system's name.
    const imageUser = /debian|ubuntu|almalinux|rocky/i
        .exec(`${image.name ?? ""} ${site.system ?? ""}`)?.[0]
        .toLowerCase();
    const hosts = names.map((name, index) => {
        const fields = [`flavor: ${quote(flavor.name)}`, `zone: ${quote(zones[index % zones.length] ?? "")}`];
        if (imageUser !== undefined && imageUser !== site.user) fields.push(`ssh: {user: ${imageUser}}`);
        if (flavor.disk === 0) fields.push(`bootVolume: {sizeGiB: ${BOOT_VOLUME_GIB}}`);
        if (network.kind === "private" && name === bastion)
            fields.push(`floatingIp: {pool: ${quote(network.external)}}`);
        return `      ${name}: {kind: openstack, ${fields.join(", ")}}\n`;
    });
    return {
        section: renderSection(site, cloud),
        hosts: hosts.join(""),
        pool: renderPool(flavor),
        masterCount,
        bastion,
        publicKey: cloud.publicKey,
    };
}
