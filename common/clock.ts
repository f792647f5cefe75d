import { setTimeout as sleep } from "node:timers/promises";

/** The time, replaced in tests. */
export interface Clock {
    /** Milliseconds since 1970. */
    now(): number;
    sleep(ms: number): Promise<void>;
}

export const realClock: Clock = { now: () => Date.now(), sleep: (ms) => sleep(ms) };
