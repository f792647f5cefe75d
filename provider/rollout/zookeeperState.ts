/** While the password of a part of ZooKeeper changes, servers with the old and with the new one must both have access. */
import type { Credential } from "../../clients/credential";
import { parseZooKeeperAddress } from "../../clients/zookeeper/address";
import type { ZooKeeperClient } from "../../clients/zookeeper/client";
import { HostError } from "../../common/errors";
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
 * Opens to both passwords what one of them opens. Called before a member changes and until it is healthy; `ZooKeeperOwner` locks the
 * old password out when all members have changed.
 */
export async function shareZooKeeperState(
    client: ZooKeeperClient,
    { host, before, config }: PreparedHost,
): Promise<void> {
    const [old, now] = [before && findOwnedPath(before), findOwnedPath(config)];
    if (old === undefined || now === undefined || old.path !== now.path || old.owner.secret === now.owner.secret)
        return;
    const part = { servers: now.servers, path: now.path, route: config.connection };
    await client.shareOwnership(part, [old.owner, now.owner]).catch((error: unknown) => {
        throw new HostError(
            host,
            "ZooKeeper",
            `${now.path} cannot be opened to the new password: ${(error as Error).message}`,
            "bring the ensemble back, then run again",
        );
    });
}
