/**
 * A site's whole life on registered hosts: created, repaired, given work, updated, changed, partly lost, restored and destroyed.
 *
 * The tests build on each other, and each `up` does as much as it can. Whatever mostly waits for a time-out belongs in tests/long.
 */
import { expectSecretsHidden, testAuthentication, watchProcessList } from "./securityChecks";
import { agentIds, agents, ask, leaderBy, operatorAuth, zookeeperMode } from "./support/endpoints";
import { History, Reader } from "./support/history";
import { AGENTS, HOSTS, invocations, lab, on, QUORUM, shareConnections, tryOn } from "./support/hosts";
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
import { allSecrets, secretsIn } from "./support/secrets";
import { healthy } from "./support/site";
import { destroy, exportState, NOW, preview, pulumi, type Site, upAsShown, upAtOnce } from "./support/stack";
import { eventually, tell, tellName } from "./support/steps";
import { tryVerb } from "./support/verbs";
import { declareServing, targets, underLoad, waitUntilServing, writeServed } from "./support/versions";
import { balancersServe } from "./support/web";
import { appNow, removeDefinition, runningTasks } from "./support/work";

/** Agent ids by host: they stay the same all through. */
let ids: Record<string, string>;
/** Those of the bare site, by name. */
let secrets: Record<string, string>;

shareConnections();
beforeAll(async () => void (secrets = await allSecrets()));
beforeEach(tellName);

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

describe("authentication", () => testAuthentication(() => secrets));

test("changed by hand: shown for each host, repaired by up without a leak of secrets, and nothing else is touched", async () => {
    const [{ zookeeper, leader }, lives] = await Promise.all([healthy(), invocations()]);
    // Followers, because an election would only take time here.
    const member = QUORUM.find((host) => zookeeper[host] === "follower") ?? "";
    const [master = "", other = ""] = QUORUM.filter((host) => host !== leader);
    await Promise.all([
        on(member, "sed -i s/maxClientCnxns=60/maxClientCnxns=1/ /etc/zookeeper/conf/zoo.cfg"),
        on(master, "sed -i s/secret/seCret/ /etc/mesos/credentials.json"),
        on(other, "chmod 0666 /etc/mesos/acls.json"),
        on("bm5", "systemctl stop mesos-agent"),
        on("bm6", "rm /etc/mesos/agent-acls.json; echo >>/etc/mesos/agent-credential.json"),
    ]);

    const shown = await preview("--refresh");
    expect(shown).toContain(`${member}: /etc/zookeeper/conf/zoo.cfg has different content`);
    expect(shown).toMatch(/maxClientCnxns=1$/m);
    expect(shown).toContain(`${other}: /etc/mesos/acls.json is root:root 0666, not root:root 0644`);
    expect(shown).toMatch(/bm5: mesos-agent\.service is inactive/);
    expect(shown).toMatch(/bm6: (.*; )?\/etc\/mesos\/agent-acls\.json is missing/);
    for (const host of HOSTS.filter((one) => ![member, master, other, "bm5", "bm6"].includes(one)))
        expect(shown).not.toMatch(new RegExp(`${host}: \\S+ (is|has) `));
    // The preview has repaired nothing.
    expect(await on(member, "cat /etc/zookeeper/conf/zoo.cfg")).toContain("maxClientCnxns=1\n");
    expect((await tryOn("bm5", "systemctl is-active mesos-agent")).stdout.trim()).toBe("inactive");

    const told = await watchProcessList(secrets, upAsShown(shown, "--refresh"));
    expect(told).toContain("credentials.json");
    expect(secretsIn(shown + told, secrets)).toEqual([]);
    await healthy();
    expect(await on(member, "cat /etc/zookeeper/conf/zoo.cfg")).toContain("maxClientCnxns=60\n");
    expect((await on(other, "stat -c %a /etc/mesos/acls.json")).trim()).toBe("644");
    expect(await on("bm6", "cat /etc/mesos/agent-acls.json")).toContain("{");
    const now = await invocations();
    const touched = Object.keys(now).filter((unit) => now[unit] !== lives[unit]);
    // A file's mode needs no restart.
    const repaired = [`${member}/zookeeper`, `${master}/mesos-master`, "bm5/mesos-agent", "bm6/mesos-agent"];
    expect(touched.sort()).toEqual(repaired.sort());
});

