/** Addresses of ZooKeeper ensembles: `zk://[user:password@]host:port,host:port/path`, as in the flags of Mesos and Marathon. */

export interface Digest {
    readonly user: string;
    readonly password: string;
}

export interface ZooKeeperAddress {
    /** `host:port` each. */
    readonly servers: readonly string[];
    /** Without a slash at the end; "" for the root. */
    readonly path: string;
    readonly digest?: Digest;
}

/** @throws {Error} when the address is invalid; the message never contains a password */
export function parseZooKeeperAddress(text: string): ZooKeeperAddress {
    // Mesos allows "@" in a password, and Marathon "/".
    const match = /^zk:\/\/(?:([^/]*|[^/:]+:[^@]*)@)?([^/@]+)(\/.*)?$/.exec(text);
    const [, login = "", hosts = "", path = ""] = match ?? [];
    const servers = hosts.split(",").map((server) => (/:\d+$/.test(server) ? server : `${server}:2181`));
    if (match === null || servers.some((server) => server.startsWith(":"))) {
        const shown = text.replace(/\/\/.*@/, "//…@");
        throw new Error(`"${shown}" is not a ZooKeeper address, such as zk://host:2181,host:2181/path`);
    }
    const [, user, password = ""] = /^([^:]+):(.*)$/.exec(login) ?? [];
    return {
        servers,
        path: path.replace(/\/+$/, ""),
        digest: user === undefined ? undefined : { user, password },
    };
}
