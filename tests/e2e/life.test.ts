/**
 * A site's whole life on registered hosts: made, unchanged, mended, with work on it, changed, cut off and finished, rebuilt, destroyed.
 *
 * The tests go on from each other: to bring the site back to its beginning after each would take longer than all of them.
 */
import { agentIds, agents, ask, leaderBy, operatorAuth, zookeeperMode } from "./support/endpoints";
import { History, Reader } from "./support/history";
import { HOSTS, invocations, lab, on, powerOn, QUORUM, tryOn } from "./support/hosts";
import { expectOnlyDeclaredPorts } from "./support/ports";
import {
    expectRemovedToStayRemoved,
    keyFile,
    listSleepers,
    readVolumes,
    setUpBackups,
    writeAfterBackup,
    writeBeforeBackup,
} from "./support/rebuild";
import { remains } from "./support/remains";
import { lose, succeeds } from "./support/rescue";
import { expectRolled } from "./support/rolled";
import { AGENTS, healthy, restore, tellName } from "./support/site";
import {
    declare,
    destroy,
    exportState,
    markChanged,
    NOW,
    preview,
    pulumi,
    refusedPreview,
    type Site,
    startUp,
    up,
} from "./support/stack";
import { eventually } from "./support/steps";
import { tryVerb } from "./support/verbs";
import { targets, underLoad, web } from "./support/versions";
import { balanced, balancersServe } from "./support/web";
import {
    appNow,
    declareServices,
    marathonPassword,
    removeDefinition,
    removeDefinitions,
    runningTasks,
    write,
} from "./support/work";

/** Agent ids by host: they stay the same all through. */
let ids: Record<string, string>;

beforeAll(restore);
beforeEach(tellName);
afterAll(() => {
    removeDefinitions();
    markChanged();
});

test("made: one ensemble, one leading master, an active agent on every host of the pools", async () => {
    const { zookeeper } = await healthy();
    expect(Object.values(zookeeper).sort()).toEqual(["follower", "follower", "leader"]);

    const views = await Promise.all(QUORUM.map((host) => leaderBy(host)));
    expect(views.map(({ answers }) => answers)).toEqual([true, true, true]);
    expect(new Set(views.map(({ leader }) => leader)).size).toBe(1);
    expect(QUORUM).toContain(views[0]?.leader);

    const active = ((await agents()) ?? []).filter((agent) => agent.active);
    expect(active.map(({ hostname }) => hostname).sort()).toEqual([...AGENTS]);
    expect(Object.fromEntries(active.map(({ hostname, attributes }) => [hostname, attributes]))).toEqual({
        bm4: { rack: "r1", type: "build" },
        bm5: { rack: "r1", type: "build" },
        bm6: { rack: "r2", type: "relval" },
    });

    const versions = await Promise.all(QUORUM.map((host) => ask(host, 5050, "/version")));
    expect(versions.map(({ body }) => (JSON.parse(body) as { version: string }).version)).toEqual(
        QUORUM.map(() => "1.11.0"),
    );
    ids = await agentIds();
});

test("unchanged: further runs change nothing, with and without a look at the hosts, and restart nothing", async () => {
    const before = await invocations();
    await up("--expect-no-changes");
    await up("--expect-no-changes", "--refresh");
    const { code, text } = await pulumi(["refresh", "--yes", "--non-interactive", "--expect-no-changes"]);
    expect([code, text]).toEqual([0, expect.any(String)]);
    expect(await invocations()).toEqual(before);
    expect((await exportState()).pending).toEqual([]);
});

test("a declaration that would cost the quorum is refused, every fault at once, and nothing is touched", async () => {
    const before = await invocations();
    declare((site) => {
        site.masters.members = ["bm[1-2]"];
        delete site.zookeeper.members["bm3"];
    });
    const text = await refusedPreview();
    for (const word of ["MASTERS_EVEN", "masters.members", "ZK_EVEN", "zookeeper.members", "allowed: an odd number"])
        expect(text).toContain(word);
    declare();
    expect(await invocations()).toEqual(before);
});

