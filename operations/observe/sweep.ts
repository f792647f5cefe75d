/** Asks the same of up to thousands of hosts. */
import pLimit from "p-limit";

export const SAMPLE_SIZE = 64;
/** The clients have limits of their own. This one keeps their queues short for other requests. */
const MAX_PARALLEL = 192;

/** For a display of progress. */
export const runningSweeps = new Set<{ readonly title: string; readonly total: number; readonly done: number }>();

const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

/** Zones take turns in a range of hosts, so equal steps could stay in one zone. */
function chooseSample(count: number): Set<number> {
    if (count <= SAMPLE_SIZE) return new Set(Array(count).keys());
    return new Set(Array.from(Array(SAMPLE_SIZE).keys(), (step) => Math.floor(((step * GOLDEN_RATIO) % 1) * count)));
}

/**
 * Begins with a sample from all over the list. If none of these hosts is reached, the others are not asked: without a route to the
 * site, their time limits would add up to an hour.
 *
 * @param title plural, e.g. "node exporters"
 * @returns the results of those that were asked
 */
export async function sweepHosts<T, R>(
    title: string,
    items: readonly T[],
    ask: (item: T) => Promise<R>,
    isReached: (result: R) => boolean,
): Promise<Map<T, R>> {
    const results = new Map<T, R>();
    const progress = { title, total: items.length, done: 0 };
    const limit = pLimit(MAX_PARALLEL);
    const askOne = async (item: T): Promise<R> => {
        const result = await limit(() => ask(item));
        results.set(item, result);
        progress.done++;
        return result;
    };
    const sample = chooseSample(items.length);
    let others: Promise<unknown> | undefined;
    const askSampled = async (item: T): Promise<void> => {
        if (!isReached(await askOne(item))) return;
        await (others ??= Promise.all(items.filter((_, index) => !sample.has(index)).map(askOne)));
    };
    if (items.length > SAMPLE_SIZE) runningSweeps.add(progress);
    try {
        await Promise.all(items.filter((_, index) => sample.has(index)).map(askSampled));
        return results;
    } finally {
        runningSweeps.delete(progress);
    }
}
