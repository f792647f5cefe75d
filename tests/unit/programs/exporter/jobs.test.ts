/** Skipped runs, from answers in the form that Metronome 0.6 gives. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { JobWatch } from "../../../../programs/exporter/jobs";
import { completeAnswer } from "../../../fakes/completeAnswers";

const at = (time: string): string => `2027-01-01T${time}.000+0000`;

function readOverdue(watch: JobWatch, now: string, next: string, start: string, schedule = {}): number | undefined {
    const job = {
        id: "a",
        schedules: [{ cron: "0 * * * *", enabled: true, nextRunAt: at(next), ...schedule }],
        activeRuns: [{ createdAt: at(start) }],
    };
    return watch.listSamples(completeAnswer("/v1/jobs", [job]), Date.parse(at(now)))[1]?.value;
}

test("a run is overdue until another starts, also after a restart of the exporter", () => {
    const dir = mkdtempSync(join(tmpdir(), "due-"));
    const restart = (): JobWatch => new JobWatch(join(dir, "due.json"));
    expect(readOverdue(restart(), "01:30:00", "02:00:00", "01:00:00")).toBe(0);
    expect(readOverdue(restart(), "02:05:00", "03:00:00", "01:00:00")).toBe(300);
    expect(readOverdue(restart(), "02:07:00", "03:00:00", "02:06:00")).toBe(0);
    rmSync(dir, { recursive: true });
});

test.each([
    ["starts a second early", "01:59:59", {}, 0],
    ["has another schedule", "01:00:00", { cron: "0 3 * * *" }, 0],
    ["is disabled", "01:00:00", { enabled: false }, undefined],
])("a job that %s is not overdue", (_, start, schedule, overdue) => {
    const watch = new JobWatch();
    readOverdue(watch, "01:30:00", "02:00:00", "01:00:00");
    expect(readOverdue(watch, "02:05:00", "03:00:00", start, schedule)).toBe(overdue);
});
