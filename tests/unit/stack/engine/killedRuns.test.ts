import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { clearKilledRuns } from "../../../../stack/engine/killedRuns";

/** Above the highest pid of Linux. */
const UNUSED_PID = 2 ** 22 + 1;
const state = mkdtempSync(join(tmpdir(), "pulumi-mesos-locks-"));
afterAll(() => rmSync(state, { recursive: true }));

test("a dead lock of this machine is removed, and no other", () => {
    const locks = join(state, ".pulumi", "locks", "organization", "p", "s");
    mkdirSync(locks, { recursive: true });
    writeFileSync(join(locks, "dead.json"), JSON.stringify({ pid: UNUSED_PID, hostname: hostname() }));
    writeFileSync(join(locks, "elsewhere.json"), JSON.stringify({ pid: UNUSED_PID, hostname: "another.example.org" }));
    writeFileSync(join(locks, "torn.json"), "{");
    const log = jest.fn();
    clearKilledRuns(`file://${state}`, ".", log);
    expect(readdirSync(locks).sort()).toEqual(["elsewhere.json", "torn.json"]);
    expect(log).toHaveBeenCalledTimes(1);
});

test("of the files beside the states, only empty attributes are removed", () => {
    const stacks = join(state, ".pulumi", "stacks", "p");
    mkdirSync(stacks, { recursive: true });
    const files = { "a.json": "{}", "a.json.attrs": "", "b.json": "", "b.json.attrs": "{}" };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(stacks, name), text);
    clearKilledRuns("file://.", state, jest.fn());
    expect(readdirSync(stacks).sort()).toEqual(["a.json", "b.json", "b.json.attrs"]);
});
