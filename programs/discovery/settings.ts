/** Settings files of the discovery programs. They hold no passwords and certificates, only the names of files with them. */
import { readFileSync } from "node:fs";
import type { Endpoint } from "../../clients/http/group";
import type { NameSettings } from "./names";

interface MarathonSettings {
    readonly urls: readonly string[];
    /** File with the certificates of authorities, PEM. */
    readonly caFile?: string;
    readonly user?: string;
    readonly passwordFile?: string;
}

interface FollowerSettings {
    readonly marathon: MarathonSettings;
    /** See `FollowOptions`. */
    readonly everyMs: number;
    readonly gatherMs: number;
    readonly agents?: Readonly<Record<string, string>>;
}

export interface BalancerTls {
    /** Port for apps with a host name. */
    readonly port: number;
    /** Files with a key and its certificate, PEM, by name. */
    readonly certificates: Readonly<Record<string, string>>;
    /** File that lists these files, one on each line. The first is for clients that send no known name. */
    readonly list: string;
}

/** One of the site's own pages. */
export interface BalancedPage {
    readonly name: string;
    /** Its name in DNS. */
    readonly host: string;
    readonly servers: readonly { readonly host: string; readonly address: string }[];
    readonly port: number;
    /** Only the server that leads has the page's content. */
    readonly hasLeader: boolean;
    /** What begins with it needs no login. @default - none */
    readonly publicPath?: string | undefined;
}

export interface BalancedPages {
    readonly domain: string;
    readonly list: readonly BalancedPage[];
    /** File with the key and the certificate that the pages know the load balancers by, PEM. */
    readonly certificate: string;
    /** File with the authorities that have signed the pages' certificates. */
    readonly authorities: string;
    /** Where the login proxy listens, and where it hands requests back. @default - there are no logins */
    readonly login?: { readonly proxySocket: string; readonly pagesSocket: string } | undefined;
}

export interface BalancerSettings {
    /** Address to listen on. @default - all */
    readonly address?: string;
    /** Apps with this value of the label HAPROXY_GROUP are served. */
    readonly group: string;
    /** Port for apps with a host name. */
    readonly httpPort: number;
    /** @default - plain text only */
    readonly tls?: BalancerTls;
    /** Port of the load balancer's own health check: GET /healthy. */
    readonly healthPort: number;
    readonly connectTimeoutSec: number;
    readonly idleTimeoutSec: number;
    /** After a reload, existing connections may continue for this time; 0 for no limit. */
    readonly drainSec: number;
    readonly maxConnections: number;
    /** Where browsers are sent that open an address of the load balancer, or one of these names. @default - they get a 503 */
    readonly frontPage?: { readonly url: string; readonly names: readonly string[] };
    /** Only with `tls`. @default - they serve none */
    readonly pages?: BalancedPages;
    /** File with the authorities that have signed the certificates of tasks. @default - no task has one */
    readonly taskAuthorities?: string | undefined;
}

export interface HaproxyPaths {
    /** HAProxy's configuration file. */
    readonly file: string;
    /** Socket of HAProxy's master process. */
    readonly socket: string;
    readonly program: string;
}

export const reportSocketOf = ({ file }: HaproxyPaths): string => `${file}.sock`;

export interface LoadBalancerFile extends FollowerSettings {
    readonly balancer: BalancerSettings;
    readonly place: HaproxyPaths;
    /** Other load balancers serve while this one stops. @default false */
    readonly hasPeers?: boolean;
    /** @default - none */
    readonly sharedAddress?: string;
}

export interface NamesFile extends FollowerSettings {
    readonly names: NameSettings;
    readonly listen: { readonly address: string; readonly port: number };
    /** ZooKeeper path at which the masters elect their leader: `zk://host:port,…/mesos`. */
    readonly masters: string;
    /** File for the last known apps. */
    readonly savedFile: string;
    /** Ports of the agents that firewalls leave open. Nothing needs to listen there. */
    readonly probePorts: readonly number[];
}

export const readSettings = (file: string): unknown => JSON.parse(readFileSync(file, "utf8"));

export function readEndpoint({ urls, caFile, user, passwordFile }: MarathonSettings): Endpoint {
    const ca = caFile === undefined ? undefined : readFileSync(caFile, "utf8");
    if (user === undefined || passwordFile === undefined) return { urls, ca };
    return { urls, ca, username: user, password: readFileSync(passwordFile, "utf8").trim() };
}