const changes: ((site: Site) => void)[] = [];

/** Declares the site with its work, this change and all earlier ones. */
function changeSite(change: (site: Site) => void): void {
    changes.push(change);
    declareServing(...changes);
}

async function expectVolumes(...volumes: string[]): Promise<void> {
    let found: string[] = [];
    const isFound = async () => (found = await readVolumes()).join() === volumes.join() || undefined;
    await eventually(`the volumes have "${volumes.join()}"`, isFound, {}, () => found.join());
}

test("with work: one up installs Marathon, Metronome and the balancers, and runs what is declared", async () => {
    const backup = await setUpBackups();
    writeServed("v1");
    writeBeforeBackup();
    changeSite((site) => Object.assign(site, { backup }));
    await upAtOnce();
    await waitUntilServing();
    // Four instances of the web app, the database, and the app that is removed after the backup.
    expect(await runningTasks()).toHaveLength(6);
    await expectOnlyDeclaredPorts();
});

test("no secret can be read in the state or on a host", expectSecretsHidden);

test("unchanged: a run that looks at the hosts finds nothing to do, and restarts nothing", async () => {
    const before = await invocations();
    await upAtOnce("--refresh", "--expect-no-changes");
    expect(await invocations()).toEqual(before);
});

test("after a backup, an update of the apps fails no request", async () => {
    await succeeds("backup");
    writeServed("v2");
    writeAfterBackup();
    const { outcome } = await underLoad(() => upAtOnce());
    expect(outcome.failed).toEqual({});
    expect(Object.keys(outcome.answers).sort()).toEqual(["v1", "v2"]);
    expect(await appNow("e2e/web")).toMatchObject({ tasksHealthy: 4, tasksRunning: 4, deployments: [] });
    await expectVolumes("db: v1 v2", "late: v1");
});

test("changed: followers first, the leader last, never two at once; agents in place, no task ends, no request fails", async () => {
    const before = await healthy();
    const [lives, tasks] = [await invocations(), await runningTasks()];
    changeSite((site) => {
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
        const { value, outcome } = await underLoad(() => History.during(() => upAsShown(foretold)), targets, 0);
        histories.push(value);
        failed = outcome.failed;
    });
    const [history] = histories as [History];

    tell(
        `longest without a ZooKeeper leader: ${history.longestWithoutLeader("zookeeper")} ms; slowest read: ${readings.longestMs} ms`,
    );
    // The hosts are gone by the time somebody looks into a failure.
    if (readings.errors.length > 0)
        for (const host of QUORUM) tell(await on(host, "journalctl -q -o short-precise -n 150 -u zookeeper"));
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

test("without the first Marathon's host, status knows the app, and a new version is served without a failed request", async () => {
    const [lost] = QUORUM;
    writeServed("v4");
    const { value: status, outcome } = await underLoad(async () => {
        await lab("power-cut", lost);
        await upAtOnce();
        return tryVerb("status");
    }, targets.slice(1));
    expect([outcome.failed, Object.keys(outcome.answers).sort()]).toEqual([{}, ["v2", "v4"]]);
    expect(status.stdout).toMatch(/\/e2e\/web +ok +4 of 4/);
    expect(status.stdout).toContain(`nothing on ${lost} answers`);
});

test("restored: all masters are lost and come back from the older backup, and every task and volume is kept", async () => {
    const [tasks, processes] = [await runningTasks(), await listSleepers()];
    await lose(...QUORUM);
    const text = await succeeds("restore", "-i", keyFile());
    expect(text).toContain('app /e2e/late: new since the backup; kept: 1 running instance, volume "data" on bm5');
    expect(text).toContain("everything is as declared");
    expect(await readVolumes()).toEqual(["db: v1 v2", "late: v1"]);
    expect([await runningTasks(), await listSleepers()]).toEqual([tasks, processes]);
    expect(await agentIds()).toEqual(ids);
    await expectRemovedToStayRemoved();
    await balancersServe();

    // Marathon owns the volumes again: they end with their apps.
    for (const name of ["db", "late"]) removeDefinition("apps", name);
    const consents = "lab:volumes:/e2e/db,lab:volumes:/e2e/late";
    expect(await pulumi(["up", ...NOW], { PULUMI_MESOS_CONFIRM: consents })).toMatchObject({ code: 0 });
    await expectVolumes();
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
