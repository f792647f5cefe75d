/** A new address may lead to the same server or to another one. Only what the server has tells which. */
import { isRunFor } from "../../common/runContext";
import type { Properties } from "../wire";
import type { Connections, ServerName } from "./connections";
import { requireEmptyVolumesAllowed } from "./marathonVolumes";
import type { Context, ResourceType } from "./resource";
import { listAddresses } from "./sameWork";
import { isKnownAccess, shareAddress, withAccess } from "./serverAccess";

/** @returns the inputs that describe the resource on the server that `inputs` name; undefined if that has none */
async function readQuietly(
    type: ResourceType,
    id: string,
    inputs: Properties,
    context: Context,
): Promise<Properties | undefined> {
    return (await type.read(id, inputs, context.outputs ?? {}, { ...context, log: () => undefined }))?.inputs;
}

/** Whether the server that `inputs` name has the resource as they describe it. */
export async function holds(type: ResourceType, id: string, inputs: Properties, context: Context): Promise<boolean> {
    const found = await readQuietly(type, id, inputs, context);
    return found !== undefined && type.diff(found, inputs, context).changes.length === 0;
}

export function withServerMoves(connections: Connections, server: ServerName, type: ResourceType): ResourceType {
    /** A restore brings the servers' contents along. */
    const hasMoved = (before: Properties, after: Properties): boolean =>
        !isRunFor("repair") &&
        !shareAddress(before, after) &&
        isKnownAccess(server, before) &&
        isKnownAccess(server, after);

    /** If the former server does not answer, a difference from the record counts as drift. */
    async function isOtherServer(id: string, before: Properties, after: Properties, context: Context) {
        const found = await readQuietly(type, id, withAccess(server, before, after), context);
        if (found === undefined) return true;
        if (!(await connections.isServing(server, before))) return false;
        return !(await holds(type, id, withAccess(server, found, before), context));
    }

    return {
        ...type,
        async findOutsideChanges(after, context, before) {
            if (!hasMoved(before, after)) return { changes: [] };
            // Otherwise the engine records the new address at once, and no later run would look.
            const isThere =
                (await connections.isServing(server, after)) && (await holds(type, context.id ?? "", after, context));
            const path = server === "masters" ? ["masters"] : ["server", "urls"];
            return { changes: isThere ? [] : [{ path, kind: "update" }] };
        },

        async update(id, before, after, preview, context) {
            if (!hasMoved(before, after)) return type.update(id, before, after, preview, context);
            const [former, now] = [before, after].map((inputs) => listAddresses(inputs).join(", "));
            if (preview && !(await connections.isServing(server, after))) {
                context.log(
                    "warning",
                    `${id}: ${now} does not answer; if the resource is missing on that server, up creates it there`,
                );
                if (type.diff(before, after, context).changes.length === 0)
                    return { id, outputs: context.outputs ?? {} };
            } else if (await isOtherServer(id, before, after, context)) {
                requireEmptyVolumesAllowed(after, `its new server ${now} does not have it`);
                context.log(
                    "warning",
                    `${id} is created on another server, ${now}. It stays on ${former}, where this stack no longer manages it\n  fix: delete it there; or, to have up do that, remove it from the stack before you change the address`,
                );
                return { ...(await type.create(after, preview, context)), id };
            }
            return type.update(id, before, after, preview, context);
        },
    };
}
