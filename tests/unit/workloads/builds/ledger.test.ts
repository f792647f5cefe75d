/** A seeded search through publications, verdicts, decisions, clean-ups and crashes of the store, and the ledger's rules one by one. */
import fs, { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Decision, type Verdict, VERDICT_STATES } from "../../../../clients/releases/types";
import { readJson, sha256Of } from "../../../../programs/service/files";
import { Decisions } from "../../../../workloads/builds/program/chain/decisions";
import { Ledger } from "../../../../workloads/builds/program/chain/ledger";
import { putText } from "../../../../workloads/builds/program/delivery/files";
import { removeOldReleases } from "../../../../workloads/builds/program/retention";
import type { ChainConfig } from "../../../../workloads/builds/program/settings";
import { countRuns } from "../../../support/searches";
import { below, chance } from "../../clients/scheduler/random";

const build = "daily.el9";
let dir: string;
let log: string[];
beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "ledger-"));
    log = [];
});
afterEach(() => rmSync(dir, { recursive: true }));
// The crashes here are simulated, so nothing has to wait for the disk.
beforeAll(() => void jest.spyOn(fs, "fsyncSync").mockReturnValue());
afterAll(() => jest.restoreAllMocks());

const fileOf = (run: string): string => join(dir, "store/releases", build, `${run}.json`);
const readLatest = (): string | undefined => (readJson(fileOf("latest")) as { run: string } | undefined)?.run;

function openWith(names: readonly string[], chain: Partial<ChainConfig> = {}): Ledger {
    const validations = Object.fromEntries(names.map((name) => [name, ""]));
    const chains = { [build]: { validations, waitFor: [], pinned: [], ...chain } };
    const ledger = new Ledger({ dir, chains }, (line) => log.push(line));
    ledger.reconcile();
    return ledger;
}

const open = (...waitFor: string[]): Ledger => openWith(waitFor, { waitFor });

const decideOn = (ledger: Ledger, run: string, { kind, ...author }: Decision) =>
    new Decisions(ledger, []).decide(kind, { run }, author);

type Release = Parameters<Ledger["add"]>[0];

const packageOf = (number: number) => {
    const hash = sha256Of(String(number)).slice(0, 40);
    return { name: "O2", version: `v${number}`, revision: "1", hash, tarball: `TARS/a/store/00/${hash}/O2` };
};

const releaseOf = (number: number, fields: Partial<Release> = {}): Release => ({
    build,
    run: `r${100 + number}`,
    endedAt: number,
    requested: ["O2"],
    packages: [packageOf(number)],
    ...fields,
});

function publish(ledger: Ledger, number: number, fields: Partial<Release> = {}): string {
    const release = releaseOf(number, fields);
    putText(join(dir, "store/releases", release.build, `${release.run}.json`), JSON.stringify(release));
    ledger.add(release);
    return release.run;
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
            if (decideOn(ledger, run, { kind, by: "", reason: "", at: 0 })[0] === 200)
                facts.add(`${run} ${kind}`).add(`${run} touched`);
        };
        const cleanUp = (): void => {
            const latest = readLatest();
            expect(
                removeOldReleases(join(dir, "store"), 1, ledger.list(build), (run) => ledger.noteRemoval(run)),
            ).not.toContain(latest);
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
    const renamed = open("b");
    expect(renamed.find(held)?.verdicts).toEqual({ b: { state: "waiting" } });
    renamed.record(build, "b", { [publish(renamed, 3)]: { state: "failed" } });
    expect(
        open()
            .list(build)
            .map(({ standing }) => standing),
    ).toEqual(["rejected", "rejected", "released"]);
    expect(readLatest()).toBe(held);
});

const by = (kind: Decision["kind"], name = "ann"): Decision => ({ kind, by: name, reason: "", at: 0 });
const WAITING: Verdict = { state: "waiting" };
const RUNNING: Verdict = { state: "running" };
const PASSED: Verdict = { state: "passed" };
const DIFFERS: Verdict = { state: "differs" };
const FAILED: Verdict = { state: "failed" };

describe("a store that is opened", () => {
    test("does not take a damaged entry, which may be that of a withdrawn run, for a missing one", () => {
        publish(open(), 1);
        putText(join(dir, "ledger/r101.json"), "{");
        const ledger = open();
        expect([ledger.list(build), [...ledger.files.damaged]]).toEqual([[], [join(dir, "ledger/r101.json")]]);
    });

    test("ignores what a crash has left half-written or half-published", () => {
        publish(open("a"), 1);
        putText(join(dir, "ledger/r102.json.new"), "{");
        putText(fileOf("r103"), JSON.stringify(releaseOf(3)));
        putText(join(dir, "publishing/r103"), "");
        putText(fileOf("r104"), JSON.stringify({ ...releaseOf(4), packages: [{}] }));
        expect(open("a").list(build)).toMatchObject([{ run: "r101", standing: "held" }]);
        expect(readLatest()).toBeUndefined();
    });

    test("remembers the runs whose packages are gone", () => {
        const ledger = open();
        const [deleted, withdrawn] = [publish(ledger, 1), publish(ledger, 2), publish(ledger, 3)];
        decideOn(ledger, withdrawn, by("withdraw"));
        for (const run of [deleted, withdrawn]) rmSync(fileOf(run));
        expect(
            open()
                .list(build)
                .map(({ standing, isStored }) => [standing, isStored]),
        ).toEqual([
            ["released", true],
            ["withdrawn", false],
            ["released", false],
        ]);
    });

    test("validates a run again if it has lost its entry", () => {
        publish(open("a"), 1, { tag: "" });
        rmSync(join(dir, "ledger"), { recursive: true });
        expect(open("a").list(build)).toMatchObject([{ standing: "held", verdicts: { a: WAITING } }]);
    });
});

