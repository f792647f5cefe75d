/** TLS of Mesos' masters and agents, and what errors of a TLS connection mean. */

/** `offered`: a server accepts TLS and plain text. `required`: TLS only. */
export type MesosTlsMode = "offered" | "required";

export interface MesosTls {
    readonly mode: MesosTlsMode;
    /** Certificates of the authorities to trust, PEM, or a placeholder for them. */
    readonly ca: string;
}

/** Whether the server may speak plain text only: it closed the connection, or did not answer with TLS. */
export const indicatesPlaintext = (error: NodeJS.ErrnoException | undefined): boolean =>
    /^(ECONNRESET$|EPROTO$|ERR_SSL_)/.test(error?.code ?? "");

/** Node.js' and OpenSSL's codes for a certificate that is not trusted, or does not name the server. */
const CERTIFICATE_ERROR = /^(CERT_|ERR_TLS_CERT_|UNABLE_TO_|DEPTH_ZERO_SELF_SIGNED|SELF_SIGNED_CERT|HOSTNAME_MISMATCH)/;

export const isCertificateError = ({ code = "" }: NodeJS.ErrnoException): boolean => CERTIFICATE_ERROR.test(code);