test("changed by hand: shown for each host, mended by up, and no other host is touched", async () => {
    const lives = await invocations();
    await Promise.all([
        on("bm2", "sed -i s/maxClientCnxns=60/maxClientCnxns=1/ /etc/zookeeper/conf/zoo.cfg"),
        on("bm3", "chmod 0666 /etc/mesos/acls.json"),
        on("bm5", "systemctl stop mesos-agent"),
        on("bm6", "rm /etc/mesos/agent-acls.json"),
    ]);

    const shown = await preview("--refresh");
    const seen = await pulumi(["refresh", "--preview-only", "--diff", "--non-interactive"]);
    for (const text of [shown, seen.text]) {
        expect(text).toContain("bm2: /etc/zookeeper/conf/zoo.cfg has different content");
        expect(text).toMatch(/maxClientCnxns=1$/m);
        expect(text).toContain("bm3: /etc/mesos/acls.json is root:root 0666, not root:root 0644");
        expect(text).toMatch(/bm5: mesos-agent\.service is inactive/);
        expect(text).toContain("bm6: /etc/mesos/agent-acls.json is missing");
        expect(text).not.toMatch(/bm[14]: \S+ (is|has) /);
    }
    // Looking has mended nothing.
    expect(await on("bm2", "cat /etc/zookeeper/conf/zoo.cfg")).toContain("maxClientCnxns=1\n");
    expect((await tryOn("bm5", "systemctl is-active mesos-agent")).stdout.trim()).toBe("inactive");

    await up("--refresh");
    await healthy();
    expect(await on("bm2", "cat /etc/zookeeper/conf/zoo.cfg")).toContain("maxClientCnxns=60\n");
    expect((await on("bm3", "stat -c %a /etc/mesos/acls.json")).trim()).toBe("644");
    expect(await on("bm6", "cat /etc/mesos/agent-acls.json")).toContain("{");
    const now = await invocations();
    const touched = Object.keys(now).filter((unit) => now[unit] !== lives[unit]);
    // A file's mode needs no restart.
    expect(touched.sort()).toEqual(["bm2/zookeeper", "bm5/mesos-agent", "bm6/mesos-agent"]);
    await up("--refresh", "--expect-no-changes");
});

test("a dead agent: the rest of its pool is changed, and it catches up when it is back", async () => {
    const gcDelay = (host: string): Promise<string> => on(host, "grep GC_DELAY /etc/mesos/agent.env");
    await lab("power-cut", "bm5");
    declare((site) => Object.assign(site.pools["build"] ?? {}, { gcDelayHours: 48 }));
    expect(await up("--refresh")).toContain("warning: bm5: the change of pool/build stays pending: cannot reach");
    expect(await gcDelay("bm4")).toContain("48hrs");

    await powerOn("bm5");
    expect(await gcDelay("bm5")).not.toContain("48hrs");
    expect((await tryVerb("status")).stdout).toContain("changes are pending on bm5");
    await up();
    expect(await gcDelay("bm5")).toContain("48hrs");
    await healthy();
    expect(await agentIds()).toEqual(ids);
});

/** What is declared otherwise than in the beginning, from a test on to the end. */
const changes: ((site: Site) => void)[] = [];

/** The site with Marathon, Metronome and both load balancers. */
function declareWork(change?: (site: Site) => void): void {
    if (change !== undefined) changes.push(change);
    declareServices({}, (site) => {
        Object.assign(site, balanced);
        for (const one of changes) one(site);
    });
}

test("with work: one up installs Marathon and Metronome and runs what is declared on them", async () => {
    write("apps", "web", web("v1"));
    write("jobs", "tick", { id: "e2e-tick", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0, user: "nobody" } });
    declareWork();
    await up();
    await marathonPassword();
    expect(await runningTasks()).toHaveLength(4);
    await balancersServe();
    await expectOnlyDeclaredPorts();
});

test("an update of an app fails no request", async () => {
    write("apps", "web", web("v2"));
    const { outcome } = await underLoad(() => up());
    expect(outcome.failed).toEqual({});
    expect(Object.keys(outcome.answers).sort()).toEqual(["v1", "v2"]);
    expect(await appNow("e2e/web")).toMatchObject({ tasksHealthy: 4, tasksRunning: 4, deployments: [] });
});

