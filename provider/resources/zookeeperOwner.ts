/** Restricts a part of ZooKeeper to its owner's current password, so that a previous one no longer opens it. */
import type { Credential } from "../../clients/credential";
import type { Connection } from "../../clients/ssh/connection";
import type { ZooKeeperClient } from "../../clients/zookeeper/client";
import { formatCommand } from "../../common/commandText";
import { firstLine, UserError } from "../../common/errors";
import type { Properties } from "../wire";
import { diffProperties, type ResourceType, warnKeptAsRecorded } from "./resource";

interface Inputs {
    /** `host:port` each. */
    readonly servers: readonly string[];
    readonly path: string;
    readonly owner: Credential;
    /** How to reach the servers where they are behind a bastion. */
    readonly connection: Connection;
    readonly deletesNodes?: boolean;
}

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;

export function zookeeperOwnerType(client: ZooKeeperClient): ResourceType {
    /** @returns how many nodes a previous password opened until now */
    async function claimNodes(properties: Properties, formerOwners: readonly Credential[] = []): Promise<number> {
        const { servers, path, owner, connection } = parseInputs(properties);
        try {
            return await client.takeOwnership({ servers, path, route: connection }, owner, formerOwners);
        } catch (error) {
            throw new UserError(
                `${path} in ZooKeeper cannot be restricted to its owner: ${(error as Error).message}\n  fix: make sure that all of its servers have the current password (${formatCommand("refresh")}), then run up again`,
            );
        }
    }

    return {
        check: () => [],
        diff: (before, after) => diffProperties(before, after, ["servers", "connection"], ["path"]),
        async create(properties, preview) {
            if (!preview) await claimNodes(properties);
            return { id: parseInputs(properties).path, outputs: {} };
        },
        async update(id, before, properties, preview, context) {
            const changed = preview ? 0 : await claimNodes(properties, [parseInputs(before).owner]);
            if (changed > 0)
                context.log(
                    "info",
                    `${context.name}: the previous password no longer gives access to ${changed} nodes of ${id}`,
                );
            return { id, outputs: {} };
        },
        async read(id, properties, outputs, context) {
            const { servers, path, owner, connection } = parseInputs(properties);
            const isSoleOwner = await client
                .isSoleOwner({ servers, path, route: connection }, owner)
                .catch((error: unknown) => {
                    warnKeptAsRecorded(context, error, context.name);
                    return true;
                });
            if (isSoleOwner) return { id, inputs: properties, outputs };
            context.log(
                "warning",
                `${context.name}: ${path} is also accessible with a password other than its owner's`,
            );
            return { id, inputs: { ...properties, owner: { ...owner, secret: "" } }, outputs };
        },
        async delete(id, properties, _outputs, context) {
            const { servers, path, owner, connection, deletesNodes } = parseInputs(properties);
            if (deletesNodes !== true) return;
            await client
                .removeSubtree(servers, path, owner, connection)
                .catch((error: unknown) => context.log("warning", `${id} stays in ZooKeeper: ${firstLine(error)}`));
        },
    };
}
