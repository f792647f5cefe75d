// Removed units in ansible-templates/library/host_state.py.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after } from "node:test";
import { fileURLToPath } from "node:url";
import { hostTest } from "./hostTest.mjs";

const test = hostTest("python3");

const library = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..", "ansible-templates", "library");
const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-artifacts-"));
after(() => rmSync(dir, { recursive: true, force: true }));

const python = (code) =>
    execFileSync(
        "python3",
        [
            "-c",
            `import sys, os
sys.dont_write_bytecode = True
sys.path.insert(0, ${JSON.stringify(library)})
import host_state, host_units
host_units.STATE = ${JSON.stringify(join(dir, "state"))}
${code}`,
        ],
        { encoding: "utf8" },
    ).trim();

test("units that a service no longer has are stopped before the others start, and its old files are removed afterwards", () => {
    const key = join(dir, "key.pem");
    writeFileSync(key, "k");
    const output = python(`
calls = []
host_units.run = lambda *argv: (calls.append(" ".join(argv)), (0, "", ""))[1]
host_units.must = lambda *argv: calls.append(" ".join(argv))
host_state.apply_units = lambda request, written, changes: calls.append("units")
request = {"left": {"units": ["old.service"], "files": [${JSON.stringify(key)}, "/nowhere/at/all"]}}
print(host_state.converge(request, "units"))
print(calls, os.path.exists(${JSON.stringify(key)}))
print(host_state.converge({}, "units"))`);
    assert.deepEqual(output.split("\n"), [
        `['unit old.service stopped and disabled', 'removed ${key}']`,
        "['systemctl cat old.service', 'systemctl -q disable --now old.service', 'units'] False",
        "[]",
    ]);
});
