/** A seeded search through publications, verdicts, decisions, clean-ups and crashes of the store. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { VERDICT_STATES } from "../../../../clients/releases/types";
import { readJson, sha256Of } from "../../../../programs/service/files";
import { Ledger } from "../../../../workloads/builds/program/chain/ledger";
import { putText } from "../../../../workloads/builds/program/delivery/files";
import { removeOldReleases } from "../../../../workloads/builds/program/retention";
import { countRuns } from "../../../support/searches";
import { below, chance } from "../../clients/scheduler/random";

const build = "daily.el9";
let dir: string;
beforeEach(() => (dir = mkdtempSync(join(tmpdir(), "ledger-"))));
afterEach(() => rmSync(dir, { recursive: true }));

const fileOf = (run: string): string => join(dir, "store/releases", build, `${run}.json`);
const readLatest = (): string | undefined => (readJson(fileOf("latest")) as { run: string } | undefined)?.run;

function open(...waitFor: string[]): Ledger {
    const validations = Object.fromEntries(waitFor.map((name) => [name, ""]));
    const ledger = new Ledger({ dir, chains: { [build]: { validations, waitFor, pinned: [] } } }, () => undefined);
    ledger.reconcile();
    return ledger;
}

function publish(ledger: Ledger, number: number): string {
    const [run, hash] = [`r${100 + number}`, sha256Of(String(number)).slice(0, 40)];
    const packages = [
        { name: "O2", version: `v${number}`, revision: "1", hash, tarball: `TARS/a/store/00/${hash}/O2` },
    ];
    const release = { build, run, endedAt: number, requested: ["O2"], packages };
    putText(fileOf(run), JSON.stringify(release));
    ledger.add(release);
    return run;
}

const FIRST_SEED = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);

test.each(Array.from({ length: countRuns(15, 2000) }, (_, index) => FIRST_SEED + index))(
    "seed %d: latest is the newest run that has passed or was accepted, and no waiting run is deleted",
    (seed) => {
        const random = chance(seed);
        const pick = <T>(items: readonly T[]): T => items[below(random, items.length)] as T;
        const facts = new Set<string>();
        let ledger = open("a", "b");
        const runs = [publish(ledger, 0)];
        const has = (run: string, ...kinds: string[]): boolean => kinds.every((kind) => facts.has(`${run} ${kind}`));
        const judge = (run: string): void => {
            const [name, state] = [pick(["a", "b"]), pick([...VERDICT_STATES, "passed", "passed"] as const)];
            ledger.record(build, name, { [run]: { state } });
            facts.add(`${run} touched`).add(`${run} ${name} ${state}`);
        };
        const decide = (run: string): void => {
            const kind = pick(["accept", "accept", "withdraw"] as const);
            if (ledger.decide(run, { kind, by: "", reason: "", at: 0 })[0] === 200)
                facts.add(`${run} ${kind}`).add(`${run} touched`);
        };
        const cleanUp = (): void => {
            const latest = readLatest();
            expect(removeOldReleases(join(dir, "store"), 1, ledger.list(build))).not.toContain(latest);
            ledger.reconcile();
        };
        /** The entry is on the disk, and latest.json is not. */
        const crash = (run: string): void => {
            const before = existsSync(fileOf("latest")) && readFileSync(fileOf("latest"), "utf8");
            pick([judge, decide])(run);
            if (before === false) rmSync(fileOf("latest"), { force: true });
            else putText(fileOf("latest"), before);
            ledger = open("a", "b");
        };
        for (let step = 1; step < 80; step++) {
            pick([judge, judge, judge, judge, decide, cleanUp, crash, () => runs.push(publish(ledger, step))])(
                pick(runs.slice(-3)),
            );
            const stored = runs.filter((run) => existsSync(fileOf(run)));
            const good = stored.filter(
                (run) => (has(run, "a passed", "b passed") || has(run, "accept")) && !has(run, "withdraw"),
            );
            expect(readLatest()).toBe(good.at(-1));
            expect(stored).toEqual(expect.arrayContaining(runs.filter((run) => !has(run, "touched"))));
            for (const run of runs.filter((one) => has(one, "withdraw")))
                expect(ledger.find(run)?.standing).toBe("withdrawn");
        }
    },
);

test("the runs of an older store stay released, and a new validation begins with the latest", () => {
    const ledger = open();
    for (const number of [1, 3, 2]) publish(ledger, number);
    rmSync(join(dir, "ledger"), { recursive: true });
    expect(
        open("a")
            .list(build)
            .map(({ standing, isLatest, verdicts }) => [standing, isLatest, verdicts]),
    ).toEqual([
        ["released", false, {}],
        ["released", true, { a: { state: "waiting" } }],
        ["released", false, {}],
    ]);
});

test("a renamed validation takes over the held runs; without any, they are released, but rejected ones are not", () => {
    const ledger = open("a");
    const [held, rejected] = [publish(ledger, 1), publish(ledger, 2)];
    ledger.record(build, "a", { [rejected]: { state: "differs" } });
    expect(open("b").find(held)?.verdicts).toEqual({ b: { state: "waiting" } });
    expect(open().find(rejected)?.standing).toBe("rejected");
    expect(readLatest()).toBe(held);
});
