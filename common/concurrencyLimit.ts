/** Runs at most `limit` tasks at a time; others wait for their turn. */
export class ConcurrencyLimit {
    private readonly waiting: (() => void)[] = [];
    private free: number;

    public constructor(limit: number) {
        this.free = limit;
    }

    public async run<T>(task: () => Promise<T>): Promise<T> {
        if (this.free > 0) this.free--;
        else await new Promise<void>((resolve) => this.waiting.push(resolve));
        try {
            return await task();
        } finally {
            const next = this.waiting.shift();
            if (next === undefined) this.free++;
            else next();
        }
    }
}
