/**
 * Lets many callers of the same read share a few requests. An answer is never older than the call that gets it: callers that arrive
 * during a request share the next one. They must not change the answer.
 */
export class SharedReads<T> {
    private readonly running = new Map<string, Promise<T>>();
    private readonly waiting = new Map<string, Promise<T>>();

    /** @param key the same for reads that can replace each other */
    public read(key: string, request: () => Promise<T>): Promise<T> {
        const next = this.waiting.get(key) ?? this.readNext(key, request);
        this.waiting.set(key, next);
        return next;
    }

    private async readNext(key: string, request: () => Promise<T>): Promise<T> {
        await this.running.get(key)?.catch(() => undefined);
        this.waiting.delete(key);
        const answer = request().finally(() => this.running.delete(key));
        this.running.set(key, answer);
        return answer;
    }
}
