/** Certificates: those that the site's own authority signs, and those that the stack file gives. */
import { taskCertificateName } from "../../definitions/balancer/labels";
import { BALANCER_NAME, pageCertificateName } from "../../programs/pages/settings";
import type { SiteConfig } from "../schema";
import { BROWSER_DAYS } from "../schema/certificates";
import { listNeeds } from "../workloads/workload";
import { isDnsName } from "./addresses";
import { planBalancerTls } from "../services/discovery/balancerTls";
import type { PlanContext } from "./context";
import { managedFile } from "./files";
import { type Host, resolveMembers } from "./hosts";
import { listPlacedPages } from "./placements";
import { fillSecrets, secretMark, valueMark } from "./secrets";
import type { CertificatesPlan, HostSpec, ManagedFile, QuorumMember, SecretPlan, SitePlan } from "./types";

export type SchedulerTls = NonNullable<NonNullable<SiteConfig["marathon"]>["tls"]>;
type ServerKind = "marathon" | "metronome" | "mesos" | "zookeeper" | "balancer" | "balancer-client" | "task";

/** PEM texts for a server with HTTPS, or the marks of them. */
export interface ServerCertificate {
    /** With the intermediate certificates after it. */
    readonly certificate: string;
    readonly key: string;
    /** Authorities that may have signed the certificates of the service. @default - publicly trusted ones */
    readonly ca?: string;
}

/** Name of the value with the certificates of the site's own authority, including those that are being replaced. */
export const authoritiesValue = "authorities";
/**
 * Keys of the stack's configuration for an authority that was lost with Pulumi's state: the certificates that its hosts still
 * use, with their keys (JSON, secret), and its own certificates (PEM). `pulumi-mesos adopt` writes both.
 */
export const adoptedCertificatesKey = "adopted-certificates";
export const formerAuthoritiesKey = "former-authorities";
/** By the server's name in {@link CertificatesPlan}. */
export type AdoptedCertificates = Readonly<Record<string, { readonly certificate: string; readonly key: string }>>;

export const certificateName = (kind: ServerKind, host: string): string => `${kind}-${host}`;
export const certificateValue = (name: string): string => `certificate-${name}`;
export const privateKeySecret = (name: string): string => `key-${name}`;

/** With a dot, because both names may have dashes. */
export const pageCertificate = (page: string, host: string): string => `page-${page}.${host}`;

/** A key and its certificate in one file. */
export const certificateFile = (name: string, owner?: string): ManagedFile =>
    managedFile(`${secretMark(privateKeySecret(name))}${valueMark(certificateValue(name))}`, "0600", owner);

/** Certificates of the authorities that may have signed a scheduler's. */
export function trustedAuthorities(tls: SchedulerTls | undefined): string | undefined {
    return tls?.issuer === "site" ? valueMark(authoritiesValue) : tls?.ca;
}

export function serverCertificate(kind: ServerKind, tls: SchedulerTls, host: string): ServerCertificate {
    const ca = trustedAuthorities(tls);
    if (tls.issuer !== "site") return { certificate: tls.certificate, key: `${secretMark(tls.keySecret)}\n`, ca };
    const name = certificateName(kind, host);
    return { certificate: valueMark(certificateValue(name)), key: secretMark(privateKeySecret(name)), ca };
}

/** The private key of a certificate in the stack file is one of the stack's secrets. */
export function certificateKeySecrets(tls: SchedulerTls | undefined): SecretPlan[] {
    return tls === undefined || tls.issuer === "site" ? [] : [{ name: tls.keySecret, length: 0, given: true }];
}

type CertificatePlan = CertificatesPlan["servers"][number];
type Hosts = Pick<PlanContext, "site" | "hosts">;

/** Nothing revokes a certificate but a new authority, so by default it lasts as long as the authority. */
const lifetimeDays = ({ certificates }: SiteConfig): number => certificates.days ?? certificates.authority.days;

function planCertificate(
    site: SiteConfig,
    kind: ServerKind,
    { name, address }: QuorumMember,
    furtherNames: readonly string[] = [],
): CertificatePlan {
    // Only browsers and other outside clients check that of a load balancer, so its expiry stops no work.
    const days = Math.min(lifetimeDays(site), kind === "balancer" ? BROWSER_DAYS : Infinity);
    return {
        name: certificateName(kind, name),
        names: [...new Set([address, name, ...furtherNames])],
        days,
    };
}

/** Mesos and ZooKeeper verify a peer by its IP address. The plugin adds that for a host with a DNS name. */
function withOwnAddress(certificate: CertificatePlan, host: Host | undefined): CertificatePlan {
    if (host === undefined || !isDnsName(host.address)) return certificate;
    const { name, connection, offline } = host;
    return { ...certificate, namedHost: { host: name, connection, offline } };
}

