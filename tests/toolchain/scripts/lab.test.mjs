import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, get } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { down, upgradeCommand } from "../../../lab/hosts.mjs";
import { linkOf } from "../../../lab/hosts/inventory.mjs";
import { checkHostOptions } from "../../../lab/hosts/make.mjs";
import { ensureServer, serverPid } from "../../../lab/hosts/network.mjs";
import { checkNetworks } from "../../../lab/openstack/network.mjs";
import {
    addressOf,
    localizeText,
    readHybridSettings,
    readOpenstackSettings,
    readSettings,
    scriptEnv,
} from "../../../lab/settings.mjs";
import { problemsOf, statusTable } from "../../../lab/status.mjs";
import { projectDir } from "../../../toolchain/places.mjs";
import { hostTest } from "./hostTest.mjs";

describe("settings", () => {
    test("a host's address follows from its name", () => {
        assert.equal(addressOf(readSettings({}), "bm7"), "10.213.0.17");
        assert.equal(addressOf(readSettings({ PULUMI_MESOS_LAB_NET: "10.9.8" }), "bm1"), "10.9.8.11");
    });

    for (const name of ["bm0", "bm01", "bm241", "host1", "bm"]) {
        test(`${name} is not a valid host name`, () =>
            assert.throws(() => addressOf(readSettings({}), name), /is not a valid host name/));
    }

    for (const env of [
        { PULUMI_MESOS_LAB_NET: "10.9" },
        { PULUMI_MESOS_LAB_PREFIX: "Host-1" },
        { PULUMI_MESOS_LAB_MIRROR: "mirror" },
        { PULUMI_MESOS_LAB_KEYRING: "/no/such" },
    ]) {
        test(`${Object.keys(env)[0]}=${Object.values(env)[0]} is refused`, () =>
            assert.throws(() => readSettings(env), /is "/));
    }

    test("hosts of the same name in two labs have cables of their own, with names that are short enough", () => {
        const cable = (env, name) => linkOf(readSettings(env), name);
        assert.equal(cable({}, "bm1"), "vb-bm1");
        const other = { PULUMI_MESOS_LAB_NET: "10.255.255" };
        assert.notEqual(cable(other, "bm1"), cable({ PULUMI_MESOS_LAB_NET: "10.255.254" }, "bm1"));
        for (const env of [
            other,
            { ...other, PULUMI_MESOS_LAB_PREFIX: "abcd" },
            { ...other, PULUMI_MESOS_LAB_PREFIX: "abcdefghi" },
        ])
            assert.ok(cable(env, `${env.PULUMI_MESOS_LAB_PREFIX ?? "bm"}240`).length <= 15);
    });

    test("the stack file is rewritten for another place, network and prefix, and nothing else in it", () => {
        const settings = readSettings({
            PULUMI_MESOS_LAB: "/srv/lab",
            PULUMI_MESOS_LAB_NET: "10.9.8",
            PULUMI_MESOS_LAB_PREFIX: "vm",
        });
        assert.equal(
            localizeText(
                '"bm[1-3]": 10.213.0.[11-13] key: /var/lib/pulumi-mesos/lab/id members: {bm1: 1} submit',
                settings,
            ),
            '"vm[1-3]": 10.9.8.[11-13] key: /srv/lab/id members: {vm1: 1} submit',
        );
    });
});

describe("the state of a site", () => {
    const site = () => ({
        zookeeper: ["leader", "follower", "follower"].map((mode, i) => ({
            name: `bm${i + 1}`,
            address: `10.0.0.${i + 1}`,
            mode,
        })),
        masters: [true, false, false].map((leader, i) => ({ name: `bm${i + 1}`, address: `10.0.0.${i + 1}`, leader })),
        agents: [
            {
                name: "bm4",
                hostname: "bm4",
                address: "10.0.0.4:5051",
                active: true,
                attributes: {},
                resources: { cpus: 1 },
            },
        ],
    });

    test("is healthy with one leader in each quorum and all agents active", () =>
        assert.deepEqual(problemsOf(site()), []));

    for (const [what, change, problem] of [
        ["no ZooKeeper leader", (s) => (s.zookeeper[0].mode = "follower"), "ZooKeeper has no leader"],
        ["two ZooKeeper leaders", (s) => (s.zookeeper[1].mode = "leader"), "ZooKeeper has 2 leaders"],
        [
            "a dead ZooKeeper",
            (s) => Object.assign(s.zookeeper[1], { mode: "none", error: "ECONNREFUSED" }),
            "ZooKeeper on bm2: ECONNREFUSED",
        ],
        ["no leading master", (s) => (s.masters[0].leader = false), "Mesos has no leading master"],
        ["an agent away", (s) => (s.agents[0].active = false), "Mesos agent on bm4: not active"],
    ]) {
        test(`with ${what} is not`, () => {
            const state = site();
            change(state);
            assert.deepEqual(problemsOf(state), [problem]);
            assert.match(statusTable({ ...state, problems: problemsOf(state) }), new RegExp(`problem: ${problem}`));
        });
    }
});

hostTest("bash")("a host gets this checkout's programs where it has others of them, and no more", () => {
    const bin = mkdtempSync(join(tmpdir(), "pulumi-mesos-host-"));
    const program = (name, text) => {
        writeFileSync(join(bin, name), `#!/bin/sh\n${text}\n`);
        chmodSync(join(bin, name), 0o755);
    };
    // Installed as it is wanted, in another version, removed, and never there.
    program("dpkg-query", "case $4 in same) echo -n 1.0+2 ;; other) echo -n 1.0+1 ;; gone) ;; *) exit 1 ;; esac");
    program("apt-get", 'echo "$@"');
    const asked = (...names) => {
        const files = names.map((name) => `/cache/${name}_1.0+2_all.deb`);
        const { status, stdout } = spawnSync("bash", ["-c", upgradeCommand(files)], {
            env: { PATH: `${bin}:/usr/bin:/bin` },
            encoding: "utf8",
        });
        return [status, stdout.trim().split("\n")];
    };
    assert.deepEqual(asked("same", "gone", "never"), [0, [""]]);
    assert.deepEqual(asked("same", "other", "gone", "never"), [
        0,
        ["update -qq", "install -y -qq --allow-downgrades other=1.0+2"],
    ]);
    rmSync(bin, { recursive: true });
});

test("a taken network of the cloud's lab is refused with the variable that moves it", () => {
    const check = (ifname, local, env = {}) =>
        checkNetworks(readOpenstackSettings(env), readHybridSettings(env), [{ ifname, addr_info: [{ local }] }]);
    assert.throws(() => check("eth1", "10.214.0.1"), /in use on eth1: set PULUMI_MESOS_HYBRID_NET /);
    assert.throws(() => check("eth1", "10.77.0.9"), /in use on eth1: set PULUMI_MESOS_OPENSTACK_NET /);
    assert.throws(() => check("lo", "127.0.0.1", { PULUMI_MESOS_HYBRID_NET: "10.77.0" }), /are both 10.77.0/);
    assert.throws(() => check("lo", "127.0.0.1", { PULUMI_MESOS_HYBRID_NET: "10" }), /PULUMI_MESOS_HYBRID_NET is "10"/);
    check("eth1", "10.214.0.1", { PULUMI_MESOS_HYBRID_NET: "10.99.0" });
    check("br-hybrid", "10.214.0.1");
    check("brq0123", "10.77.0.1");
});

hostTest("python3")("the package server speaks HTTP/1.1, and is found again", async () => {
    const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-server-"));
    const probe = createServer();
    await once(probe.listen(0, "127.0.0.1"), "listening");
    const settings = { dir, logs: dir, repository: dir, gateway: "127.0.0.1", port: probe.address().port };
    await once(probe.close(), "close");
    writeFileSync(join(dir, "Packages"), "");
    await ensureServer(settings, "python3");
    try {
        const [response] = await once(get(`http://127.0.0.1:${settings.port}/Packages`), "response");
        response.resume();
        assert.deepEqual([response.statusCode, response.httpVersion], [200, "1.1"]);
    } finally {
        process.kill(serverPid(settings));
        rmSync(dir, { recursive: true });
    }
});

describe("the sources of the hosts", () => {
    const debian = (suite) => `http://a/ ${suite} main Debian\nhttp://s/ ${suite}-security main Debian-Security`;
    const fallback = "http://deb.debian.org/debian bookworm main";
    for (const [machine, targets, expected, env = {}] of [
        [
            "Debian 12",
            `${debian("bookworm")}\nhttp://x/ bookworm main Other`,
            "http://a/ bookworm main\nhttp://s/ bookworm-security main",
        ],
        ["Debian 13", debian("trixie"), "http://a/ bookworm main"],
        ["Ubuntu", "http://u/ noble main Ubuntu", fallback],
        ["no package lists", "", fallback],
        ["a named mirror", debian("bookworm"), "http://m/ bookworm main", { PULUMI_MESOS_LAB_MIRROR: "http://m/" }],
    ])
        hostTest("bash", "awk")(`on a machine with ${machine}`, () => {
            const script = 'apt-get() { echo "$TARGETS"; }; . "$0"; mirror_lines';
            const { stdout } = spawnSync("bash", ["-c", script, join(projectDir, "lab/sources.sh")], {
                encoding: "utf8",
                env: scriptEnv(readSettings(env), { TARGETS: targets }),
            });
            assert.equal(stdout.replace(/^deb \[signed-by=\S+\] /gm, ""), `${expected}\n`);
        });
});

test("options of a host that do not fit together are refused with their fix", () => {
    checkHostOptions({ ownKernel: true, disk: "2G", dataDisk: "100M" });
    assert.throws(() => checkHostOptions({ dataDisk: "1G" }), /add --own-kernel/);
    assert.throws(() => checkHostOptions({ ownKernel: true, dataDisk: "big" }), /--data-disk big: must be a size/);
    assert.throws(() => checkHostOptions({ ownKernel: true, disk: "300M" }), /at least 1G/);
    assert.throws(() => checkHostOptions({ ownKernel: true, os: "el9" }), /runs Debian 12/);
});

test("a lab belongs to its project only while it has disks", { skip: process.getuid() !== 0 }, async (t) => {
    const dir = mkdtempSync(join(tmpdir(), "lab-claim-"));
    t.after(() => rmSync(dir, { recursive: true }));
    const settings = readSettings({
        PULUMI_MESOS_LAB: dir,
        PULUMI_MESOS_LAB_NET: "192.0.2",
        PULUMI_MESOS_LAB_BRIDGE: `br-no${process.pid}`,
    });
    const claim = join(dir, "project.json");
    writeFileSync(claim, "{}");
    await down({ settings, log: () => {} });
    assert.ok(existsSync(claim));
    await down({ disks: true, settings, log: () => {} });
    assert.ok(!existsSync(claim));
});
