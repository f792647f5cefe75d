const INTERVAL_MS = 1000;

/** Repeats `read` until its result is final, or the time is over. @returns the last result */
export async function pollUntil<T>(
    timeoutSec: number,
    read: () => Promise<T>,
    isFinal: (result: T) => boolean,
): Promise<T> {
    const deadline = Date.now() + timeoutSec * 1000;
    for (;;) {
        const result = await read();
        if (isFinal(result) || Date.now() > deadline) return result;
        await new Promise((resolve) => setTimeout(resolve, INTERVAL_MS));
    }
}
