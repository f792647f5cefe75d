/** Keeps a stack from changing or deleting an app or pod that another stack has recorded as its own. */
import { findOtherOwner, nameOwner, type Owner } from "../../clients/marathon/owners";
import { projectOf, stackOf } from "../../clients/pulumiUrn";
import { UserError } from "../../common/errors";
import { UNKNOWN } from "../../common/json";
import { lookUp } from "../../common/lookup";
import type { Properties } from "../wire";
import { type MarathonDependencies, parseServer } from "./marathonServer";
import { refuseUnless, type Context, type ResourceType } from "./resource";
import { parseApp } from "../../definitions/marathon/parsed";

const MANUAL = "docs/teams.md#move-an-app";

const idOf = ({ definition }: Properties): string => parseApp(definition).id ?? "";

const describeRefusal = (id: string, owner: Owner): string =>
    `${id} belongs to ${nameOwner(owner)}\n  fix: change it there, or hand it over first (${MANUAL}). If that stack is gone, delete the group ${owner.group} in Marathon`;

export function withOwnerCheck(dependencies: MarathonDependencies, type: ResourceType): ResourceType {
    const connect = ({ server }: Properties) => dependencies.connectMarathon(parseServer(server)).client;

    /** @throws when Marathon does not tell */
    async function findOwner(id: string, properties: Properties, { urn }: Context): Promise<Owner | undefined> {
        const owners = await connect(properties).getOwners();
        return findOtherOwner(owners, id, { project: projectOf(urn), stack: stackOf(urn) });
    }

    /** The check may have found Marathon down, or its address unknown. */
    async function requireOwnership(properties: Properties, context: Context): Promise<void> {
        const owner = await findOwner(idOf(properties), properties, context);
        if (owner !== undefined) throw new UserError(describeRefusal(idOf(properties), owner));
    }

    return {
        ...type,
        async check(properties, previous, context) {
            const result = await type.check(properties, previous, context);
            if (Array.isArray(result) || result.inputs === undefined || properties["definition"] === UNKNOWN)
                return result;
            if ((await connect(properties).getFacts()) === undefined) return result;
            const id = idOf(result.inputs);
            const found = await lookUp(findOwner(id, properties, context));
            const owner = found.kind === "known" ? found.value : undefined;
            if (owner === undefined) return result;
            if (previous === undefined || type.diff(previous, result.inputs, context).changes.length > 0)
                return { failures: refuseUnless(false, describeRefusal(id, owner)) };
            const fix = `remove it from one of the two stacks, which leaves it running (${MANUAL})`;
            context.log(
                "warning",
                `${id} belongs to ${nameOwner(owner)}, but this stack declares it too\n  fix: ${fix}`,
            );
            return result;
        },
        async create(properties, preview, context) {
            if (!preview) await requireOwnership(properties, context);
            return type.create(properties, preview, context);
        },
        async update(id, before, properties, preview, context) {
            if (!preview) await requireOwnership(properties, context);
            return type.update(id, before, properties, preview, context);
        },
        async delete(id, properties, outputs, context) {
            const owner = await findOwner(id, properties, context);
            if (owner === undefined) return type.delete(id, properties, outputs, context);
            context.log("warning", `${id} keeps running: it belongs to ${nameOwner(owner)}`);
        },
    };
}

/** The stack that runs a Marathon records no apps, so an app without an owner may be its. */
export const describeTakeOver = (id: string): string =>
    `${id} runs already, and this stack becomes its owner\n  fix: if another stack declares it, remove it there (${MANUAL})`;
