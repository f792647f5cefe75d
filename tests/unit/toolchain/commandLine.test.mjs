// Asking the lab for help, or misspelling an option, must not start or remove anything.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

const cwd = new URL("../../..", import.meta.url);
// A verb that ran all the same would refuse these settings.
const env = { ...process.env, PULUMI_MESOS_LAB_NET: "none" };

for (const program of ["lab/lab.mjs", "lab/hosts.mjs", "lab/openstack/openstack.mjs"])
    test(`${program} prints its usage`, () => {
        const run = (option) => spawnSync(process.execPath, [program, "down", option], { cwd, env, encoding: "utf8" });
        const help = run("--help");
        assert.deepEqual([help.status, help.stdout.slice(0, 6)], [0, "usage:"]);
        const wrong = run("--al");
        assert.equal(wrong.status, 2);
        assert.match(wrong.stderr, /'--al'\n\nusage:/);
    });
