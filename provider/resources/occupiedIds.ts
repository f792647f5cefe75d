/** Why something that runs keeps a declared app, pod or job from being created. */
import type { DefinitionKind, MarathonClient } from "../../clients/marathon/client";
import type { App } from "../../definitions/marathon";
import { UserError } from "../../common/errors";
import { formatNames } from "../../common/wording";

/** @param fields those that differ. Their values may be passwords */
export const describeOtherDefinition = (subject: string, fields: readonly string[]): string =>
    `${subject} exists already, with another ${formatNames(fields)}; it was not changed\n` +
    "  fix: if it belongs to someone else, choose another id. Otherwise declare it with its current definition, and change it in a later run: move your file away, and pulumi-mesos capture writes a file with that definition. Or delete it on the server";

interface Running {
    readonly apps: readonly App[];
    readonly kinds: ReadonlyMap<string, DefinitionKind>;
}

/** A preview changes nothing, so one answer serves all of its steps. */
const listings = new WeakMap<MarathonClient, Promise<Running>>();
const LIST_TIMEOUT_MS = 30_000;

async function readRunning(client: MarathonClient): Promise<Running> {
    const kinds = new Map<string, DefinitionKind>();
    if ((await client.getFacts()) === undefined) return { apps: [], kinds };
    const [apps = [], pods = []] = await Promise.all([
        client.tryListDefinitions("app", LIST_TIMEOUT_MS),
        client.tryListDefinitions("pod", LIST_TIMEOUT_MS),
    ]);
    for (const { id } of apps) kinds.set(id, "app");
    for (const { id } of pods) kinds.set(id, "pod");
    return { apps, kinds };
}

/** What the server had when this run first asked; nothing if it does not answer. */
export function listRunning(client: MarathonClient): Promise<Running> {
    const running = listings.get(client) ?? readRunning(client);
    listings.set(client, running);
    return running;
}

/**
 * For previews. Marathon gives an id to only one app, pod or group with members (the validators in Group.scala), and the engine deletes
 * what is no longer declared after it has created the rest.
 *
 * @throws {UserError} if the server would refuse the id
 */
export async function requireFreeId(client: MarathonClient, kind: DefinitionKind, id: string): Promise<void> {
    for (const [other, otherKind] of (await listRunning(client)).kinds)
        if (other === id ? otherKind !== kind : other.startsWith(`${id}/`) || id.startsWith(`${other}/`))
            throw new UserError(
                `${kind} ${id} cannot be created while the ${otherKind} ${other} exists: an id names only one app, pod or group\n` +
                    `  fix: choose another id; or remove ${other} in one run, and add ${id} in the next`,
            );
}
