const TICKS = 10;

/**
 * A time limit that each sign of life renews. It counts ticks instead of reading the clock: while this process is busy, for example
 * with a large answer, other answers wait unread, and that is not their servers' silence.
 */
export class SilenceTimer {
    private ticks = 0;
    private readonly interval: NodeJS.Timeout;

    public constructor(limitMs: number, onSilence: () => void) {
        this.interval = setInterval(() => {
            if (++this.ticks < TICKS) return;
            this.stop();
            onSilence();
        }, limitMs / TICKS);
    }

    public renew(): void {
        // The next tick may be due at once.
        this.ticks = -1;
    }

    public stop(): void {
        clearInterval(this.interval);
    }
}
