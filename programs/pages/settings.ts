/** The files from which the site's pages take their settings. */
import type { Credential } from "../../clients/credential";
import type { Endpoint } from "../../clients/http/group";
import type { MesosTlsMode } from "../../clients/tls";
import type { JsonObject } from "../../common/json";

/** What a host knows about the pages of its site. Programs read it for each page, so a new link restarts none of them. */
export const SITE_PAGES_FILE = "/etc/pulumi-mesos/pages.json";

export interface SitePages {
    readonly site: string;
    /** Its address. @default - the site has none */
    readonly frontPage?: string | undefined;
    readonly pages: readonly { readonly title: string; readonly url: string }[];
    /** @default - people use the same addresses as the site's programs */
    readonly userUrls?: UserUrls | undefined;
}

/** Where people open each page, by the address at which the site's programs find it. Both end with a slash. */
export type UserUrls = Readonly<Record<string, string>>;

/** @param url any address; one that is below no page stays as it is */
export function toUserUrl(url: string, userUrls: UserUrls = {}): string {
    const [, server = "", rest = ""] = /^(http:\/\/[^/]+)\/?(.*)$/s.exec(url) ?? [];
    const known = userUrls[`${server}/`];
    return known === undefined ? url : `${known}${rest}`;
}

/** The files of the page at a port. It has them only if the stack file has `pages`. */
export const pagePaths = (port: number, dir = "/etc/pulumi-mesos") => ({
    /** A {@link PageAccess}. */
    access: `${dir}/page-${port}.json`,
    /** With its certificate. */
    key: `${dir}/page-${port}.pem`,
    authorities: `${dir}/page-${port}-authorities.pem`,
});

export interface PageGroups {
    readonly readers: readonly string[];
    /** They may read too. */
    readonly owners: readonly string[];
    /** The issuer is a Keycloak, which sends the group `physicists` as `/physicists`. @default false */
    readonly arePaths?: boolean;
}

export interface PageAccess {
    /** Tokens are refused over plain HTTP. */
    readonly requiresTls: boolean;
    readonly isBehindBalancers: boolean;
    /** @default - it needs no login */
    readonly groups?: PageGroups | undefined;
    /** What begins with it needs no login either way. @default - none */
    readonly publicPath?: string | undefined;
}

/** Only the certificate with which load balancers call the pages has this name. No DNS has these names (RFC 6761). */
export const BALANCER_NAME = "load-balancer.invalid";
export const pageCertificateName = (page: string): string => `${page}.page.invalid`;

/** The headers in which the load balancers say who is asking. oauth2-proxy sets the name and the groups. */
export const FORWARDED = { address: "X-Client-Address", name: "X-Forwarded-Email", groups: "X-Forwarded-Groups" };

/** A piece of work, such as one campaign, whose state a status page of the site has. */
export interface WorkSubject {
    /** A noun in lower case, e.g. "production". */
    readonly kind: string;
    readonly name: string;
    /** The host of the page. */
    readonly host: string;
    /** Of the page, with a slash at the end. */
    readonly url: string;
    /** What its workload must know of the declaration to read the status. @default - nothing */
    readonly facts?: JsonObject;
}

/** The settings of the front page. They include passwords. */
export interface FrontPageFile {
    readonly site: string;
    readonly listen: { readonly host: string; readonly port: number };
    /** Networks that may read it. */
    readonly from: readonly string[];
    readonly everySec: number;
    readonly mesos: {
        readonly masters: readonly { readonly name: string; readonly address: string; readonly port: number }[];
        readonly credential?: Credential | undefined;
        readonly tls?: { readonly mode: MesosTlsMode; readonly caFile: string } | undefined;
    };
    readonly marathon?: SchedulerAccess | undefined;
    readonly metronome?: (SchedulerAccess & { readonly role: string; readonly frameworkName: string }) | undefined;
    /** URLs of the health ports of the load balancers. @default - the site has none */
    readonly balancers?: readonly string[] | undefined;
    /** Titles of the schedulers that others run. They are not read: their work may be somebody else's. */
    readonly sharedSchedulers: readonly string[];
    readonly frameworks: readonly { readonly title: string; readonly urls: readonly string[] }[];
    readonly work: readonly WorkSubject[];
}

export interface SchedulerAccess extends Pick<Endpoint, "urls" | "username" | "password"> {
    /** Certificates of authorities, PEM. */
    readonly caFile?: string | undefined;
}
