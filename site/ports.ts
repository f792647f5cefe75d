/**
 * Where services run, and the ports that they listen on. This one declaration feeds the checks for collisions, the security groups,
 * the hosts' own rules and the list of open ports.
 */
import type { ServiceKindName } from "./serviceKinds";

/** Who needs to reach a port. */
export type Audience =
    /** The site's hosts, administrators and clients, but not its web clients. */
    | "everybody"
    /** Web clients too. Only for HTTP ports at which nobody can run or change anything without a login. */
    | "web"
    /** The whole world, with `firewall.publicApps`; otherwise like `web`. */
    | "public"
    /** The networks of `frontPage.from`, and those who check its health. */
    | "frontPage"
    | "hosts"
    | "hostsAndClients"
    | "people"
    | "monitors"
    | "agentClients"
    | "metronomeClients"
    | "ensemble"
    | "ensembleAndMonitors"
    /** It listens on all addresses, although only its own host needs it. */
    | "ownHost"
    /** It listens on the loopback address. */
    | "loopback";

export interface Port {
    /** Its setting in the placement's section, e.g. "port" or "tls.port". */
    readonly field: string;
    /** A port that the service binds, or a range such as "31000-32000" from which others take theirs; undefined if it is not set. */
    readonly value: number | string | undefined;
    /** If the stack file leaves it to the site, on a single host: the port that it gets where that is free. */
    readonly preferred?: number | undefined;
    /** Added to the setting, for a port that follows from it. @default 0 */
    readonly offset?: number;
    /** It also receives UDP. @default false */
    readonly hasUdp?: true;
    /** An agent offers it to tasks, which may use UDP, or have it forwarded to their containers. @default false */
    readonly isOffered?: true;
    readonly audience: Audience;
    /**
     * No task may connect, not even from a host or a network of its audience. This holds on every host, whatever `firewall` says.
     * `except`: users who may connect from such an agent, besides root, the user for SSH and the audience's services.
     * @default - tasks count as their hosts
     */
    readonly excludesTasks?: { readonly except: readonly string[] } | undefined;
    /** What keeps others from using it, for the list of open ports. */
    readonly protection: string;
    /** @default - the title of the kind of service */
    readonly title?: string;
    /** @default - it serves none of the site's own pages */
    readonly page?: Page | undefined;
}

export interface Page {
    /** Under which the other pages link to it. */
    readonly title: string;
    /** Unique in the site; the first label of its host name below `pages.domain`. */
    readonly name: string;
    /** The system user of its server. */
    readonly user: string;
    /** The front page has the domain itself. @default false */
    readonly isFront?: true;
    /** Package managers read what is below this path, so that never needs a login. @default - none */
    readonly publicPath?: string;
    /** Tasks fetch secrets from it, so it offers HTTPS even with `pages.tls: false`. @default false */
    readonly servesSecrets?: boolean;
    /** Groups whose members may do what its token allows. @default - none */
    readonly owners?: readonly string[] | undefined;
    /** Of the field that names them. */
    readonly ownersPath?: string;
}

/** One section of the stack file that puts something on hosts. */
export interface Placement {
    /** A kind of service, or "task" for an app that is tied to an agent. */
    readonly role: ServiceKindName | "task";
    /** E.g. `["pools", "work"]`. */
    readonly section: readonly string[];
    /** Names and ranges in a list, or a single name; `field` is the setting below the section, e.g. "members". */
    readonly hosts:
        | {
              /** For a service that runs wherever another does. @default - its own */
              readonly section?: readonly string[];
              readonly field: string;
              readonly list: readonly string[];
          }
        | { readonly field: string | readonly string[]; readonly name: string };
    readonly ports: readonly Port[];
}

/** @returns none if the stack file has no such list of hosts */
export function placeOn(
    role: Placement["role"],
    section: readonly string[],
    [field, list]: readonly [string, readonly string[] | undefined],
    ports: readonly Port[],
): Placement[] {
    return list === undefined ? [] : [{ role, section, hosts: { field, list }, ports }];
}

/** A placement on one of its hosts, or a host that is a bastion. */
export interface HostUse extends Pick<Placement, "section" | "ports"> {
    readonly host: string;
    readonly role: Placement["role"] | "bastion";
    /** Where the stack file names the host. */
    readonly path: string;
}

export interface HostPort {
    /** Of its setting. */
    readonly path: string;
    readonly host: string;
    readonly port: number;
}

export const readOnly = "no login, read-only";

/** The port itself or the range; undefined if it is not set. */
export const valueOf = ({ value, offset = 0 }: Port): Port["value"] =>
    typeof value === "number" ? value + offset : value;
