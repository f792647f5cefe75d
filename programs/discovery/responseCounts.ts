/** The apps' responses of the last minute, from HAProxy's counters. */
import { type AppResponses, sumResponses } from "../../clients/discoveryReport";
import { askWorker } from "./haproxyMaster";

export const SAMPLE_MS = 5000;
const WINDOW_MS = 60_000;

/** @param csv the answer to `show stat` @returns by backend */
function parseCounters(csv: string): Map<string, AppResponses> {
    const [columns = [], ...rows] = csv.split("\n").map((line) => line.split(","));
    const counters = new Map<string, AppResponses>();
    for (const row of rows) {
        const [backend, path] = /^(.+)_\d+$/.exec(row[0] ?? "") ?? [];
        if (backend === undefined || path === undefined) continue;
        const count = (digit: number): number => Number(row[columns.indexOf(`hrsp_${digit}xx`)] ?? 0);
        const total = [1, 2, 3, 4, 5].reduce((sum, digit) => sum + count(digit), 0);
        counters.set(backend, { app: `/${path.replaceAll("_", "/")}`, total, errors: count(5) });
    }
    return counters;
}

export class ResponseCounts {
    private counters = new Map<string, AppResponses>();
    private increases: (AppResponses & { readonly at: number })[] = [];

    public constructor(private readonly socket: string) {}

    public async sample(now = Date.now()): Promise<void> {
        this.increases = this.increases.filter(({ at }) => at > now - WINDOW_MS);
        // Only backends. HAProxy does not answer while it reloads.
        const counters = parseCounters(await askWorker(this.socket, "show stat -1 2 -1").catch(() => ""));
        for (const [backend, { app, total, errors }] of counters) {
            const last = this.counters.get(backend);
            // A reload resets the counters.
            const base =
                last !== undefined && last.total <= total && last.errors <= errors ? last : { total: 0, errors: 0 };
            this.increases.push({ app, total: total - base.total, errors: errors - base.errors, at: now });
        }
        if (counters.size > 0) this.counters = counters;
    }

    /** Only apps with errors: the report needs no password, so it does not list the others. */
    public listFailing(): AppResponses[] {
        return sumResponses(this.increases).filter(({ errors }) => errors > 0);
    }
}
