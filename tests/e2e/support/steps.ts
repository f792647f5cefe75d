/** What a person who follows the run sees, and bounded waiting. */

const began = Date.now();

/** One line for one step, past jest's own buffering. */
export function tell(line: string): void {
    const clock = new Date().toTimeString().slice(0, 8);
    process.stderr.write(`${clock}  e2e ${String(Math.round((Date.now() - began) / 1000)).padStart(4)} s  ${line}\n`);
}

export const tellName = (): void => tell(`▸ ${expect.getState().currentTestName ?? ""}`);

export interface Patience {
    /** @default 60 */
    readonly timeoutSec?: number;
    /** @default - see {@link choosePause} */
    readonly everyMs?: number;
}

export const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Probes take processor time from all labs. So they get rarer during a long wait, and a slow one runs at most half of the time. */
const choosePause = (waitedMs: number, probeMs: number): number =>
    Math.max(200, Math.min(waitedMs / 10, 1000), Math.min(probeMs, 3000));

/** Polls until `probe` gives a value; what it threw last, or `state()`, explains why it did not. */
export async function eventually<T>(
    what: string,
    probe: () => Promise<T | undefined> | T | undefined,
    { timeoutSec = 60, everyMs }: Patience = {},
    state: () => string = () => "",
): Promise<T> {
    const start = Date.now();
    const deadline = start + timeoutSec * 1000;
    for (;;) {
        const probedAt = Date.now();
        const value = await probe();
        if (value !== undefined) {
            return value;
        }
        if (Date.now() > deadline) {
            throw new Error(`${what}: not within ${timeoutSec} s ${state()}`.trim());
        }
        await pause(everyMs ?? choosePause(probedAt - start, Date.now() - probedAt));
    }
}
