/**
 * The engine deletes and reads a resource with the inputs of the last run that declared it. Its server may have another password, authority,
 * address or bastion by now, so the plugin keeps what this run declares about each server.
 */
import { HttpError } from "../../clients/http/group";
import { formatCommand } from "../../common/commandText";
import { UnreachableError, UserError } from "../../common/errors";
import type { Properties } from "../wire";
import type { Connections, ServerName } from "./connections";
import type { PluginFunction, ResourceType } from "./resource";
import { listAddresses } from "./sameWork";
import { isKnownAccess, pickAccess, shareAddress, withAccess } from "./serverAccess";
import { holds } from "./serverMoves";

export interface NoteServerArgs {
    readonly server: ServerName;
    /** As in the inputs of its resources. */
    readonly access: object;
    /** The site's resources on this server, as the state has them. */
    readonly urns: readonly string[];
}

interface Declaration {
    readonly server: ServerName;
    readonly access: Properties;
    /** What the last run has declared in its place. */
    readonly former: Properties;
}

export class PresentServers {
    private readonly declarations = new Map<string, Declaration>();
    private readonly byUrn = new Map<string, Properties>();

    public note(server: ServerName, urns: readonly string[], inputs: Properties, previous: Properties = {}): void {
        if (!isKnownAccess(server, inputs)) return;
        const declaration = { server, access: pickAccess(server, inputs), former: pickAccess(server, previous) };
        this.declarations.set(JSON.stringify(declaration), declaration);
        for (const urn of urns) this.byUrn.set(urn, declaration.access);
    }

    /** @returns the recorded inputs with each other access that this run declares for their server */
    public listAlternatives(server: ServerName, urn: string, recorded: Properties): Properties[] {
        const own = this.byUrn.get(urn);
        const isSameServer = (one: Declaration): boolean =>
            one.server === server && (shareAddress(one.access, recorded) || shareAddress(one.former, recorded));
        const found = own ? [own] : [...this.declarations.values()].filter(isSameServer).map(({ access }) => access);
        const distinct = new Map(found.map((access) => [JSON.stringify(access), access]));
        distinct.delete(JSON.stringify(pickAccess(server, recorded)));
        return Array.from(distinct.values(), (access) => withAccess(server, recorded, access));
    }

    /** For a site's program: when the last resource of a server is removed, no other one tells the plugin about it. */
    public readonly noteServer: PluginFunction = (args) => {
        const { server, access, urns } = args as unknown as NoteServerArgs;
        this.note(server, urns, access as Properties);
        return Promise.resolve({});
    };
}

const isLoginRefused = (error: unknown): error is HttpError => error instanceof HttpError && error.status === 401;

export function withPresentServer(
    connections: Connections,
    present: PresentServers,
    server: ServerName,
    type: ResourceType,
): ResourceType {
    /** The recorded access comes first: if the stack has turned to another server, the resource is still on the former one. */
    async function chooseAccess(urn: string, recorded: Properties): Promise<Properties> {
        const alternatives = present.listAlternatives(server, urn, recorded);
        for (const inputs of alternatives.length === 0 ? [] : [recorded, ...alternatives])
            if (await connections.isServing(server, inputs)) return inputs;
        // The deletion itself waits for a leader.
        return alternatives[0] ?? recorded;
    }

    return {
        ...type,
        check(inputs, previous, context) {
            present.note(server, [context.urn], inputs, previous);
            return type.check(inputs, previous, context);
        },

        // A refresh comes before the program, so it has only the recorded login, and must not keep `up` from recording the new one.
        read: (id, inputs, outputs, context) =>
            type.read(id, inputs, outputs, context).catch((error: unknown) => {
                throw isLoginRefused(error) ? new UnreachableError(error.message) : error;
            }),

        async delete(id, recorded, outputs, context) {
            const inputs = await chooseAccess(context.urn, recorded);
            try {
                // Another server may have somebody else's under this id.
                const isElsewhere = inputs !== recorded && !shareAddress(inputs, recorded);
                if (!isElsewhere || (await holds(type, id, inputs, { ...context, outputs })))
                    return await type.delete(id, inputs, outputs, context);
                const [former, now] = [recorded, inputs].map((one) => listAddresses(one).join(", "));
                context.log(
                    "warning",
                    `${id} was not deleted: ${former} does not answer, and ${now} has nothing that matches the stack's record of it\n  fix: if it still exists, delete it on its server`,
                );
            } catch (error) {
                if (!isLoginRefused(error)) throw error;
                throw new UserError(
                    `${error.message}\n  fix: declare the server's present login, and run ${formatCommand("up")}, also before a destroy. If nothing else in the stack names this server, declare ${id} again for that run`,
                );
            }
        },
    };
}
