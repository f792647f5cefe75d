/** The stack's state for a status that is read again and again. */
import { parseExport, type RecordedResource } from "../../../clients/pulumiState";
import type { PulumiStack } from "../../../stack/pulumiStack";

/** Reading the state starts the engine, which is too slow for each round of `--watch`. */
const KEEP_MS = 60_000;

type Resources = Promise<readonly RecordedResource[] | undefined>;

/**
 * @param first for the first round
 * @returns a function that gives undefined when the state cannot be read, which the reading of the stack's outputs reports
 */
export function createStateReader(stack: Pick<PulumiStack, "exportState">, first = stack): () => Resources {
    const read = async (source: typeof stack): Resources => {
        const state = await source.exportState();
        return state === undefined ? [] : parseExport(state.text);
    };
    let last: { readonly resources: Resources; readonly untilMs: number } | undefined;
    return () => {
        if (last === undefined || Date.now() > last.untilMs)
            last = {
                resources: read(last === undefined ? first : stack).catch(() => undefined),
                untilMs: Date.now() + KEEP_MS,
            };
        return last.resources;
    };
}
