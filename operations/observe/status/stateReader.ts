/** The stack's state for a status that is read again and again. */
import { parseExport, type RecordedResource } from "../../../clients/pulumiState";
import type { PulumiStack } from "../../../stack/pulumiStack";

/** Reading the state starts the engine, which is too slow for each round of `--watch`. */
const KEEP_MS = 60_000;

type Resources = Promise<readonly RecordedResource[] | undefined>;

/** @returns a function that gives undefined when the state cannot be read, which the reading of the stack's outputs reports */
export function createStateReader(stack: Pick<PulumiStack, "exportState">): () => Resources {
    const read = async (): Resources => {
        const state = await stack.exportState();
        return state === undefined ? [] : parseExport(state.text);
    };
    let last: { readonly resources: Resources; readonly untilMs: number } | undefined;
    return () => {
        if (last === undefined || Date.now() > last.untilMs)
            last = { resources: read().catch(() => undefined), untilMs: Date.now() + KEEP_MS };
        return last.resources;
    };
}