/** @returns undefined if no server uses the site's own authority */
export function planCertificates(context: Hosts): CertificatesPlan | undefined {
    const { cluster, certificates } = context.site;
    const servers = [
        ...schedulerCertificates(context, "marathon"),
        ...schedulerCertificates(context, "metronome"),
        ...mesosCertificates(context),
        ...zookeeperCertificates(context),
        ...balancerCertificates(context),
        ...pageCertificates(context),
        ...taskCertificates(context),
    ];
    return servers.length === 0
        ? undefined
        : { authority: { organisation: cluster, ...certificates.authority }, servers };
}

function schedulerCertificates({ site, hosts }: Hosts, kind: "marathon" | "metronome"): CertificatePlan[] {
    const { tls, members = [], frameworkName = kind } = site[kind] ?? {};
    if (tls?.issuer !== "site") return [];
    const serviceNames = site.discovery === undefined ? [] : [`${frameworkName}.${site.discovery.domain}`];
    return resolveMembers(members, hosts).map((member) =>
        planCertificate(site, kind, member, [...serviceNames, ...tls.names]),
    );
}

/** One for each host with a master, an agent, or a scheduler that uses Mesos' library. */
function mesosCertificates({ site, hosts }: Hosts): CertificatePlan[] {
    const { tls, members = [] } = site.masters;
    if (tls === undefined) return [];
    const masters = new Set(resolveMembers(members, hosts).map(({ name }) => name));
    const pools = Object.values(site.pools).flatMap((pool) => pool.hosts);
    const schedulers = [...(site.marathon?.members ?? []), ...(site.metronome?.members ?? [])];
    const users = resolveMembers([...members, ...pools, ...schedulers], hosts);
    return [...new Map(users.map((user) => [user.name, user])).values()].map((user) =>
        withOwnAddress(
            planCertificate(site, "mesos", user, masters.has(user.name) ? tls.names : []),
            hosts.get(user.name),
        ),
    );
}

/** Members connect to each other's addresses and verify the address that a connection comes from. */
function zookeeperCertificates({ site, hosts }: Hosts): CertificatePlan[] {
    const { tls, members = {} } = site.zookeeper;
    if (tls === undefined) return [];
    return resolveMembers(Object.keys(members), hosts).map((member) =>
        withOwnAddress(planCertificate(site, "zookeeper", member), hosts.get(member.name)),
    );
}

function balancerCertificates({ site, hosts }: Hosts): CertificatePlan[] {
    const names = planBalancerTls(site)?.signedNames;
    if (names === undefined) return [];
    return resolveMembers(site.loadBalancer?.hosts ?? [], hosts).map((member) =>
        planCertificate(site, "balancer", member, names),
    );
}

/** Each page has its own, and the load balancers have one with which they call the pages. */
function pageCertificates({ site, hosts }: Hosts): CertificatePlan[] {
    const { tls, domain } = site.pages ?? {};
    const pages = listPlacedPages(site).filter(({ servesSecrets }) => tls !== undefined || servesSecrets === true);
    const days = lifetimeDays(site);
    const balancers = tls === undefined || domain === undefined ? [] : (site.loadBalancer?.hosts ?? []);
    return [
        ...pages.flatMap((page) =>
            resolveMembers(page.hostNames, hosts).map(({ name, address }) => ({
                name: pageCertificate(page.name, name),
                names: [...new Set([address, name, pageCertificateName(page.name)])],
                days,
            })),
        ),
        ...resolveMembers(balancers, hosts).map(({ name }) => ({
            name: certificateName("balancer-client", name),
            names: [BALANCER_NAME],
            days,
        })),
    ];
}

const taskCertificates = ({ site }: Hosts): CertificatePlan[] =>
    listNeeds(site, "tlsTaskNames").map((hostName) => ({
        name: certificateName("task", hostName),
        names: [taskCertificateName(hostName)],
        days: lifetimeDays(site),
    }));

/**
 * The plan for clients that run without the engine.
 * @param authorities certificates of the site's own authority, PEM, which replace their mark
 */
export function withAuthorities(plan: SitePlan, authorities: string): SitePlan {
    const fillMark = (ca: string): string => fillSecrets(ca, { [authoritiesValue]: authorities });
    const fillMember = (member: HostSpec): HostSpec =>
        "tls" in member.service && member.service.tls?.ca !== undefined
            ? { ...member, service: { ...member.service, tls: { ca: fillMark(member.service.tls.ca) } } }
            : member;
    const schedulers = plan.schedulers.map((scheduler) => ({
        ...scheduler,
        ca: scheduler.ca && fillMark(scheduler.ca),
        members: scheduler.members.map(fillMember),
    }));
    const { tls } = plan.masters;
    return { ...plan, masters: { ...plan.masters, tls: tls && { ...tls, ca: fillMark(tls.ca) } }, schedulers };
}
