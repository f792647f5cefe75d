/** The files of a new site's repository. */
import { basename } from "node:path";
import { suggestedSources } from "../../site/plan/schedulerInstall";
import { dockerPackages } from "../../site/plan/systems";
import { readPlainScalar } from "../../site/stackFile/engineScalars";
import { PACKAGE } from "../../stack/projectFile";
import type { SiteAnswers } from "./answers";
import { formatDistribution, lacksZooKeeperTls, renderDistribution } from "./distribution";

/** A valid name for a Pulumi project, made from that of its folder. */
export const projectNameFor = (folder: string): string => basename(folder).replace(/[^\w.-]+/g, "-") || "mesos";

export const stackHeader = `# yaml-language-server: $schema=./${PACKAGE}/schema/site.schema.json
# All fields: ${PACKAGE}/docs/reference.md
`;

export const quote = (text: string): string => JSON.stringify(text);

interface NamedHost {
    readonly name: string;
    readonly address: string;
}

const nameHosts = (prefix: string, addresses: readonly string[]): NamedHost[] =>
    addresses.map((address, index) => ({ name: `${prefix}${index + 1}`, address }));

/** `"mesos[1-3]"`, or the single name. */
export const formatGroup = (prefix: string, count: number): string =>
    quote(count === 1 ? `${prefix}1` : `${prefix}[1-${count}]`);

/** The agents' hosts, some of which may also run masters. */
function renderPool(masters: readonly NamedHost[], workers: readonly NamedHost[], agents: readonly string[]): string {
    if (agents.length === 0) return "";
    const shared = masters.filter(({ address }) => agents.includes(address)).map(({ name }) => quote(name));
    const hosts = [...shared, ...(workers.length === 0 ? [] : [formatGroup("worker", workers.length)])];
    return `      work:
        hosts: [${hosts.join(", ")}]
        # For apps in Docker containers; these are the packages of Debian 12 and Ubuntu:
        # containerizers: [docker, mesos]
        # packages: [${dockerPackages.join(", ")}]
        resources: {cpus: 4, memMiB: 8192, diskMiB: 20480} # of one agent
`;
}

/** What virtual machines add to a stack file. The texts are whole, indented lines. */
export interface VirtualParts {
    readonly section: string;
    readonly hosts: string;
    readonly pool: string;
    readonly masterCount: number;
    /** @default - all hosts are reached directly */
    readonly bastion?: string;
    /** @default - the section names the key's file */
    readonly publicKey?: string;
}

const noMachines: VirtualParts = { section: "", hosts: "", pool: "", masterCount: 0 };

/** In the form in which Pulumi writes a stack file, so that \`pulumi config set\` changes nothing else in it. */
export function renderStack(
    { name, masters, agents, user, privateKeyFile, knownHostsFile, system, systems }: SiteAnswers,
    virtual = noMachines,
): string {
    const masterHosts = nameHosts("mesos", masters);
    const workers = nameHosts(
        "worker",
        agents.filter((address) => !masters.includes(address)),
    );
    const hosts = [...masterHosts, ...workers].map((host) => {
        const own = systems?.get(host.address);
        const distribution = own === undefined || own === system ? "" : `, distribution: ${formatDistribution(own)}`;
        // The names are our own invention, so browsers and Marathon could not resolve them if Mesos advertised them.
        return `      ${host.name}: {kind: bareMetal, address: ${quote(host.address)}, hostname: address${distribution}}\n`;
    });
    const masterCount = masters.length + virtual.masterCount;
    const pools = virtual.pool + renderPool(masterHosts, workers, agents);
    const members = Array.from({ length: masterCount }, (_, index) => `mesos${index + 1}: ${index + 1}`).join(", ");
    const knownHosts = knownHostsFile === undefined ? "" : `, knownHostsFile: ${quote(knownHostsFile)}`;
    const bastion = virtual.bastion === undefined ? "" : `, bastion: ${virtual.bastion}`;
    const keys = virtual.publicKey === undefined ? "" : `, authorizedKeys: {admin: ${quote(virtual.publicKey)}}`;
    const hasOldZooKeeper = [system, ...masters.map((address) => systems?.get(address))].some(lacksZooKeeperTls);
    const zookeeperTls = hasOldZooKeeper
        ? "      tls: false # this system's ZooKeeper is too old for it; a `tarball` brings a newer one (docs/runbooks/tls.md)\n"
        : "";
    return `${stackHeader}config:
  pulumi-mesos:site:
    cluster: ${readPlainScalar(name) === name ? name : quote(name)}
    ssh: {user: ${quote(user)}, privateKeyFile: ${quote(privateKeyFile)}${knownHosts}${bastion}${keys}}
${renderDistribution(system)}${virtual.section}    hosts:
${virtual.hosts}${hosts.join("")}    frameworks: {marathon: {roles: [services]}, metronome: {roles: [jobs]}} # their logins and roles in Mesos
    # Marathon and Metronome are optional. Mesosphere's downloads of both are gone, so each needs a source that you can reach.
    # That is an \`image\`, or a \`tarball\` or \`packageFile\` at a URL or in this folder (docs/systems.md).
    # After you uncomment them, \`pulumi-mesos pin\` fetches each source for its checksum.
    # Marathon runs the apps in apps/, and a load balancer serves them. Release builds need it too.
    # This is its makers' image, which we could not try:
    # marathon:
    #   members: [mesos1]
    #   ${suggestedSources.marathon}
    # apps: [apps]
    # loadBalancer: {hosts: [mesos1]}
    # Only the jobs in jobs/ need Metronome. Nobody publishes it any more, so this must be an archive that you have kept or built.
    # It has no password; \`access\` limits who may connect:
    # metronome:
    #   members: [mesos1]
    #   ${suggestedSources.metronome}
    # jobs: [jobs]
    zookeeper:
      members: {${members}}
${zookeeperTls}    masters:
      members: [${formatGroup("mesos", masterCount)}]
${pools === "" ? "" : "    pools:\n"}${pools}`;
}

export const gitignore = "node_modules/\nbackups/\nreports/\nclouds.yaml\nclouds.yml\nsecure.yaml\nsecure.yml\n";

/** For a folder without one, so that everybody who clones the repository gets the same version. */
export const renderPackage = (name: string, source: string): string =>
    `${JSON.stringify({ name, private: true, dependencies: { "pulumi-mesos": source } }, undefined, 2)}\n`;
