/** Earlier versions have stored verdicts that quote a task's last line. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createEntry, LedgerFiles } from "../../../../workloads/builds/program/chain/ledgerFiles";
import { putText } from "../../../../workloads/builds/program/delivery/files";
import { Series } from "../../../../workloads/campaigns/program/releases/series";

const [build, run] = ["daily.el9", "r1"];
const CLEAN = "no retries are left; the cause: exit status 3";
const outcome = { state: "failed", text: `${CLEAN}: no login; password=s3cret` } as const;
const entry = {
    ...createEntry({ build, run, endedAt: 1, packages: [] }, false),
    verdicts: { physics: outcome },
};

let dir: string;
beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "verdicts-"));
});
afterEach(() => rmSync(dir, { recursive: true }));

test("the ledger is read without the line", () => {
    const files = new LedgerFiles(dir);
    files.writeEntry(entry);
    expect(files.readEntries()).toMatchObject([{ verdicts: { physics: { state: "failed", text: CLEAN } } }]);
});

test("a validation's trials are read without the line", () => {
    const trial = { release: { run }, folder: "a", purpose: "verdict", doubt: outcome.text, outcome };
    putText(join(dir, "trials.json"), JSON.stringify([trial]));
    const series = new Series("physics", { dir } as never);
    expect(series.findTrial(run)).toMatchObject({ doubt: CLEAN, outcome: { state: "failed", text: CLEAN } });
});
