import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { CommandStack } from "../../../../stack/engine/backends";
import { pruneHistory } from "../../../../stack/engine/history";

const folder = mkdtempSync(join(tmpdir(), "history-"));
afterEach(() => rmSync(folder, { recursive: true }));

const stack = { folder, project: "site", name: "prod", backend: `file://${folder}` } as CommandStack;
const list = (path: string): string[] => readdirSync(join(folder, ".pulumi", path)).sort();
const stamp = (time: string): string => `${Date.parse(`${time}Z`)}000000`;

function write(path: string): void {
    const file = join(folder, ".pulumi", path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, "{}");
}

test.each([
    ["site/prod", "json"],
    ["prod", "json.gz"],
])("keeps the latest copies, and one of each day and month (%s.%s)", (path, type) => {
    const burst = Array.from({ length: 30 }, (_, index) => `2026-12-29T10:${10 + index}`);
    const days = Array.from({ length: 15 }, (_, index) => `2026-12-${10 + index}T10:00`);
    const times = ["2026-03-01T10:00", "2026-03-02T10:00", ...days, ...burst].map(stamp);
    for (const time of times) {
        for (const kind of ["history", "checkpoint"]) write(`history/${path}/prod-${time}.${kind}.${type}`);
        for (const end of ["", ".attrs"]) write(`backups/${path}/prod.${time}.${type}${end}`);
        write(`backups/${path}2/prod2.${time}.${type}`);
    }
    write(`backups/${path}/saved.json`);
    const log = jest.fn();
    // Without a state, the copies are all that is left.
    pruneHistory(stack, log, {});
    write(`stacks/${path}.${type}`);
    pruneHistory(stack, log, { PULUMI_MESOS_KEEP_HISTORY: "1" });
    expect(list(`history/${path}`)).toHaveLength(2 * times.length);

    pruneHistory(stack, log, {});
    const kept = ["2026-03-02T10:00", ...days.slice(-13), ...burst.slice(-20)].map(
        (time) => `prod.${stamp(time)}.${type}`,
    );
    expect(list(`backups/${path}`)).toEqual([...kept.flatMap((name) => [name, `${name}.attrs`]), "saved.json"]);
    expect(list(`history/${path}`)).toHaveLength(times.length + kept.length);
    expect(list(`backups/${path}2`)).toHaveLength(times.length);
    expect(log).not.toHaveBeenCalled();
});

test("keeps the last 1000 records", () => {
    write("stacks/site/prod.json");
    const names = Array.from({ length: 1002 }, (_, index) => `prod-${1_790_000_000_000 + index}000000.history.json`);
    for (const name of names) write(`history/site/prod/${name}`);
    pruneHistory(stack, jest.fn(), {});
    expect(list("history/site/prod")).toEqual(names.slice(2));
});
