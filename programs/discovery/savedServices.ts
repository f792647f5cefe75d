/** The last known apps, which serve after a restart until Marathon answers. The file's time says when they were last confirmed. */
import { readFileSync, statSync, utimesSync } from "node:fs";
import type { DiscoveryReport } from "../../clients/discoveryReport";
import { readIfExists, replaceFile } from "./files";
import type { Service } from "./services";

/** Marathon's failovers take less. */
const MAX_AGE_MS = 60_000;
const MAX_MISSED_POLLS = 3;

export class SavedServices {
    private confirmedAt: number | undefined;

    public constructor(private readonly file: string) {
        this.confirmedAt = statSync(file, { throwIfNoEntry: false })?.mtimeMs;
    }

    /** @returns undefined at the first start, or if a crash has damaged the file */
    public read(): Service[] | undefined {
        try {
            const services = JSON.parse(readFileSync(this.file, "utf8")) as Service[];
            // JSON has null instead of undefined.
            return services.map((service) => ({
                ...service,
                checks: service.checks.map((check) => check ?? undefined),
            }));
        } catch {
            return undefined;
        }
    }

    /** For apps that have just been read from Marathon, and are in use. */
    public save(services: readonly Service[]): void {
        const [text, now] = [JSON.stringify(services), new Date()];
        this.confirmedAt = now.getTime();
        if (readIfExists(this.file) === text) utimesSync(this.file, now, now);
        else replaceFile(this.file, text);
    }

    /** @param pollMs longest time between two readings */
    public reportAge(pollMs: number): DiscoveryReport {
        if (this.confirmedAt === undefined) return { isOutdated: true };
        const ageMs = Math.max(0, Date.now() - this.confirmedAt);
        return {
            ageSec: Math.round(ageMs / 1000),
            isOutdated: ageMs > Math.max(MAX_AGE_MS, MAX_MISSED_POLLS * pollMs),
        };
    }
}
