import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { clearDeadLocks } from "../../../../cli/engine/locks";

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
    clearDeadLocks(`file://${state}`, log);
    expect(readdirSync(locks).sort()).toEqual(["elsewhere.json", "torn.json"]);
    expect(log).toHaveBeenCalledTimes(1);
});
