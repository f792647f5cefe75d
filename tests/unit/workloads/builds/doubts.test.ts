/** What the withdrawal of an accepted run means for the runs that were compared with it. */
import { type Entry, entrySchema } from "../../../../clients/releases/ledger";
import { findDoubts } from "../../../../workloads/builds/program/chain/rules";

function entry(run: string, state: string, reference?: string, kind?: string): Entry {
    const decision = kind && { kind, by: "ann", reason: "", at: 0 };
    const released = { waitFor: ["physics"], isReleased: true, isDeliverable: true };
    const verdicts = { physics: { state, reference } };
    return entrySchema.parse({
        build: "o2",
        run,
        version: run,
        endedAt: 0,
        contents: run,
        ...released,
        verdicts,
        decision,
    });
}

const listDoubts = (...entries: Entry[]) => findDoubts(entries).map(({ run, restsOn }) => `${run} rests on ${restsOn}`);
const first = entry("r1", "passed");
const withdrawn = entry("r2", "differs", "r1", "withdraw");

test("every pass that rests on a withdrawn difference is in doubt, also through other runs", () => {
    const doubts = ["r3 rests on r2", "r4 rests on r2"];
    const [third, fourth] = [entry("r3", "passed", "r2"), entry("r4", "passed", "r3")];
    expect(listDoubts(fourth, third, withdrawn, first)).toEqual(doubts);
    expect(listDoubts(third, fourth, withdrawn, first)).toEqual(doubts);
});

test.each([
    ["its reference is still accepted", entry("r3", "passed", "r2"), entry("r2", "differs", "r1", "accept")],
    ["its withdrawn reference had passed", entry("r3", "passed", "r2"), entry("r2", "passed", "r1", "withdraw")],
    ["somebody has accepted the run itself", entry("r3", "passed", "r2", "accept"), withdrawn],
    ["it differs from the withdrawn run", entry("r3", "differs", "r2"), withdrawn],
    ["its doubt is recorded already", { ...entry("r3", "passed", "r2"), restsOn: "r2" }, withdrawn],
])("a run is not newly in doubt if %s", (_, run, reference) => {
    expect(listDoubts(run, reference, first)).toEqual([]);
});
