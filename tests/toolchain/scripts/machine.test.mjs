// Where the lab cannot run, it says so before it installs or creates anything.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { explainNoLab } from "../../../lab/machine.mjs";
import { projectDir } from "../../../toolchain/places.mjs";

const reason = explainNoLab("/var/lib");

/** @param {string[]} confinement a command that runs the rest of its arguments with fewer rights */
function refuse(confinement, lab) {
    const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-machine-"));
    const [program, ...args] = [
        ...confinement,
        process.execPath,
        join(projectDir, "cli", "pulumi-mesos.mjs"),
        "lab",
        "up",
    ];
    const env = { ...process.env, PULUMI_MESOS_LAB: lab ?? join(folder, "lab") };
    const { status, stderr } = spawnSync(program, args, { cwd: folder, env, encoding: "utf8" });
    const created = readdirSync(folder);
    rmSync(folder, { recursive: true });
    assert.deepEqual({ status, created }, { status: 1, created: [] });
    assert.match(stderr, /npx pulumi-mesos demo\n$/);
    return stderr;
}

for (const [title, confinement, pattern, lab] of [
    [
        "an unprivileged container",
        ["setpriv", "--bounding-set", "-sys_admin,-net_admin"],
        /lacks CAP_NET_ADMIN, CAP_SYS_ADMIN/,
    ],
    ["a user namespace", ["unshare", "--map-root-user"], /only the root of a user namespace/],
    ["a folder in memory", [], /is on tmpfs: set PULUMI_MESOS_LAB/, "/dev/shm/no-lab"],
])
    test(`the lab refuses ${title}`, { skip: reason }, () => assert.match(refuse(confinement, lab), pattern));

test("the lab refuses this machine", { skip: reason === undefined && "it can run here" }, () => {
    assert.match(refuse([]), /the lab (needs|cannot)/);
});

test("the lab of another project is refused before a host starts", { skip: reason }, (context) => {
    const lab = mkdtempSync("/var/lib/pulumi-mesos-machine-");
    context.after(() => rmSync(lab, { recursive: true }));
    writeFileSync(join(lab, "project.json"), JSON.stringify({ name: "another", folder: "/elsewhere" }));
    // If the refusal comes too late, this path ends the run before it builds anything.
    const env = { ...process.env, PULUMI_MESOS_LAB: lab, PULUMI_MESOS_LAB_MARATHON: join(lab, "missing.deb") };
    const options = { cwd: projectDir, env, encoding: "utf8" };
    const { status, stderr } = spawnSync(
        process.execPath,
        [join(projectDir, "cli", "pulumi-mesos.mjs"), "lab", "up"],
        options,
    );
    assert.match(stderr, /belongs to the project another in \/elsewhere/);
    assert.deepEqual({ status, files: readdirSync(lab) }, { status: 1, files: ["project.json"] });
});
