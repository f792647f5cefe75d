/** Reports the steps of a rescue as they finish, with their times. */

export class Progress {
    private readonly times: { readonly title: string; readonly ms: number }[] = [];
    /** What has come back, for the end of the output. */
    public readonly results: string[] = [];
    private readonly startedAt = Date.now();

    public constructor(private readonly write: (line: string) => void = (line) => process.stderr.write(`${line}\n`)) {}

    public log(line: string): void {
        this.write(`${new Date().toTimeString().slice(0, 8)}  ${line}`);
    }

    public conclude(line: string): void {
        this.results.push(line);
    }

    /** @param describe the result for the log, or "" */
    public async runStep<T>(
        title: string,
        work: () => Promise<T>,
        describe: (result: T) => string = () => "",
    ): Promise<T> {
        const startedAt = Date.now();
        const result = await work();
        const ms = Date.now() - startedAt;
        this.times.push({ title, ms });
        this.log(`${title}: ${[describe(result), formatSeconds(ms)].filter(Boolean).join(", ")}`);
        return result;
    }

    /** A table with the time of each step. */
    public formatTimes(): string {
        const rows = [...this.times, { title: "total", ms: Date.now() - this.startedAt }];
        const width = Math.max(...rows.map(({ title }) => title.length));
        return rows.map(({ title, ms }) => `${title.padEnd(width)}  ${formatSeconds(ms).padStart(8)}`).join("\n");
    }
}

const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
