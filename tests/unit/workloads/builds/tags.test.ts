/** Which tags the store builds, and how often. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Ledger } from "../../../../workloads/builds/program/chain/ledger";
import { matchTags, TagFollower } from "../../../../workloads/builds/program/chain/tags";
import type { RunRecord } from "../../../../workloads/builds/program/runs";

const refsOf = (tags: string): string =>
    tags
        .split(" ")
        .map((tag) => `1\trefs/tags/${tag}\n2\trefs/tags/${tag}^{}\n3\trefs/heads/v99\n`)
        .join("");

let dir: string;
let nowMs = 0;
const records = new Map<string, RunRecord>();
beforeEach(() => (dir = mkdtempSync(join(tmpdir(), "tags-"))));
afterEach(() => rmSync(dir, { recursive: true }));

/** One round of a new process. @returns the tag of the run that it has started */
async function play(tags: string, state = "published", pattern = "v*"): Promise<string | undefined> {
    const follower = new TagFollower({
        config: { job: "job", build: "b", source: "o2", tags: pattern, everySec: 60 },
        ...{ file: join(dir, "b.json"), lostSec: 180, now: () => (nowMs += 200_000), log: () => undefined },
        readRefs: () => (tags === "down" ? Promise.reject(new Error("no answer")) : Promise.resolve(refsOf(tags))),
        ledger: new Ledger({ dir }, () => undefined),
        runs: { findRun: (name) => records.get(name), findLaunchedRun: () => undefined },
    });
    const startRun = jest.fn();
    await follower.advance({ listRuns: () => Promise.resolve([]), startRun, stopRun: jest.fn() });
    expect(follower.troubles).toEqual(tags === "down" ? ["b: cannot read the tags of o2: no answer"] : []);
    if (startRun.mock.calls.length === 0) return undefined;
    const run = `run-${nowMs}`;
    const { tag } = follower.claim(run);
    if (state !== "silent") records.set(run, { state } as RunRecord);
    return tag;
}

test("tags are matched whole, and sorted as versions", () => {
    expect(matchTags(refsOf("v1.10 v1.9.1 xv1.1 v1x1 v1.10-rc2 v1.9 v1.10-rc10"), "v?.*").join(" ")).toBe(
        "v1.9 v1.9.1 v1.10-rc2 v1.10-rc10 v1.10",
    );
});

test("of the tags that exist at first, only the newest is built; later ones each once, unless they are deleted", async () => {
    expect(await play("down")).toBeUndefined();
    expect(await play("v9 v10")).toBe("v10");
    expect(await play("v9 v10 v13 v12 v11", "failed")).toBe("v11");
    expect(await play("down")).toBe("v12");
    expect(await play("v9 v10 v11 v12")).toBeUndefined();
    expect(await play("a1 a2 v12", "published", "a*")).toBe("a2");
});

test("an interrupted build is tried three times, and a running one is not overtaken", async () => {
    for (const state of ["silent", "lost", "cancelled"]) expect(await play("v1", state)).toBe("v1");
    expect(await play("v1 v2 v3", "running")).toBe("v2");
    expect(await play("v1 v2 v3")).toBeUndefined();
});
