/** Registers thousands of resources without holding them all in memory. */
import type * as pulumi from "@pulumi/pulumi";
import { waitForRegistration } from "./outputs";

/**
 * Registrations of a group that are in progress at the same time. The engine works on fewer at once, and each that waits keeps its
 * request and its promises in memory: several GiB for ten thousand hosts.
 */
export const MAX_REGISTRATIONS = 256;

/** Also resolves when the registration fails: the engine then ends the run. */
async function waitForEnd(resource: pulumi.Resource): Promise<void> {
    await waitForRegistration(resource).catch(() => undefined);
}

/** Creates the first resources at once. Resolves when the engine has finished with all. */
export function registerInTurn<T>(
    items: readonly T[],
    create: (item: T) => pulumi.Resource,
    limit = MAX_REGISTRATIONS,
): Promise<void> {
    const first = items.slice(0, limit).map((item) => create(item));
    // Shared by all of the following loops: each takes the next item.
    const remaining = items.slice(limit).values();
    const createAfter = async (previous: pulumi.Resource): Promise<void> => {
        await waitForEnd(previous);
        for (const item of remaining) await waitForEnd(create(item));
    };
    return Promise.all(first.map(createAfter)).then(() => undefined);
}
