/** A backup can outlive the certificates in its state. A restore renews them before it starts a server with one. */
import type { RecordedResource } from "../../clients/pulumiState";
import { certificateExpiry } from "../../clients/x509/issue";
import { formatCount } from "../../common/wording";
import { AUTHORITIES, CERTIFICATES, readDeployedFile, SERVICES } from "../../site/deployed/resources";
import { agentPaths } from "../../site/plan/paths";

export const CERTIFICATE = "mesos:index:Certificate";
export const AUTHORITY = "mesos:index:CertificateAuthority";

/** A certificate that ends this soon could expire during the restore. */
const MARGIN_MS = 6 * 3_600_000;

const endOf = (resource: RecordedResource): string =>
    (CERTIFICATES.read(resource) ?? AUTHORITIES.read(resource))?.outputs.notAfter ?? "";
const isExpired = (end: string): boolean => Date.parse(end) < Date.now() + MARGIN_MS;

/** @returns the certificates of servers that have expired, or are about to */
export const listExpiredCertificates = (resources: readonly RecordedResource[]): RecordedResource[] =>
    resources.filter((resource) => resource.type === CERTIFICATE && isExpired(endOf(resource)));

/** Judges by the agent's own record, because an interrupted restore may have renewed the certificate without installing it. */
export function isExpiredAgent(resource: RecordedResource): boolean {
    const content = readDeployedFile(SERVICES.read(resource) ?? {}, agentPaths.tls.certificate);
    return content.startsWith("-----BEGIN") && isExpired(certificateExpiry(content));
}

export const hasValidAuthority = (resources: readonly RecordedResource[]): boolean =>
    resources.some((resource) => resource.type === AUTHORITY && Date.parse(endOf(resource)) > Date.now());

/** @returns undefined if no certificate has expired */
export function describeRenewal(resources: readonly RecordedResource[]): string | undefined {
    const ends = listExpiredCertificates(resources).map(endOf).sort();
    if (ends[0] === undefined) return undefined;
    const renewal = `renew ${formatCount(ends.length, "certificate")} (valid until ${ends[0].slice(0, 10)})`;
    return hasValidAuthority(resources) ? renewal : `replace the expired certificate authority, and ${renewal}`;
}
