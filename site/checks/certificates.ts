/** Certificates and private keys, parsed by Node.js. Nothing is fetched. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { formatCommand } from "../../common/commandText";
import type { Report } from "./report";

const dayMs = 86_400_000;

/** Days before its end at which a certificate deserves a warning: fewer for one with a short lifetime. */
export const warnDays = (lifeDays = Infinity): number => Math.min(21, lifeDays / 4);

/**
 * The certificates of a PEM text, in its order.
 * @throws {Error} if one of them cannot be parsed
 */
export const parseCertificates = (pem: string): X509Certificate[] =>
    (pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []).map(
        (block) => new X509Certificate(block),
    );

/** @returns no certificates if the text has a fault */
function readCertificates(pem: string, path: string, report: Report): X509Certificate[] {
    if (pem.includes("PRIVATE KEY")) {
        report.addError("TLS_CERTIFICATE", path, "a private key does not belong in the stack file", {
            allowed: "only certificates",
            fix: `create a new key, because this one has been disclosed; then run ${formatCommand("config set")} --secret NAME < key.pem, and set keySecret: NAME`,
        });
        return [];
    }
    try {
        const certificates = parseCertificates(pem);
        if (certificates.length > 0) return certificates;
    } catch {
        // Reported below.
    }
    report.addError("TLS_CERTIFICATE", path, "is not a certificate", {
        allowed: "PEM format, which begins with -----BEGIN CERTIFICATE-----",
    });
    return [];
}

const formatDate = (date: string): string => new Date(date).toISOString().slice(0, 10);

/** @param isForBrowsers no part of the site checks it, so its expiry must not stop a deployment or a restore */
function checkValidity(
    { validFrom, validTo }: X509Certificate,
    path: string,
    report: Report,
    isForBrowsers = false,
): void {
    const startMs = Date.parse(validFrom);
    const endMs = Date.parse(validTo);
    if (endMs < Date.now()) {
        const message = `the certificate expired on ${formatDate(validTo)}`;
        report[isForBrowsers ? "addWarning" : "addError"]("TLS_EXPIRED", path, message, {
            fix: "renew it",
        });
    } else if (endMs < Date.now() + warnDays((endMs - startMs) / dayMs) * dayMs)
        report.addWarning("TLS_EXPIRES", path, `the certificate expires on ${formatDate(validTo)}`, {
            fix: "renew it",
        });
    if (startMs > Date.now())
        report.addError("TLS_EXPIRED", path, `the certificate is not valid before ${formatDate(validFrom)}`);
}

/** Whether a chain leads from the certificate over intermediate ones to an authority. */
function isSignedBy(
    certificate: X509Certificate,
    intermediates: readonly X509Certificate[],
    authorities: readonly X509Certificate[],
): boolean {
    const hasSigned = (issuer: X509Certificate): boolean =>
        certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
    if (
        authorities.some((authority) => authority.fingerprint256 === certificate.fingerprint256 || hasSigned(authority))
    )
        return true;
    const next = intermediates.find((issuer) => issuer !== certificate && hasSigned(issuer));
    if (next === undefined) return false;
    const others = intermediates.filter((issuer) => issuer !== next);
    return isSignedBy(next, others, authorities);
}

/** Checks a certificate that the servers at these addresses share. */
export function checkServerCertificate(
    path: string,
    tls: { readonly certificate: string; readonly ca?: string | undefined },
    addresses: readonly string[],
    report: Report,
): void {
    const [certificate, ...intermediates] = readCertificates(tls.certificate, `${path}.certificate`, report);
    const authorities = tls.ca === undefined ? [] : checkAuthorities(`${path}.ca`, tls.ca, report);
    if (certificate === undefined) return;
    checkValidity(certificate, `${path}.certificate`, report);
    const missing = addresses.filter(
        (address) =>
            (isIP(address) === 0 ? certificate.checkHost(address) : certificate.checkIP(address)) === undefined,
    );
    if (missing.length > 0)
        report.addError("TLS_NAMES", `${path}.certificate`, `the certificate does not contain ${missing.join(", ")}`, {
            value: certificate.subjectAltName ?? "no names",
            allowed: "the address of every member as a subject alternative name",
            fix: `subjectAltName=${addresses.map((address) => `${isIP(address) === 0 ? "DNS" : "IP"}:${address}`).join(",")}`,
        });
    if (authorities.length > 0 && !isSignedBy(certificate, intermediates, authorities))
        report.addError("TLS_CHAIN", `${path}.ca`, "none of these authorities has signed the certificate", {
            value: authorities.map(({ subject }) => subject.replaceAll("\n", ", ")).join("; "),
            allowed: `the certificate's issuer: ${certificate.issuer.replaceAll("\n", ", ")}`,
            fix: "put the authority's certificate here, and any intermediate ones after the server's certificate",
        });
}

/** OpenSSL refuses shorter RSA keys at the security level of current systems. */
const MIN_RSA_BITS = 2048;

/** Checks a certificate that a load balancer presents to clients that ask for one of its names. */
export function checkNamedCertificate(path: string, pem: string, report: Report): void {
    const [certificate] = readCertificates(pem, path, report);
    if (certificate === undefined) return;
    checkValidity(certificate, path, report, true);
    const { modulusLength = MIN_RSA_BITS } = certificate.publicKey.asymmetricKeyDetails ?? {};
    if (modulusLength < MIN_RSA_BITS)
        report.addError("TLS_CERTIFICATE", path, `its key has only ${modulusLength} bits, which HAProxy refuses`, {
            allowed: `at least ${MIN_RSA_BITS} bits for RSA`,
            fix: "get a certificate for a new key",
        });
    if (certificate.subjectAltName === undefined)
        report.addError("TLS_NAMES", path, "the certificate contains no host name", {
            value: certificate.subject.replaceAll("\n", ", "),
            allowed: "the host names of apps as subject alternative names",
            fix: "put the server's certificate first, and any intermediate ones after it",
        });
}

/** Checks certificates of authorities. */
export function checkAuthorities(path: string, ca: string, report: Report): X509Certificate[] {
    const authorities = readCertificates(ca, path, report);
    for (const authority of authorities) checkValidity(authority, path, report);
    return authorities;
}

/**
 * What is wrong with a private key; never contains the key.
 * @param certificate PEM
 * @param key PEM
 */
export function findKeyFault(certificate: string, key: string): string | undefined {
    try {
        const privateKey = createPrivateKey(key);
        const [parsed] = parseCertificates(certificate);
        return parsed === undefined || parsed.checkPrivateKey(privateKey)
            ? undefined
            : "it does not belong to the certificate";
    } catch {
        return "it is not a private key in PEM format, or it has a passphrase";
    }
}
