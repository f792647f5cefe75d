/** The stack's state for a status that is read again and again. */
import type { RecordedResource } from "../../../clients/pulumiState";
import type { PulumiStack } from "../../../stack/pulumiStack";

/** Reading the state starts the engine, which is too slow for each round of `--watch`. */
const KEEP_MS = 60_000;

type Resources = Promise<readonly RecordedResource[] | undefined>;

export type StateReader = () => Resources;

/**
 * @param first as it was just read
 * @returns a function that gives undefined when the state cannot be read, which the reading of the site's record reports
 */
export function createStateReader(
    stack: Pick<PulumiStack, "exportState">,
    first: readonly RecordedResource[],
): StateReader {
    const keep = (resources: Resources) => ({ resources, untilMs: Date.now() + KEEP_MS });
    const read = async (): Resources => (await stack.exportState())?.resources ?? [];
    let last = keep(Promise.resolve(first));
    return () => {
        if (Date.now() > last.untilMs) last = keep(read().catch(() => undefined));
        return last.resources;
    };
}

/** It differs after each run that has created, changed or deleted a resource, whatever the clock of that run's machine says. */
async function readVersion(readState: StateReader): Promise<string | undefined> {
    return (await readState())?.map(({ modified }) => modified).join();
}

/**
 * Keeps something that was derived from the state up to date.
 *
 * @returns a function that gives the latest one. If `open` fails, perhaps because the stack file is being edited, the next call tries again.
 */
export async function followState<T extends { readonly readState: StateReader }>(
    first: T,
    open: () => Promise<T>,
): Promise<(isOutdated: boolean) => Promise<T>> {
    let latest = first;
    let version = await readVersion(first.readState);
    return async (isOutdated) => {
        const present = (await readVersion(latest.readState)) ?? version;
        const opened = isOutdated || present !== version ? await open().catch(() => undefined) : undefined;
        if (opened !== undefined) [latest, version] = [opened, await readVersion(opened.readState)];
        return latest;
    };
}
