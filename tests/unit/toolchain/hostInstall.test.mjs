// Packages, tarballs, keys and crash loops in ansible-templates/library. PULUMI_MESOS_PYTHON names another Python to try.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after } from "node:test";
import { fileURLToPath } from "node:url";
import { hostTest } from "./hostTest.mjs";

const test = hostTest("python3");

const library = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..", "ansible-templates", "library");
const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-install-"));
after(() => rmSync(dir, { recursive: true, force: true }));
mkdirSync(join(dir, "artifacts"));

/** The value of a Python expression, or the message of its error. */
function evaluate(expression, setup = "") {
    const program = `import grp, json, os, pwd, sys
sys.path.insert(0, sys.argv[1])
import host_holds as holds, host_install as install, host_packages as packages, host_survey as survey, host_units as units
holds.STATE = packages.STATE = install.CACHE = sys.argv[2]
holds.LOCK = sys.argv[2] + "/lock"
install.ROOT_FILE.update(owner=pwd.getpwuid(os.getuid())[0], group=grp.getgrgid(os.getgid())[0])
${setup}
try:
    print(json.dumps(${expression}))
except RuntimeError as error:
    print(json.dumps(str(error)))`;
    return JSON.parse(execFileSync(process.env.PULUMI_MESOS_PYTHON ?? "python3", ["-B", "-c", program, library, dir], { encoding: "utf8" }));
}

const prefix = join(dir, "opt");

function makeRelease(version) {
    mkdirSync(join(dir, version, "lib"), { recursive: true });
    writeFileSync(join(dir, version, "lib", `${version}.jar`), version);
    const source = join(dir, `${version}.tgz`);
    execFileSync("tar", ["-C", dir, "-czf", source, `./${version}`]);
    return { kind: "tarball", source, prefix, hasTopFolder: 1, sha256: createHash("sha256").update(readFileSync(source)).digest("hex") };
}

const install = (artifact) => evaluate(`install.install_artifact(${JSON.stringify(artifact)}, open(${JSON.stringify(artifact.source)}, "rb"))`);
const isInstalled = ({ sha256 }) => evaluate(`packages.is_artifact_installed("${sha256}")`);

test("a tarball replaces the one before it, and is installed while all its files exist", () => {
    const [first, second] = [makeRelease("v1"), makeRelease("v2")];
    assert.deepEqual(install(first), ["installed v1.tgz"]);
    assert.match(install({ ...second, sha256: "0" }), /checksum .* it was not installed/);
    assert.deepEqual(readdirSync(join(prefix, "lib")), ["v1.jar"]);
    install(second);
    assert.deepEqual(readdirSync(join(prefix, "lib")), ["v2.jar"]);
    assert.deepEqual([isInstalled(first), isInstalled(second)], [false, true]);
    rmSync(join(prefix, "lib", "v2.jar"));
    assert.equal(isInstalled(second), false);
});

test("EL asks rpm although it has dpkg, and reports a package under its planned name", () => {
    const setup = `packages.os_release = lambda: {"ID": "almalinux", "ID_LIKE": "rhel centos fedora"}
packages.run = lambda program, *rest: (1, "package a is not installed\\nb installed 1-2.el9\\n" if program == "rpm" else "", "")`;
    assert.deepEqual(evaluate('packages.package_versions([{"name": "a", "otherNames": {"dnf": ["b"]}}, {"name": "c"}])', setup), { a: "1-2.el9" });
});

test("a host without its system's package manager has no packages", () => {
    const setup = `packages.os_release = lambda: {"ID": "almalinux", "ID_LIKE": "rhel"}
os.environ["PATH"] = sys.argv[2]`;
    assert.deepEqual(evaluate('packages.package_versions([{"name": "a"}])', setup), {});
});

test("a Node.js that cannot be started yet counts as missing", () => {
    writeFileSync(join(dir, "node"), "half", { mode: 0o755 });
    assert.equal(evaluate("packages.has_node()", "packages.NODE_PATH = sys.argv[2]"), false);
});

test("a key loses its armor, and an error page is no key", () => {
    const armored = "-----BEGIN PGP PUBLIC KEY BLOCK-----\\r\\nVersion: 1\\r\\n\\r\\nmQEC\\r\\n=abcd\\r\\n-----END PGP PUBLIC KEY BLOCK-----";
    assert.deepEqual(evaluate(`list(install.binary_key(b"${armored}"))`), [0x99, 1, 2]);
    assert.match(evaluate('install.binary_key(b"<html>")'), /does not serve an OpenPGP key/);
});

for (const [lifeSec, restarts, isLoop] of [[0, 0, true], [2, 1, true], [12, 5, true], [1000, 0, false], [1000, 5, false]])
    test(`a unit that lives ${lifeSec} s after ${restarts} restarts is ${isLoop ? "in a crash loop" : "running"}`, () => {
        // It has just ended, and systemd starts it five seconds after each end. ExecStartPre takes the last of them.
        const setup = `now = [0]
units.time.monotonic = lambda: now[0]
units.time.sleep = lambda sec: now.__setitem__(0, now[0] + sec)
def show(*argv):
    turn, age = divmod(now[0] + ${lifeSec}, ${lifeSec} + 5)
    states = ("active", "running") if age < ${lifeSec} else ("activating", "auto-restart")
    if age >= ${lifeSec} + 4:
        states, age, turn = ("activating", "start-pre"), now[0], turn + 1
    return 0, "Id=u\\nActiveState=%s\\nSubState=%s\\nNRestarts=%d\\nExecMainStartTimestampMonotonic=%d" % (*states, ${restarts} + turn, (now[0] - age) * 1e6), ""
units.run = show`;
        const { active, crashLoop = false } = evaluate('units.settled_state("u", units.unit_states(["u"])["u"])', setup);
        assert.deepEqual({ active, crashLoop }, { active: !isLoop, crashLoop: isLoop });
    });

test("the survey of a server reports no secret", () => {
    const argv = ["/usr/sbin/mesos-master", "--zk=zk://u:s3cret@a:2181/m", "--no-authenticate_agents", "--credentials=s3cret", "--quorum=2"];
    const server = evaluate(`survey.describe_server(os.getpid(), "mesosMaster", ${JSON.stringify(argv)}, {"MESOS_QUORUM": "1", "MESOS_PORT": "1"})`, "survey.find_owner = lambda pid: {}");
    assert.deepEqual(server.flags, { zk: "zk://a:2181/m", authenticate_agents: "false", quorum: "2", port: "1" });
    assert.equal(server.loginUser, "u");
    assert.doesNotMatch(JSON.stringify(server), /s3cret/);
});