test("without the first Marathon's host, status knows the app, and a new version is served without a failed request", async () => {
    const [lost] = QUORUM;
    write("apps", "web", web("v4"));
    try {
        const { outcome } = await underLoad(async () => {
            await lab("power-cut", lost);
            await up();
        }, targets.slice(1));
        expect([outcome.failed, Object.keys(outcome.answers).sort()]).toEqual([{}, ["v2", "v4"]]);
        const { stdout } = await tryVerb("status");
        expect(stdout).toMatch(/\/e2e\/web +ok +4 of 4/);
        expect(stdout).toContain(`nothing on ${lost} answers`);
    } finally {
        await powerOn(lost);
        await healthy();
        await balancersServe();
    }
});

test("changed: followers first, the leader last, never two at once; agents in place, no task ends, no request fails", async () => {
    const before = await healthy();
    const [lives, tasks] = [await invocations(), await runningTasks()];
    declareWork((site) => {
        site.zookeeper["maxClientConnections"] = 77;
        site.masters["maxCompletedFrameworks"] = 33;
        Object.assign(site.pools["relval"]?.attributes ?? {}, { os: "el9" });
    });

    const foretold = await preview();
    expect(foretold).toMatch(/^\s*-.*maxClientCnxns=60/m);
    expect(foretold).toMatch(/^\s*\+.*maxClientCnxns=77/m);
    expect(foretold).toMatch(/^\s*\+.*MESOS_MAX_COMPLETED_FRAMEWORKS=\W*33/m);
    expect(foretold).toMatch(/bm6: restarts mesos-agent\.service in place, tasks keep running/);
    const zookeeperLeader = QUORUM.find((host) => before.zookeeper[host] === "leader") ?? "";
    for (const [unit, leader] of [
        ["zookeeper", zookeeperLeader],
        ["mesos-master", before.leader ?? ""],
    ] as const) {
        expect(foretold).toMatch(new RegExp(`${leader}: restarts ${unit}.service.*turn 3 of 3, the leader`));
        expect(foretold.match(new RegExp(`restarts ${unit}.service.*turn [12] of 3, a follower`, "g"))).toHaveLength(2);
    }
    // A preview touches nothing.
    expect(await invocations()).toEqual(lives);

    const histories: History[] = [];
    let failed: unknown;
    const readings = await Reader.during(async () => {
        const { value, outcome } = await underLoad(() => History.during(() => up()));
        histories.push(value);
        failed = outcome.failed;
    });
    const [history] = histories as [History];

    await expectRolled(history, "zookeeper");
    await expectRolled(history, "mesos-master");
    expect(failed).toEqual({});
    expect(readings.errors).toEqual([]);
    expect(readings.count).toBeGreaterThan(100);
    expect(readings.longestMs).toBeLessThan(readings.session.timeoutMs);
    expect(readings.session.expired).toBe(false);
    // It has really been moved from server to server.
    expect(readings.session.attached.length).toBeGreaterThan(1);

    for (const host of QUORUM) {
        expect(await on(host, "cat /etc/zookeeper/conf/zoo.cfg")).toContain("maxClientCnxns=77");
        const { body } = await ask(host, 5050, "/flags", { auth: await operatorAuth() });
        expect((JSON.parse(body) as { flags: Record<string, string> }).flags["max_completed_frameworks"]).toBe("33");
    }
    const now = await invocations();
    const untouched = Object.keys(now).filter((unit) => now[unit] === lives[unit]);
    expect(untouched).toEqual(["bm4/mesos-agent", "bm5/mesos-agent"]);
    await healthy();
    expect(await agentIds()).toEqual(ids);
    expect(((await agents()) ?? []).find(({ hostname }) => hostname === "bm6")?.attributes).toEqual({
        rack: "r2",
        type: "relval",
        os: "el9",
    });
    expect(await runningTasks()).toEqual(tasks);
});

