/** Makes the site the owner of ZooKeeper's root. */
import type { Connection } from "../../clients/ssh/connection";
import type { Ensemble, RootClient, RootPolicy } from "../../clients/zookeeper/root";
import { firstLine, UserError } from "../../common/errors";
import type { Properties } from "../wire";
import { type Context, diffProperties, type ResourceType, warnKeptAsRecorded } from "./resource";

interface Inputs extends RootPolicy {
    readonly servers: readonly string[];
    readonly connection: Connection;
}

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;
const ensembleOf = ({ servers, connection }: Inputs): Ensemble => ({ servers, route: connection });

export function zookeeperRootType(client: RootClient): ResourceType {
    async function claimRoot(inputs: Inputs, before: Inputs | undefined, context: Context): Promise<void> {
        const claim = await client
            .claimRoot(ensembleOf(inputs), inputs, before && [before.owner])
            .catch((error: unknown) => {
                throw new UserError(
                    `the permissions of ZooKeeper's root cannot be set: ${firstLine(error)}\n  fix: bring the ensemble back, then run up again`,
                );
            });
        // Not an error: a site that runs on such an ensemble must stay manageable.
        if (claim.kind === "refused")
            context.log(
                "warning",
                "ZooKeeper's root belongs to somebody else, and was not changed\n  fix: if that is intended, set zookeeper.root: unmanaged; otherwise see docs/security.md#zookeepers-root",
            );
        else if (claim.sharedFor.length > 0)
            context.log(
                "warning",
                `every client may still create top-level nodes in ZooKeeper, because others use it: ${claim.sharedFor.slice(0, 5).join(", ")}\n  fix: set zookeeper.root to shared or exclusive`,
            );
    }

    return {
        check: () => [],
        diff: (before, after) => diffProperties(before, after, ["servers", "connection"]),
        async create(properties, preview, context) {
            if (!preview) await claimRoot(parseInputs(properties), undefined, context);
            return { id: "/", outputs: {} };
        },
        async update(id, before, properties, preview, context) {
            if (!preview) await claimRoot(parseInputs(properties), parseInputs(before), context);
            return { id, outputs: {} };
        },
        async read(id, properties, outputs, context) {
            const inputs = parseInputs(properties);
            const isOwned = await client.isRootOwned(ensembleOf(inputs), inputs).catch((error: unknown) => {
                warnKeptAsRecorded(context, error, context.name);
                return true;
            });
            if (isOwned) return { id, inputs: properties, outputs };
            context.log("warning", `${context.name}: the permissions of ZooKeeper's root are not as declared`);
            // The owner's password stays in the state: the next update may need it.
            return { id, inputs: { ...properties, mode: "unmanaged" }, outputs };
        },
        // Otherwise the root would stay with a password that is replaced or lost later.
        async delete(_id, properties, _outputs, context) {
            const inputs = parseInputs(properties);
            await client.releaseRoot(ensembleOf(inputs), inputs.owner).catch((error: unknown) => {
                context.log("warning", `ZooKeeper's root keeps its permissions: ${firstLine(error)}`);
            });
        },
    };
}
