/** Ids of tasks, files that are read in parts, and the journal. */
import { MAX_READ_BYTES } from "../../../../clients/mesos/agent";
import { findOwner, shortenTaskId } from "../../../../clients/mesos/taskOwner";
import type { MesosTask } from "../../../../clients/mesos/tasks";
import { parseEntry } from "../../../../operations/observe/logs/journal";
import { TaskOutput } from "../../../../operations/observe/logs/taskOutput";

const uuid = "6f42aa48-e87a-11f1-8a14-92eacf6ffdfd";

// The forms of the first four were recorded from Marathon 1.11 and Metronome 0.6.
test.each<[string, boolean | undefined, object, string]>([
    [`min.instance-${uuid}._app.1`, true, { kind: "app", name: "/min" }, "6f42aa48.1"],
    [`a_b.c.instance-${uuid}._app.12`, undefined, { kind: "app", name: "/a/b.c" }, "6f42aa48.12"],
    [`pod2.instance-${uuid}.c1.1`, true, { kind: "pod", name: "/pod2" }, "6f42aa48.c1.1"],
    [`a_j1_20261125032330WHJGD.${uuid}`, false, { kind: "job", name: "a.j1", run: "20261125032330WHJGD" }, "6f42aa48"],
    [`old.${uuid}`, true, { kind: "app", name: "/old" }, "6f42aa48"],
    [`old.${uuid}`, undefined, { kind: "framework", name: "other" }, "6f42aa48"],
    [`min.instance-${uuid}._app.1`, false, { kind: "framework", name: "other" }, "6f42aa48.1"],
    ["worker-7", false, { kind: "framework", name: "other" }, "worker-7"],
])("the task %s (of Marathon: %p)", (id, isOfMarathon, owner, shortId) => {
    expect(findOwner(id, "other", isOfMarathon)).toEqual(owner);
    expect(shortenTaskId(id)).toBe(shortId);
});

describe("a task's output", () => {
    const task = {} as MesosTask;

    function open(text: string, count: number) {
        const file = { bytes: Buffer.from(text), reads: 0 };
        const lines: string[] = [];
        const readOutput = (_task: unknown, name: string, offset: number, length = MAX_READ_BYTES) => {
            if (name !== "stdout") return Promise.resolve(undefined);
            file.reads++;
            return Promise.resolve({ size: file.bytes.length, data: file.bytes.subarray(offset, offset + length) });
        };
        return { file, lines, output: new TaskOutput({ readOutput }, "stdout", count, (line) => lines.push(line)) };
    }

    test.each<[string, number, string[], boolean]>([
        ["", 5, [], false],
        ["a\nb\n", 2, ["a", "b"], false],
        ["a\nb\nc\n", 2, ["b", "c"], true],
        ["a\nb\nc", 2, ["b", "c"], true],
        ["a\n\n\n", 2, ["", ""], true],
        ["a\nb\n", 0, [], true],
    ])("the last lines of %p: %i", async (text, count, expected, isCut) => {
        const { output, lines } = open(text, count);
        await output.readNew(task);
        output.flush();
        expect([lines, output.isCut]).toEqual([expected, isCut]);
    });

    test.each([Infinity, 30_000])("characters and lines may span the parts of a file (%p lines)", async (count) => {
        const all = Array.from({ length: 40_000 }, (_, index) => `€€${index}`);
        const { output, lines } = open(`${all.join("\n")}\n`, count);
        await output.readNew(task);
        expect(lines).toEqual(all.slice(-count));
    });

    test("of one endless line, only the end is read", async () => {
        const { output, file } = open("\r".repeat(50_000_000), 100);
        await output.readNew(task);
        expect(file.reads).toBeLessThan(40);
    });

    test("a line is passed on when it is complete, and a truncated file is read from its start", async () => {
        const { output, file, lines } = open("one\ntw", 10);
        for (const text of ["one\ntw", "one\ntwo\n", "new\n"]) {
            file.bytes = Buffer.from(text);
            await output.readNew(task);
        }
        expect(lines).toEqual(["one", "two", "new"]);
    });
});

test.each<[object, string, string]>([
    [{ MESSAGE: "elected", _SYSTEMD_UNIT: "mesos-master.service" }, "mesos-master", "elected"],
    [{ MESSAGE: "Started.", _SYSTEMD_UNIT: "init.scope", UNIT: "zookeeper.service" }, "zookeeper", "Started."],
    [{ MESSAGE: [27, 104, 105], _SYSTEMD_UNIT: "a.service" }, "a", "\u001bhi"],
    [
        { MESSAGE: "at zk://mesos:s3cret@m1:2181/mesos", _SYSTEMD_UNIT: "a.service" },
        "a",
        "at zk://mesos:[secret]@m1:2181/mesos",
    ],
])("the journal's entry %j", (fields, unit, line) => {
    const text = JSON.stringify({ __REALTIME_TIMESTAMP: "1766110449500123", ...fields });
    expect(parseEntry(text)).toEqual({ at: "2025-12-19T02:14:09.500Z", unit, line });
});

test("what a login script prints is no entry", () => {
    expect(parseEntry("Welcome!")).toBeUndefined();
});
