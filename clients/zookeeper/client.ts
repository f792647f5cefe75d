/** What the provisioner needs of ZooKeeper: the role of each member, and the existence and owners of nodes. */
import type { Credential } from "../credential";
import type { Route } from "../ssh/connection";
import { dialPort, prepareWays, probePort, timeoutVia } from "../ssh/dial";
import { type Acl, sharedAcl, soleOwnerAcl } from "./acl";
import type { Digest } from "./address";
import { ERROR_CODE, hasErrorCode } from "./errors";
import { ancestorPaths, changeAcls, readAncestorAcl } from "./owners";
import { type SessionOptions, splitServer, ZooKeeperSession } from "./session";

export type ServerMode = "leader" | "follower" | "observer" | "standalone";

/** All methods with a node throw an error when no server answers. */
export interface ZooKeeperClient {
    /** @returns undefined when the member does not answer or has no quorum */
    getMode(address: string, port: number, route: Route): Promise<ServerMode | undefined>;
    /** @returns undefined when the member is not the leader; "refused" when its configuration does not allow the question */
    countSyncedFollowers(address: string, port: number, route: Route): Promise<number | "refused" | undefined>;
    /** @param servers `host:port` each */
    nodeExists(servers: readonly string[], path: string, route: Route): Promise<boolean>;
    /**
     * Removes a node with all its descendants.
     * @throws {ZooKeeperError} when a node belongs to another owner
     */
    removeSubtree(servers: readonly string[], path: string, owner: Credential, route: Route): Promise<void>;
    /**
     * Gives each of two owners the permissions of both.
     * @returns the number of changed nodes
     * @throws {ZooKeeperError} when a node belongs to neither of them
     */
    shareOwnership(subtree: ZooKeeperSubtree, owners: readonly [Credential, Credential]): Promise<number>;
    /**
     * Moves the permissions that a user has with any password to the current one.
     * @param formerOwners logins that may own the nodes now
     * @returns the number of changed nodes
     * @throws {ZooKeeperError} when a node accepts none of these passwords
     */
    takeOwnership(subtree: ZooKeeperSubtree, owner: Credential, formerOwners?: readonly Credential[]): Promise<number>;
    /** Whether the node and its ancestors accept no other password of their owner, or the node does not exist. */
    isSoleOwner(subtree: ZooKeeperSubtree, owner: Credential): Promise<boolean>;
}

/** A node with all its descendants. */
export interface ZooKeeperSubtree {
    /** `host:port` each. */
    readonly servers: readonly string[];
    readonly path: string;
    readonly route: Route;
}

const ANSWER_MS = 3000;
/** The first servers may be down. */
const OPEN_MS = 10_000;

/** Sends a four-letter word. @returns the answer; undefined when it is not complete in time */
function sendCommand(word: string, address: string, port: number, route?: Route): Promise<string | undefined> {
    return probePort({ address, port, route }, ANSWER_MS, (stream) => {
        let answer = "";
        stream.setEncoding("utf8").on("data", (text: string) => (answer += text));
        stream.write(word);
        return new Promise<string>((resolve) => stream.on("end", () => resolve(answer)));
    }).catch(() => undefined);
}

/** A member's answer to `mntr`. @throws {Error} when it does not answer */
export async function readMonitoringData(address: string, port: number): Promise<string> {
    const answer = await sendCommand("mntr", address, port);
    if (answer === undefined || answer === "") throw new Error("does not answer");
    return answer;
}

/** @param answer to `srvr` */
export function parseMode(answer: string): ServerMode | undefined {
    return /^Mode: (leader|follower|observer|standalone)$/m.exec(answer)?.[1] as ServerMode | undefined;
}

/** @param answer to `mntr` */
export function parseSyncedFollowers(answer: string): number | "refused" | undefined {
    if (answer.includes("not in the whitelist")) return "refused";
    const count = /^zk_synced_followers\t(\d+)/m.exec(answer)?.[1];
    return count === undefined ? undefined : Number(count);
}

/** Options for a session whose servers may be behind a bastion: connections then take longer. */
export function sessionOptionsVia(servers: readonly string[], route: Route, openMs = OPEN_MS): SessionOptions {
    const addDelay = (ms: number): number =>
        Math.max(ms, ...servers.map((server) => timeoutVia(...splitServer(server), route, ms)));
    return {
        servers,
        dial: (host, port) => dialPort(host, port, route),
        async prepare() {
            await Promise.all(servers.map((server) => prepareWays(splitServer(server)[0], route)));
            const greetingMs = addDelay(ANSWER_MS);
            return { greetingMs, timeoutMs: 4 * greetingMs, openTimeoutMs: addDelay(openMs) };
        },
    };
}

export const toDigest = ({ principal, secret }: Credential): Digest => ({ user: principal, password: secret });

export async function withSession<T>(
    options: SessionOptions,
    owners: readonly Credential[],
    work: (session: ZooKeeperSession) => Promise<T>,
): Promise<T> {
    const session = await ZooKeeperSession.open(options);
    try {
        for (const { principal, secret } of owners) await session.authenticate(principal, secret);
        return await work(session);
    } finally {
        await session.close();
    }
}

function changeOwners(
    { servers, route, path }: ZooKeeperSubtree,
    owners: readonly Credential[],
    change: (acl: readonly Acl[]) => Acl[] | undefined,
): Promise<number> {
    const options = sessionOptionsVia(servers, route);
    return withSession(options, owners, (session) => changeAcls(session, path, change));
}

async function removeSubtree(session: ZooKeeperSession, path: string): Promise<void> {
    for (const name of await session.getChildren(path)) await removeSubtree(session, `${path}/${name}`);
    await session.removeNode(path);
}

async function hasSoleOwner(session: ZooKeeperSession, path: string, owner: Digest): Promise<boolean> {
    try {
        const acls = [await session.getAcl(path)];
        for (const ancestor of ancestorPaths(path)) acls.push(await readAncestorAcl(session, ancestor));
        return acls.every((acl) => soleOwnerAcl(acl, owner) === undefined);
    } catch (error) {
        if (hasErrorCode(error, ERROR_CODE.noAuth)) return false;
        if (hasErrorCode(error, ERROR_CODE.noNode)) return true;
        throw error;
    }
}

export const zookeeperClient: ZooKeeperClient = {
    getMode: async (address, port, route) => parseMode((await sendCommand("srvr", address, port, route)) ?? ""),
    countSyncedFollowers: async (address, port, route) =>
        parseSyncedFollowers((await sendCommand("mntr", address, port, route)) ?? ""),
    nodeExists: (servers, path, route) =>
        withSession(sessionOptionsVia(servers, route), [], (session) => session.nodeExists(path)).catch(
            (error: unknown) => {
                // Only an existing node can refuse access.
                if (hasErrorCode(error, ERROR_CODE.noAuth)) return true;
                throw error;
            },
        ),
    removeSubtree: (servers, path, owner, route) =>
        withSession(sessionOptionsVia(servers, route), [owner], async (session) => {
            if (await session.nodeExists(path)) await removeSubtree(session, path);
        }),
    shareOwnership: (subtree, owners) => changeOwners(subtree, owners, (acl) => sharedAcl(acl, owners.map(toDigest))),
    takeOwnership: (subtree, owner, formerOwners = []) =>
        changeOwners(subtree, [owner, ...formerOwners], (acl) => soleOwnerAcl(acl, toDigest(owner))),
    isSoleOwner: ({ servers, route, path }, owner) =>
        withSession(sessionOptionsVia(servers, route), [owner], (session) =>
            hasSoleOwner(session, path, toDigest(owner)),
        ),
};
