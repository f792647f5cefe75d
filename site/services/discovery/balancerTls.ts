/** TLS of the load balancers: what the stack file declares, and what workloads need. */
import type { X509Certificate } from "node:crypto";
import type { NamedCertificate } from "../../../programs/exporter/settings";
import { parseCertificates } from "../../checks/certificates";
import type { SiteConfig } from "../../schema";
import { listNeeds } from "../../workloads/workload";

type TlsConfig = NonNullable<NonNullable<SiteConfig["loadBalancer"]>["tls"]>;

/** Name of the certificate that the site's own authority signs. */
export const SITE_CERTIFICATE = "site";

export interface BalancerTlsPlan {
    readonly port: number;
    readonly given: TlsConfig["certificates"];
    /** Names in the certificate from the site's own authority, besides those of the host; undefined if there is no such certificate. */
    readonly signedNames: readonly string[] | undefined;
}

/** @returns undefined for an invalid text, which the checks report */
function parseLeaf(pem: string): X509Certificate | undefined {
    try {
        return parseCertificates(pem)[0];
    } catch {
        return undefined;
    }
}

const isGivenFor = (given: BalancerTlsPlan["given"], host: string): boolean =>
    Object.values(given).some(
        ({ certificate }) => parseLeaf(certificate)?.checkHost(host.replace("*", "any-name")) !== undefined,
    );

/** The host names that pages and workloads serve only by HTTPS. */
export function listHttpsNames(site: SiteConfig): string[] {
    const domain = site.pages?.domain;
    return [...listNeeds(site, "httpsNames"), ...(domain === undefined ? [] : [domain, `*.${domain}`])];
}

/** The site may have faults. @returns undefined if the load balancers have no TLS */
export function planBalancerTls(site: SiteConfig): BalancerTlsPlan | undefined {
    if (site.loadBalancer?.tls === undefined) return undefined;
    const { port, names, certificates: given } = site.loadBalancer.tls;
    const signed = [...names, ...listHttpsNames(site).filter((name) => !isGivenFor(given, name))];
    return { port, given, signedNames: signed.length > 0 || Object.keys(given).length === 0 ? signed : undefined };
}

/** The first one is presented to clients that send no known name. */
export const listCertificateNames = (tls: BalancerTlsPlan | undefined): string[] =>
    tls === undefined ? [] : [...(tls.signedNames === undefined ? [] : [SITE_CERTIFICATE]), ...Object.keys(tls.given)];

/** Whether a certificate of the load balancers is valid for a host name. A wildcard stands for one label. */
export function hasCertificateFor({ given, signedNames = [] }: BalancerTlsPlan, host: string): boolean {
    const patterns = [host, host.replace(/^[^.]+/, "*")];
    return signedNames.some((name) => patterns.includes(name.toLowerCase())) || isGivenFor(given, host);
}

/** How the exporter gets a load balancer to present each of its certificates; undefined without TLS. */
export function listProbedCertificates(site: SiteConfig): NamedCertificate[] | undefined {
    const tls = planBalancerTls(site);
    if (tls === undefined) return undefined;
    return listCertificateNames(tls).map((name) => {
        const names = parseLeaf(tls.given[name]?.certificate ?? "")?.subjectAltName ?? "";
        return { name, port: tls.port, serverName: /\bDNS:([\w.*-]+)/.exec(names)?.[1]?.replace("*", "any-name") };
    });
}
