/** The secrets of a site that cross the network in plain text. `check` prints them, and the README repeats those that no setting protects. */
import type { SiteConfig } from "./schema";
import type { PlainSecret } from "./workloads/needs";
import { listNeeds } from "./workloads/workload";

const ZOOKEEPER: PlainSecret = {
    what: "ZooKeeper's passwords, and the definitions of apps and jobs that are kept there",
    reason: "the clients in Mesos, Marathon and Metronome have no TLS",
};

const lacksTls = (section: { readonly members?: unknown; readonly tls?: unknown } | undefined): boolean =>
    section?.members !== undefined && section.tls === undefined;

function listOwn({ masters, marathon, metronome, zookeeper }: SiteConfig): PlainSecret[] {
    const hasQuorum = Object.keys(zookeeper.members ?? {}).length > 1;
    const candidates: [boolean, PlainSecret][] = [
        [lacksTls(masters), { what: "Mesos' passwords, and the environments of tasks", setting: "masters.tls" }],
        [lacksTls(marathon), { what: "Marathon's password, and the secrets of apps", setting: "marathon.tls" }],
        [lacksTls(metronome), { what: "the secrets of jobs", setting: "metronome.tls" }],
        [hasQuorum && lacksTls(zookeeper), { what: "ZooKeeper's data between its members", setting: "zookeeper.tls" }],
        [[masters, marathon, metronome].some((section) => section?.members !== undefined), ZOOKEEPER],
    ];
    return candidates.flatMap(([applies, secret]) => (applies ? secret : []));
}

/** Those that a setting would protect come first. */
export const listPlainSecrets = (site: SiteConfig): PlainSecret[] =>
    [...listOwn(site), ...listNeeds(site, "plainSecrets")].sort(
        (a, b) => Number(a.setting === undefined) - Number(b.setting === undefined),
    );

export const describePlainSecret = ({ what, setting, reason }: PlainSecret): string =>
    `${what}; ${setting === undefined ? reason : `remove \`${setting}: false\``}`;
