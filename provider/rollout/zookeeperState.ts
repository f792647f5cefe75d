/** While the password of a part of ZooKeeper changes, servers with the old and with the new one must both have access. */
import type { Credential } from "../../clients/credential";
import { parseZooKeeperAddress } from "../../clients/zookeeper/address";
import type { ZooKeeperClient } from "../../clients/zookeeper/client";
import { firstLine, HostError, UserError } from "../../common/errors";
import { masterPaths } from "../../site/plan/paths";
import type { HostConfigInputs } from "../host/config";
import type { PreparedHost } from "./strategy";

interface OwnedPath {
    readonly servers: readonly string[];
    readonly path: string;
    readonly owner: Credential;
}

/** The part of ZooKeeper that belongs to a scheduler or a master. */
function findOwnedPath({ service, stateOwner, files }: HostConfigInputs): OwnedPath | undefined {
    if ("zookeeper" in service && stateOwner !== undefined) return { ...service.zookeeper, owner: stateOwner };
    const url = service.kind === "mesosMaster" ? files[masterPaths.zk]?.content : undefined;
    if (url === undefined) return undefined;
    try {
        const { servers, path, digest } = parseZooKeeperAddress(url);
        return digest && { servers, path, owner: { principal: digest.user, secret: digest.password } };
    } catch {
        // A refresh may have found a file that was edited by hand.
        return undefined;
    }
}

/**
 * Opens to both passwords what one of them opens. Called before a member changes and until it is healthy; {@link closeZooKeeperState}
 * locks the old password out when all members have changed, and `ZooKeeperOwner` keeps it so.
 */
export async function shareZooKeeperState(
    client: ZooKeeperClient,
    { host, before, config }: PreparedHost,
): Promise<void> {
    const now = findOwnedPath(config);
    const { formerPassword: secret } = config;
    // A new server may be the first to start after a lost one was replaced.
    const former = now && secret !== undefined ? { ...now, owner: { ...now.owner, secret } } : undefined;
    const old = before === undefined ? former : findOwnedPath(before);
    if (old === undefined || now === undefined || old.path !== now.path || old.owner.secret === now.owner.secret)
        return;
    const part = { servers: now.servers, path: now.path, route: config.connection };
    await client.shareOwnership(part, [old.owner, now.owner]).catch((error: unknown) => {
        throw new HostError(
            host,
            "ZooKeeper",
            `cannot give the new password access to ${now.path}: ${(error as Error).message}`,
            "bring the ensemble back, then run again",
        );
    });
}

/**
 * Without access to their part of ZooKeeper, servers can neither lead nor, in the case of masters, join the registry's quorum.
 *
 * @returns false if the password was not renewed for a lost server
 */
export async function lockOutFormerServers(client: ZooKeeperClient, successor: HostConfigInputs): Promise<boolean> {
    const owned = findOwnedPath(successor);
    if (owned === undefined || successor.formerPassword === undefined) return false;
    const { servers, path, owner } = owned;
    await client.takeOwnership({ servers, path, route: successor.connection }, owner).catch((error: unknown) => {
        throw new UserError(
            `cannot revoke the former servers' access to ${path} in ZooKeeper: ${firstLine(error)}\n  fix: bring the ensemble back, then run again`,
        );
    });
    return true;
}

/** A password that was renewed for a lost server is not counted: {@link lockOutFormerServers} follows that server's removal. */
export function changesPassword({ before, config }: Pick<PreparedHost, "before" | "config">): boolean {
    const [old, now] = [before && findOwnedPath(before), findOwnedPath(config)];
    if (old === undefined || now === undefined || config.formerPassword !== undefined) return false;
    return old.path === now.path && old.owner.secret !== now.owner.secret;
}

/** For the time when every member has the new password. The host itself is healthy, so a failure is a warning. */
export async function closeZooKeeperState(
    client: ZooKeeperClient,
    { config, info, warn }: PreparedHost,
): Promise<void> {
    const owned = findOwnedPath(config);
    if (owned === undefined) return;
    const { servers, path, owner } = owned;
    try {
        const count = await client.takeOwnership({ servers, path, route: config.connection }, owner);
        if (count > 0) info(`the previous password no longer gives access to ${count} nodes of ${path}`);
    } catch (error) {
        warn(
            `the previous password still gives access to ${path} in ZooKeeper: ${firstLine(error)}\n  fix: make sure that the stack file has a section \`secrets\`, even an empty one, and run up again`,
        );
    }
}