test("each build has its own runs, settings and latest run", () => {
    const ledger = open("a");
    const [held, other] = [publish(ledger, 1), publish(ledger, 2, { build: "constructor" })];
    const delivered = { delivery: "d", format: "rpm", state: "delivered", detail: "", url: "" };
    ledger.deliveries = new Map([[other, [delivered]]]);
    expect(ledger.listBuilds()).toEqual(["constructor", build]);
    expect(ledger.list(build)).toMatchObject([
        {
            build,
            run: held,
            version: "O2 v1-1",
            endedAt: 1,
            standing: "held",
            isLatest: false,
            wasHeld: true,
            isNeeded: true,
            verdicts: { a: WAITING },
            deliveries: [],
        },
    ]);
    expect(ledger.list("constructor")).toMatchObject([
        { run: other, standing: "released", isLatest: true, wasHeld: false, isNeeded: false, deliveries: [delivered] },
    ]);
});

test("a reference, a run that waits and a pinned run are needed, unless they are withdrawn", () => {
    const ledger = openWith(["a"], { pinned: ["r101", "r102"] });
    for (const number of [1, 2, 3, 4, 5]) publish(ledger, number);
    ledger.record(build, "a", { r101: PASSED, r102: PASSED, r103: PASSED, r104: PASSED });
    decideOn(ledger, "r102", by("withdraw"));
    expect(ledger.list(build).flatMap(({ run, isNeeded }) => (isNeeded ? run : []))).toEqual(["r105", "r104", "r101"]);
});

test("a run that is added again keeps its verdicts and its decision", () => {
    const ledger = open("a");
    const run = publish(ledger, 1);
    ledger.record(build, "a", { [run]: PASSED });
    decideOn(ledger, run, by("withdraw"));
    publish(ledger, 1);
    expect([ledger.find(run), readLatest()]).toMatchObject([
        { standing: "withdrawn", verdicts: { a: PASSED } },
        undefined,
    ]);
});

test("the packages of a withdrawn run are recognized in any order, unless a run in good standing has them too", () => {
    const ledger = open();
    const packages = [packageOf(1), packageOf(2)];
    const findTwin = (own: Release["packages"]) =>
        /r\d+/.exec(ledger.findRefusal(releaseOf(9, { packages: own })) ?? "")?.[0];
    const [first, second] = [publish(ledger, 1, { packages }), publish(ledger, 2, { packages }), publish(ledger, 3)];
    decideOn(ledger, second, by("withdraw"));
    expect(findTwin(packages)).toBeUndefined();
    decideOn(ledger, first, by("withdraw"));
    expect([packages, packages.toReversed(), [packageOf(1), packageOf(4)]].map(findTwin)).toEqual([
        second,
        second,
        undefined,
    ]);
});

describe("verdicts", () => {
    test("are logged when their state changes, and ignored for a validation that the run does not have", () => {
        const ledger = open("a");
        const run = publish(ledger, 1);
        for (const verdict of [RUNNING, { ...RUNNING, url: "report" }]) ledger.record(build, "a", { [run]: verdict });
        ledger.record(build, "b", { [run]: FAILED });
        expect(ledger.find(run)?.verdicts).toEqual({ a: { state: "running", url: "report" } });
        expect(log).toEqual(["r101: validation a: running"]);
    });

    test("are final once the run is accepted, but a new validation still judges it", () => {
        const ledger = open("a");
        const run = publish(ledger, 1);
        ledger.record(build, "a", { [run]: DIFFERS });
        decideOn(ledger, run, by("accept"));
        const later = open("a", "b");
        for (const name of ["a", "b"]) later.record(build, name, { [run]: FAILED });
        expect(later.find(run)).toMatchObject({ standing: "released", verdicts: { a: DIFFERS, b: FAILED } });
    });

    test("hold a run back only if it waits for them", () => {
        const ledger = openWith(["a", "b", "c"], { waitFor: ["a", "b"] });
        const [first, second] = [publish(ledger, 1), publish(ledger, 2)];
        ledger.record(build, "c", { [first]: FAILED });
        ledger.record(build, "a", { [first]: PASSED, [second]: FAILED });
        expect(ledger.list(build).map(({ standing }) => standing)).toEqual(["rejected", "held"]);
        ledger.record(build, "b", { [first]: PASSED });
        expect(readLatest()).toBe(first);
    });

    test("of a renamed validation reject a run that was held", () => {
        const run = publish(open("a"), 1);
        const ledger = open("b");
        ledger.record(build, "b", { [run]: FAILED });
        expect(ledger.find(run)?.standing).toBe("rejected");
    });

    test("are no longer awaited for a withdrawn run or from a removed validation, but finished ones stay", () => {
        const ledger = openWith(["a", "b", "c"]);
        const [first, second] = [publish(ledger, 1), publish(ledger, 2)];
        ledger.record(build, "a", { [first]: DIFFERS, [second]: PASSED });
        decideOn(ledger, first, by("withdraw"));
        expect(
            openWith(["b"])
                .list(build)
                .map(({ verdicts }) => verdicts),
        ).toEqual([{ a: PASSED, b: WAITING }, { a: DIFFERS }]);
    });
});

