import { omitUndefined } from "../../common/json";

/** How to reach a host by SSH. Defaults are those of `ssh` itself. */
export interface Connection {
    /** Address or name. */
    readonly address: string;
    /** Where SSH connects. The ports of services are still reached at `address`. @default - `address` */
    readonly sshAddress?: string;
    /** @default 22 */
    readonly port?: number;
    /** Must be root or have passwordless sudo. @default "root" */
    readonly user?: string;
    /** On the machine that runs Pulumi: absolute, or from `~/` or the project's folder. @default - the agent and keys that `ssh` finds */
    readonly privateKeyFile?: string;
    /** On the machine that runs Pulumi: absolute, or from `~/` or the project's folder. Host keys are always checked. @default - ssh's own files */
    readonly knownHostsFile?: string;
    /** `[user@]host[:port]` of a bastion. @default - none */
    readonly proxyJump?: string;
    /** A host of the site that serves as the bastion. @default - none */
    readonly jump?: Connection & { readonly host: string };
    /** The host's public keys; no others are accepted. @default - those in `knownHostsFile` */
    readonly hostKeys?: readonly string[];
    /** Other hosts of the site are behind this one. @default false */
    readonly isBastion?: boolean;
    /** Hosts that the site's firewall admits. A port that refuses this machine is reached through one of them. @default - none */
    readonly gateways?: readonly (Connection & { readonly host: string })[];
}

/** How to reach the ports of a site. Without a bastion, the user's SSH configuration decides for each address. */
export interface Route extends Pick<
    Connection,
    "proxyJump" | "jump" | "privateKeyFile" | "knownHostsFile" | "gateways"
> {
    /** The bastion is only for ports that cannot be reached without it. @default false */
    readonly tryDirect?: boolean;
}

export const sshAddressOf = ({ address, sshAddress }: Connection): string => sshAddress ?? address;

export const hasBastion = ({ jump, proxyJump }: Route): boolean => jump !== undefined || proxyJump !== undefined;

/**
 * The route to the ports of a host, and of its neighbours.
 *
 * @param host its name. @default - its address
 */
export function routeOf({ gateways, ...connection }: Connection, host = connection.address): Route {
    return omitUndefined({ ...routeViaBastion(connection, host), gateways });
}

function routeViaBastion(connection: Connection, host: string): Route {
    const { jump, proxyJump, privateKeyFile, knownHostsFile, isBastion, ...login } = connection;
    if (jump !== undefined) return { jump };
    const settings = omitUndefined({ proxyJump, privateKeyFile, knownHostsFile });
    // Only virtual machines have `hostKeys`. Their private addresses may belong to something else on this machine's network.
    if (isBastion === true && login.hostKeys !== undefined) return { jump: { host, ...login, ...settings, isBastion } };
    if (isBastion === true) return { jump: { host, ...login, ...settings }, tryDirect: proxyJump === undefined };
    return proxyJump === undefined ? {} : settings;
}

/** Why a connection could not be made. */
export interface SshFailure {
    readonly reason: string;
    readonly fix?: string;
    /** The host key is not the recorded one: another machine may be answering. */
    readonly hasOtherHostKey?: boolean;
    /** The file that has no key of this host yet. */
    readonly missingIn?: string;
    /** The host itself has not answered at all, not even with a refusal. */
    readonly isSilent?: boolean;
}
