/** The labels that decide who may use a port, and whether with TLS. */
import { isIP } from "node:net";
import { basename } from "node:path/posix";
import type { LabelReader } from "./labelReader";

export interface Login {
    readonly realm: string;
    readonly user: string;
    /** Of the password, as crypt(3) writes it. */
    readonly hash: string;
}

export interface Restrictions {
    readonly login?: Login;
    /** Addresses and networks of the clients that are admitted. @default - all */
    readonly networks?: readonly string[];
    /** Set if the load balancer's own port for it speaks TLS. `certificate` is for clients that send no known name. */
    readonly tls?: { readonly certificate?: string };
    readonly redirectsToHttps: boolean;
}

/** What the restrictions depend on. */
interface Circumstances {
    readonly isHttp: boolean;
    readonly hasHostNames: boolean;
    /** Names of the load balancer's certificates; empty if it has no TLS. */
    readonly certificates: readonly string[];
}

/**
 * The formats of crypt(5): SHA-512, SHA-256, MD5, bcrypt, yescrypt as `mkpasswd` writes it, and DES. They are strict, because HAProxy
 * refuses its whole configuration for a hash that crypt(3) does not know. Costs are limited, because it hashes for every request.
 */
const CRYPT_HASHES = [
    /^\$6\$(rounds=[1-9]\d{3,5}\$)?[A-Za-z\d./]{1,16}\$[A-Za-z\d./]{86}$/,
    /^\$5\$(rounds=[1-9]\d{3,5}\$)?[A-Za-z\d./]{1,16}\$[A-Za-z\d./]{43}$/,
    /^\$1\$[A-Za-z\d./]{1,8}\$[A-Za-z\d./]{22}$/,
    /^\$2[aby]\$(0[4-9]|1[0-2])\$[A-Za-z\d./]{53}$/,
    /^\$y\$j9T\$[A-Za-z\d./]{21}[./01]\$[A-Za-z\d./]{43}$/,
    /^[A-Za-z\d./]{13}$/,
];
/** Where marathon-lb keeps the certificate that it was started with. */
const DEFAULT_CERTIFICATE = "/etc/ssl/cert.pem";
const ADD_TLS = "remove `loadBalancer.tls: false`, or the label";

function readLogin(reader: LabelReader, { isHttp }: Circumstances): Login | undefined {
    const text = reader.text("AUTH");
    if (text === undefined) return undefined;
    const [realm = "", user = "", hash = "", ...rest] = text.split(":");
    // Messages leave out the value, which may contain a password.
    const value = undefined;
    if (!isHttp) reader.refuse("AUTH", "passwords need HTTP", { value, fix: `set ${reader.fullName("MODE")} to http` });
    else if (rest.length > 0 || !/^[ -~]+$/.test(realm) || /["'\\]/.test(realm) || !/^[\w.@+-]+$/.test(user))
        reader.reject("AUTH", "this is not a login", {
            value,
            allowed: "REALM:USER:HASH in ASCII, without quotes, and without spaces in USER",
        });
    else if (!CRYPT_HASHES.some((format) => format.test(hash)))
        reader.reject("AUTH", "its third part is not a password hash that HAProxy can check", {
            value,
            fix: "create one with `openssl passwd -6`",
        });
    return { realm, user, hash };
}

function isNetwork(text: string): boolean {
    const [address = "", mask, ...rest] = text.split("/");
    const version = address.includes("%") ? 0 : isIP(address);
    if (version === 0 || rest.length > 0) return false;
    if (mask === undefined || (version === 4 && isIP(mask) === 4)) return true;
    return /^\d+$/.test(mask) && Number(mask) <= (version === 4 ? 32 : 128);
}

function readNetworks(reader: LabelReader): string[] | undefined {
    const name = "BACKEND_NETWORK_ALLOWED_ACL";
    const networks = reader.nonEmptyText(name)?.trim().split(/\s+/);
    const invalid = networks?.find((network) => !isNetwork(network));
    if (invalid !== undefined)
        reader.reject(name, `${JSON.stringify(invalid)} is not an address or a network`, {
            allowed: "a list with spaces, such as 10.1.0.0/16 10.2.0.7",
        });
    return networks;
}

/** Labels cannot name a file of the load balancer's host: it would be neither installed nor renewed. */
function readTls(reader: LabelReader, { certificates }: Circumstances): Restrictions["tls"] {
    const file = reader.nonEmptyText("SSL_CERT");
    if (file === undefined) return undefined;
    const certificate = certificates.find((name) => name === basename(file, ".pem"));
    if (certificates.length === 0) reader.refuse("SSL_CERT", "the load balancers have no TLS", { fix: ADD_TLS });
    else if (certificate === undefined && file !== DEFAULT_CERTIFICATE)
        reader.add("ignored", "SSL_CERT", "this file is not read: the port presents the load balancers' certificates", {
            allowed: [...certificates, DEFAULT_CERTIFICATE].join(", "),
            fix: "add the certificate to loadBalancer.tls.certificates, and put its name here",
        });
    return { certificate };
}

function readRedirect(reader: LabelReader, { hasHostNames, certificates }: Circumstances, hasTls: boolean): boolean {
    const name = "REDIRECT_TO_HTTPS";
    // Without a host name, a port with TLS gets no plain requests.
    if (!reader.flag(name) || (hasTls && !hasHostNames)) return false;
    if (!hasHostNames) reader.refuse(name, "a redirect needs a host name", { fix: `set ${reader.fullName("VHOST")}` });
    else if (certificates.length === 0) reader.refuse(name, "the load balancers have no TLS", { fix: ADD_TLS });
    return true;
}

export function readRestrictions(reader: LabelReader, circumstances: Circumstances): Restrictions {
    const tls = readTls(reader, circumstances);
    return {
        login: readLogin(reader, circumstances),
        networks: readNetworks(reader),
        tls,
        redirectsToHttps: readRedirect(reader, circumstances, tls !== undefined),
    };
}
