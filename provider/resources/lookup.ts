/**
 * An image or a network of OpenStack, by id or by name. The id is recorded and stays the same until `generation` changes: an image
 * that is renamed, replaced or deleted replaces no host.
 */
import type { CloudResourceKind, OpenStack } from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import { firstLine, UserError } from "../../common/errors";
import { UNKNOWN } from "../../common/json";
import { suggestName } from "../../common/nearest";
import type { Properties } from "../wire";
import { checkThat, type Context, keptInState, type ResourceType, type State } from "./resource";

interface Inputs {
    readonly kind: CloudResourceKind;
    /** The name in the stack file. */
    readonly alias: string;
    readonly cloud: CloudRef;
    /** The id, where the stack file gives it. */
    readonly given?: string;
    readonly name?: string;
    readonly generation: number;
}

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;

/** The cloud was asked, and has no such thing or several. */
class AmbiguousName extends UserError {}

const MAX_NAMES = 12;

/** Some names for a message, and how many more there are. */
export const listNames = (names: readonly string[]): string =>
    names.length > MAX_NAMES
        ? [...names.slice(0, MAX_NAMES), `and ${names.length - MAX_NAMES} more`].join(", ")
        : names.join(", ");

/** @throws {UserError} when there is not exactly one */
export async function findIdByName(openstack: OpenStack, kind: CloudResourceKind, name: string): Promise<string> {
    const found = await openstack.listResources(kind, name);
    const [only] = found;
    if (only !== undefined && found.length === 1) return only.id;
    if (found.length > 1)
        throw new AmbiguousName(
            `${found.length} ${kind}s are called "${name}": ${found.map(({ id }) => id).join(", ")}\n  fix: give the id of the right one`,
        );
    const all = [...new Set((await openstack.listResources(kind)).map((item) => item.name))].sort();
    const suggestion = suggestName(name, all);
    throw new AmbiguousName(
        `no ${kind} is called "${name}"; there are ${listNames(all) || "none"}${suggestion === undefined ? "" : `\n  fix: ${suggestion}`}`,
    );
}

export function lookupType(connect: (cloud: CloudRef) => OpenStack): ResourceType {
    async function findId({ given, name = "", kind, cloud, alias }: Inputs, preview: boolean, context: Context) {
        if (given !== undefined) return given;
        try {
            return await findIdByName(connect(cloud), kind, name);
        } catch (error) {
            // A preview works without a cloud.
            if (!preview || error instanceof AmbiguousName)
                throw new UserError(`${kind} ${alias}: ${(error as Error).message}`);
            context.log(
                "info",
                `${kind} ${alias} ("${name}") will be looked up during the update: ${firstLine(error)}`,
            );
            return UNKNOWN;
        }
    }

    async function resolveLookup(properties: Properties, preview: boolean, context: Context): Promise<State> {
        const inputs = parseInputs(properties);
        const { kind, alias, generation } = inputs;
        const found = await findId(inputs, preview, context);
        return { id: `${kind}/${alias}`, outputs: { kind, alias, generation, found } };
    }

    return {
        ...keptInState(),

        check(inputs, previous) {
            if (previous === undefined) return [];
            const [before, after] = [parseInputs(previous), parseInputs(inputs)];
            const isSame = after.given === before.given && after.name === before.name;
            const fix =
                after.kind === "image"
                    ? `to replace the hosts of this image, node by node, set its generation to ${before.generation + 1}`
                    : "a host cannot move to another network: declare a new network, for new hosts";
            return checkThat(
                isSame || after.generation !== before.generation,
                "",
                `${after.kind} ${after.alias} is now ${after.given ?? after.name ?? ""}, was ${before.given ?? before.name ?? ""}, and its generation is still ${before.generation}; nothing was changed\n  fix: ${fix}`,
            );
        },

        diff: (before, after) => ({
            changes:
                before["generation"] === after["generation"] ? [] : [{ path: ["generation"], kind: "update" as const }],
        }),

        create: resolveLookup,
        update: (_id, _before, after, preview, context) => resolveLookup(after, preview, context),
    };
}
