/** Notices work that does not use the room it gets, for a reason that only its scheduler knows, and stops making room for it. */
import type { Claim } from "./room";
import type { Waiting } from "./waiting";

/** Marathon and Metronome refuse an offer for 120 s by default. */
const UNUSED_MS = 150_000;
const ATTEMPTS = 3;
const FIRST_PAUSE_MS = 600_000;

interface Wait {
    readonly sinceMs: number;
    count: number;
    placedCount: number;
    /** When it first had room in this attempt. */
    roomMs?: number | undefined;
    failures: number;
    unusedHosts: readonly string[];
    pausedUntilMs: number;
}

const FRESH = { roomMs: undefined, failures: 0, unusedHosts: [], pausedUntilMs: 0 } as const;

export class Waits {
    private waits = new Map<string, Wait>();

    /** @returns the work that is to get room, the longest wait first */
    public update(waiting: readonly Waiting[], nowMs: number): Waiting[] {
        const pairs = waiting.map((work) => {
            const counts = { count: work.count, placedCount: work.placedOn?.length ?? 0 };
            const before = this.waits.get(work.name) ?? { sinceMs: nowMs, ...counts, ...FRESH };
            const hasStarted = counts.count < before.count || counts.placedCount > before.placedCount;
            return { work, wait: { ...before, ...counts, ...(hasStarted ? FRESH : {}) } };
        });
        this.waits = new Map(pairs.map(({ work, wait }) => [work.name, wait]));
        return pairs
            .filter(({ wait }) => nowMs >= wait.pausedUntilMs)
            .sort((a, b) => a.wait.sinceMs - b.wait.sinceMs)
            .map(({ work, wait }) => ({
                ...work,
                excludedHosts: [...(work.excludedHosts ?? []), ...wait.unusedHosts],
            }));
    }

    public noteStart(name: string): void {
        const wait = this.waits.get(name);
        if (wait !== undefined) Object.assign(wait, FRESH);
    }

    public noteClaims(claims: readonly Claim[], nowMs: number): void {
        const occupied = new Set(claims.flatMap(({ host, occupants }) => (occupants.length > 0 ? host : [])));
        for (const [name, wait] of this.waits) {
            const own = claims.filter(({ work }) => work.name === name);
            const freeHosts = own.map(({ host }) => host).filter((host) => !occupied.has(host));
            // No other host would do.
            if (own.length === 0 && wait.unusedHosts.length > 0) pause(wait, nowMs);
            // Other work has taken the room.
            if (freeHosts.length === 0) wait.roomMs = undefined;
            else wait.roomMs ??= nowMs;
            if (nowMs - (wait.roomMs ?? nowMs) < UNUSED_MS) continue;
            wait.roomMs = undefined;
            wait.failures += 1;
            wait.unusedHosts = [...wait.unusedHosts, ...freeHosts];
            if (wait.failures >= ATTEMPTS) pause(wait, nowMs);
        }
    }

    public listPaused(nowMs: number): string[] {
        return [...this.waits].flatMap(([name, { pausedUntilMs }]) => (nowMs < pausedUntilMs ? name : []));
    }
}

function pause(wait: Wait, nowMs: number): void {
    wait.unusedHosts = [];
    wait.pausedUntilMs = nowMs + FIRST_PAUSE_MS * 2 ** (wait.failures - 1);
}