test("cut off: a host that loses its power during up is named with the step; the next up goes on from there", async () => {
    // If the power goes after the restart, this run ends only when the limit is reached.
    let limit: object = { healthTimeoutSec: 60 };
    declareWork((site) => Object.assign(site.pools["build"] ?? {}, { gcDelayHours: 99 }, limit));
    const running = startUp();
    await running.says(/bm4: turn 1 of 2/);
    await lab("power-cut", "bm4");
    const { code, text } = await running.ended;
    expect(code).not.toBe(0);
    expect(text).toMatch(/bm4: (preflight|files, then units|health|final check): .*\n\s*fix: /);
    expect(text).toMatch(/bm5: not changed: the rollout of pool\/build stopped at bm4 \(/);
    expect(text).not.toMatch(/^\s+at .*\.js:\d+/m);
    // The other host of the pool was left as it was.
    expect((await tryOn("bm5", "grep -c 99hrs /etc/mesos/agent.env")).stdout.trim()).toBe("0");

    // Mesos keeps counting missed pings when an agent registers again. By now, it would give this one up just after its return.
    await eventually(
        "the masters have given bm4 up",
        async () => (await agents())?.every(({ hostname }) => hostname !== "bm4") || undefined,
        { timeoutSec: 120, everyMs: 1000 },
    );
    limit = {};
    declareWork();
    await powerOn("bm4");
    await up("--refresh");
    await healthy();
    expect(await agentIds()).toEqual(ids);
    for (const host of ["bm4", "bm5"])
        expect(await on(host, "cat /etc/mesos/agent.env")).toMatch(/GC_DELAY=.*(99hrs|356400secs|5940mins)/);
    await up("--expect-no-changes");
});

test("rebuilt: the masters come back from an older backup, and every task and volume is kept", async () => {
    const backup = await setUpBackups();
    writeBeforeBackup();
    declareWork((site) => Object.assign(site, { backup }));
    await up();
    await succeeds("backup");
    writeAfterBackup();
    await up();
    const volumes = ["db: v1 v2", "late: v1"];
    await eventually("the volumes have data", async () => (await readVolumes()).join() === volumes.join() || undefined);
    const [tasks, processes] = [await runningTasks(), await listSleepers()];

    await lose(...QUORUM);
    const text = await succeeds("restore", "-i", keyFile());
    expect(text).toContain('app /e2e/late: new since the backup; kept: 1 running instance, volume "data" on bm5');
    expect(text).toContain("everything is as declared");
    expect(await readVolumes()).toEqual(volumes);
    expect([await runningTasks(), await listSleepers()]).toEqual([tasks, processes]);
    expect(await agentIds()).toEqual(ids);
    await expectRemovedToStayRemoved();
    await balancersServe();

    // Marathon owns the volumes again: they end with their apps.
    for (const name of ["db", "late"]) removeDefinition("apps", name);
    expect(await pulumi(["up", ...NOW], { PULUMI_MESOS_CONFIRM: "lab" })).toMatchObject({ code: 0 });
    await eventually("the volumes are destroyed", async () => (await readVolumes()).length === 0 || undefined);
}, 1_200_000);

test("destroyed: every service is off its host, and its data stays", async () => {
    expect(await destroy()).not.toMatch(/^\s+at .*\.js:\d+/m);
    const left = await Promise.all(HOSTS.map(remains));
    HOSTS.forEach((host, index) =>
        expect([host, left[index]]).toEqual([host, { units: "", processes: "", files: "" }]),
    );
    expect(await Promise.all(QUORUM.map(zookeeperMode))).toEqual(QUORUM.map(() => undefined));
    const views = await Promise.all(QUORUM.map((host) => leaderBy(host)));
    expect(views.map(({ answers }) => answers)).toEqual(QUORUM.map(() => false));
    for (const host of QUORUM) {
        // ZooKeeper's data is put aside: it belongs to the credentials that went with the stack.
        expect(await on(host, "ls -d /var/lib/zookeeper/version-2.before-*/log.*")).not.toBe("");
        expect(await on(host, "ls -d /var/lib/mesos/master/replicated_log/CURRENT")).not.toBe("");
    }
    for (const host of AGENTS) expect(await on(host, "ls -d /var/lib/mesos/agent/meta/slaves")).not.toBe("");
    expect((await exportState()).resources).toEqual([]);
});