describe("a new validation does not begin with the latest run", () => {
    test("if that cannot be delivered", () => {
        const run = publish(open(), 1, { requested: undefined });
        expect(open("a").find(run)?.verdicts).toEqual({});
    });

    test("if it has a reference", () => {
        const ledger = openWith(["a"]);
        ledger.record(build, "a", { [publish(ledger, 1)]: PASSED });
        const run = publish(open(), 2);
        expect(open("a").find(run)?.verdicts).toEqual({});
    });

    test("if it has judged it", () => {
        const ledger = openWith(["a"]);
        const run = publish(ledger, 1);
        ledger.record(build, "a", { [run]: FAILED });
        expect(ledger.find(run)?.verdicts).toEqual({ a: FAILED });
    });
});

describe("decisions", () => {
    test.each<[Verdict, Verdict, number, string]>([
        [DIFFERS, RUNNING, 409, "r101 has no verdict from b yet."],
        [WAITING, WAITING, 409, "r101 has no verdict from a, b yet."],
        [PASSED, PASSED, 409, "r101 has no negative verdict to accept."],
        [PASSED, FAILED, 200, "r101 (O2 v1-1) is accepted.\nIt is now the latest run."],
    ])("accepting a run with %j and %j answers %i", (a, b, status, text) => {
        const ledger = open("a", "b");
        const run = publish(ledger, 1);
        ledger.record(build, "a", { [run]: a });
        ledger.record(build, "b", { [run]: b });
        expect(decideOn(ledger, run, by("accept"))).toEqual([status, text]);
        expect(ledger.find(run)?.decision).toEqual(status === 200 ? by("accept") : undefined);
    });

    test("a withdrawal cannot be undone, and keeps the name of its first author", () => {
        const ledger = open("a");
        const run = publish(ledger, 1);
        ledger.record(build, "a", { [run]: DIFFERS });
        expect(["ann", "bob"].map((name) => decideOn(ledger, run, by("withdraw", name))[0])).toEqual([200, 200]);
        expect(decideOn(ledger, run, by("accept"))).toEqual([409, expect.stringContaining("cannot be undone")]);
        expect([open("a").find(run)?.decision, log.slice(1)]).toEqual([by("withdraw"), ["r101: withdrawn by ann"]]);
        expect(decideOn(ledger, "r999", by("withdraw"))[0]).toBe(404);
    });

    test("a withdrawal says what users get in its place", () => {
        const ledger = open();
        const runs = [publish(ledger, 1), publish(ledger, 2), publish(ledger, 3, { packages: [packageOf(2)] })];
        expect(runs.toReversed().map((run) => [decideOn(ledger, run, by("withdraw"))[1], readLatest()])).toEqual([
            ["r103 (O2 v2-1) is withdrawn.\nThe latest run is r102 (O2 v2-1), which has the same packages.", "r102"],
            ["r102 (O2 v2-1) is withdrawn.\nThe latest run is r101 (O2 v1-1).", "r101"],
            ["r101 (O2 v1-1) is withdrawn.\ndaily.el9 has no latest run now.", undefined],
        ]);
    });
});

test("a verdict from before a retry does not count", () => {
    const ledger = open("a");
    const run = publish(ledger, 1);
    ledger.record(build, "a", { [run]: DIFFERS });
    expect(new Decisions(ledger, []).decide("retry", { run }, by("accept"))[0]).toBe(200);
    ledger.record(build, "a", { [run]: PASSED });
    expect(ledger.find(run)?.standing).toBe("held");
    ledger.record(build, "a", { [run]: { ...PASSED, round: 1 } });
    expect(readLatest()).toBe(run);
});

test("a copy adds what is later, but never takes a withdrawal back", () => {
    const ledger = open("a");
    const [first, second] = [publish(ledger, 1), publish(ledger, 2)];
    decideOn(ledger, first, by("withdraw"));
    const runs = ledger
        .entriesOf(build)
        .map((entry) => ({ ...entry, decision: undefined, isReleased: true, revision: 9 }));
    ledger.recover(runs, [], "ZooKeeper");
    expect(log.at(-1)).toBe(`recovered from ZooKeeper: ${second}, ${first}`);
    expect(ledger.list(build).map(({ standing }) => standing)).toEqual(["released", "withdrawn"]);
});
