/**
 * A running site begins to speak TLS in ZooKeeper and in Mesos, gets other certificates and another authority, and goes back to plain
 * text, step by step and under a steady load. No quorum is lost, and tasks restart only where the preview says so. The tests build on
 * each other.
 */
import { agentIds, leadingMaster, zookeeperMode } from "../e2e/support/endpoints";
import { History, Reader, type Readings } from "../e2e/support/history";
import { addressOf, AGENTS, invocations, lab, on, PREFIX, QUORUM } from "../e2e/support/hosts";
import { interruptUp } from "../e2e/support/interrupt";
import { expectRolled } from "../e2e/support/rolled";
import { healthy } from "../e2e/support/site";
import { declare, failingUp, outputs, preview, refusedPreview, up } from "../e2e/support/stack";
import { eventually, tell } from "../e2e/support/steps";
import { expectEverydayVerbs } from "../e2e/support/verbs";
import { balanced, balancersServe, underLoad, watched, writeWeb } from "../e2e/support/web";
import { declareServices, marathonPassword, runningTasks, SERVERS } from "../e2e/support/work";
import {
    ELECTION,
    handshakes,
    issuers,
    leader,
    members,
    PEERS,
    plainTaken,
    restartsWell,
    serials,
    shown,
    takesPlain,
    trusted,
} from "./tls/ensemble";
import { expectWorking, mesosSerials, places, spoken, trustNow } from "./tls/mesos";

const FOURTH = `${PREFIX}7`;

const declared = {
    zookeeper: undefined as "accepted" | "offered" | "required" | undefined,
    mesos: undefined as "offered" | "required" | undefined,
    days: 30,
    generation: 1,
    hasFourth: false,
};

/** Keeps the earlier changes. */
function changeSite(changes: Partial<typeof declared>): void {
    const { zookeeper, mesos, days, generation, hasFourth } = Object.assign(declared, changes);
    writeWeb();
    declareServices({}, (site) => {
        Object.assign(site, {
            ...balanced,
            ...watched,
            certificates: { days, authority: { overlapHours: 0, generation } },
        });
        site.zookeeper["tls"] = zookeeper !== undefined && { mode: zookeeper };
        site.masters["tls"] = mesos !== undefined && { mode: mesos };
        if (hasFourth) {
            site.hosts[FOURTH] = { kind: "bareMetal", address: addressOf(FOURTH), zone: "zone-a" };
            site.zookeeper.members[FOURTH] = 4;
            site.zookeeper["allowEven"] = true;
        }
    });
}

/** The invocation ids of all services except ZooKeeper. */
async function others(): Promise<Record<string, string>> {
    return Object.fromEntries(Object.entries(await invocations()).filter(([key]) => !key.endsWith("/zookeeper")));
}

/** Records the quorums during `work`. No request to the app may fail, nor any read in a ZooKeeper session. */
async function observed(work: () => Promise<unknown>): Promise<History> {
    const [histories, readings]: [History[], Readings[]] = [[], []];
    const outcome = await underLoad(async () =>
        readings.push(await Reader.during(async () => histories.push(await History.during(work)))),
    );
    const [history] = histories as [History];
    const [{ count, longestMs, errors }] = readings as [Readings];
    tell(
        `${count} reads of ZooKeeper, the longest took ${longestMs} ms; longest without its leader ${history.longestWithoutLeader("zookeeper")} ms`,
    );
    expect(errors).toEqual([]);
    expect(outcome.failed).toEqual({});
    expect(outcome.answers).toEqual({ here: outcome.requests });
    return history;
}

/** The same, and Mesos notices nothing: it keeps its leader, and nothing but ZooKeeper restarts. */
async function unharmed(work: () => Promise<unknown>): Promise<History> {
    const [ids, tasks, lives, leader] = [await agentIds(), await runningTasks(), await others(), await leadingMaster()];
    const history = await observed(work);
    expect(history.fewestServing("mesos-master")).toBe(QUORUM.length);
    expect(await leadingMaster()).toBe(leader);
    expect(await others()).toEqual(lives);
    await healthy();
    expect(await agentIds()).toEqual(ids);
    expect(await runningTasks()).toEqual(tasks);
    return history;
}

/** A step that restarts masters and agents in place: nothing that runs on them notices. */
async function inPlace(work: () => Promise<unknown>): Promise<History> {
    const [ids, tasks] = [await agentIds(), await runningTasks()];
    const history = await observed(work);
    await trustNow();
    await expectRolled(history, "mesos-master");
    tell(`longest without a leading master: ${history.longestWithoutLeader("mesos-master")} ms`);
    await expectWorking();
    expect(await agentIds()).toEqual(ids);
    expect(await runningTasks()).toEqual(tasks);
    return history;
}

/** Masters and agents restart for their new files, and ZooKeeper's members read theirs while they run. */
async function changeCertificates(): Promise<void> {
    const lives = await members();
    expect((await inPlace(() => up())).fewestServing("zookeeper")).toBe(QUORUM.length);
    expect(await members()).toEqual(lives);
}

test("a site in plain text is refused a skipped step", async () => {
    // The lab starts with the defaults.
    for (const [zookeeper, mesos] of [
        [{ mode: "offered" }, { mode: "offered" }],
        [{ mode: "accepted" }, false],
    ]) {
        declare((site) => {
            site.zookeeper["tls"] = zookeeper;
            site.masters["tls"] = mesos;
        });
        await up();
    }
    changeSite({});
    await up();
    await marathonPassword();
    await balancersServe();
    const lives = await invocations();
    changeSite({ zookeeper: "required" });
    expect(await refusedPreview()).toMatch(
        /zookeeper\.tls\.mode: cannot change from none to required at once.*fix: +one `pulumi-mesos up -s lab` for each step: accepted, then offered, then required/s,
    );
    changeSite({ zookeeper: undefined, mesos: "required" });
    expect(await refusedPreview()).toMatch(
        /from none to required at once.*fix: +one `pulumi-mesos up -s lab` for each step: offered, then required/s,
    );
    expect(await invocations()).toEqual(lives);
});

test("ZooKeeper accepts TLS: its members restart in turn, and Mesos does not notice", async () => {
    changeSite({ zookeeper: "accepted", mesos: undefined });
    await expectRolled(await unharmed(() => up()), "zookeeper");
    expect(await handshakes()).toEqual([0, 0, 0]);
    expect(await plainTaken()).toEqual([true, true, true, true]);
    expect(await issuers()).toEqual(["Site CA 1"]);
});

test("both offer TLS and still take plain text, and no task notices", async () => {
    changeSite({ zookeeper: "offered", mesos: "offered" });
    expect(await preview()).toMatch(/restarts mesos-agent\.service in place, tasks keep running/);
    await expectRolled(await inPlace(() => up()), "zookeeper");
    expect(Math.min(...(await handshakes()))).toBeGreaterThan(0);
    expect(await plainTaken()).toEqual([true, true, true, true]);
    expect(await spoken((await outputs()).authorities)).toEqual(["plain+TLS"]);
    await up("--refresh", "--expect-no-changes");
});

test("both require TLS: agents are drained in turn, the app is at its full count, and plain text is refused everywhere", async () => {
    const ids = await agentIds();
    changeSite({ zookeeper: "required", mesos: "required" });
    const foretold = await preview();
    expect(foretold).toMatch(
        /drains, then restarts: executors that were started before TLS was offered use plain text/,
    );
    const history = await observed(() => up());
    const ca = await trustNow();
    await expectRolled(history, "zookeeper");
    await expectRolled(history, "mesos-master");
    await expectWorking();
    expect(await agentIds()).toEqual(ids);
    expect(await spoken(ca)).toEqual(["TLS"]);
    expect(Math.min(...(await handshakes()))).toBeGreaterThan(0);
    expect(await plainTaken()).toEqual([false, false, false, false]);
    // Executors connect through the agent's socket, also after the agent restarts.
    const tasks = await eventually("all of the app's tasks run again", async () => {
        const now = await runningTasks();
        return now.length === 4 ? now : undefined;
    });
    for (const host of AGENTS) await on(host, "systemctl restart mesos-agent.service");
    await expectWorking();
    expect(await runningTasks()).toEqual(tasks);
    await up("--refresh", "--expect-no-changes");
});

test("only root and the schedulers' users can read Mesos' keys", async () => {
    const of = async (host: string, path: string): Promise<string> =>
        (await on(host, `stat -c '%a %U' ${path}`)).trim();
    for (const host of QUORUM) expect(await of(host, "/etc/mesos/master-tls-key.pem")).toBe("600 root");
    for (const host of AGENTS) expect(await of(host, "/etc/mesos/agent-tls-key.pem")).toBe("600 root");
    for (const host of SERVERS) expect(await of(host, "/etc/marathon/mesos-tls-key.pem")).toBe("600 marathon");
});

test("members show their own certificate, refuse peers without one, speak only TLS 1.2 and 1.3, and keep their keys private", async () => {
    const { authorities } = await outputs();
    for (const host of QUORUM) {
        expect(await on(host, "stat -c '%a %U' /etc/zookeeper/tls-server.pem")).toBe("600 zookeeper\n");
        const from = QUORUM.find((one) => one !== host) ?? "";
        await on(from, "cat >/tmp/authorities.pem", authorities);
        const options = ["-CAfile", "/tmp/authorities.pem", "-verify_ip", addressOf(host)];
        for (const port of host === (await leader()) ? [ELECTION, PEERS] : [ELECTION]) {
            const text = await shown(host, port, ...options);
            expect(text).toMatch(new RegExp(`subject=.*CN ?= ?zookeeper-${host}\n`));
            expect(text).toMatch(/Verify return code: 0 \(ok\)/);
            expect(text).toMatch(/New, TLSv1\.3/);
            expect(await shown(host, port, ...options, "-tls1_2")).toMatch(/New, TLSv1\.2/);
            expect(await shown(host, port, "-tls1_1", "-cipher", "ALL:@SECLEVEL=0")).toMatch(/alert protocol version/);
        }
        await on(from, "rm /tmp/authorities.pem");
        const key = (await on(host, "sed -n 3p /etc/zookeeper/tls-server.pem")).trim();
        expect(key.length).toBeGreaterThan(20);
        expect(await on(host, "journalctl --no-pager -o cat; ps -eo args")).not.toContain(key);
    }
    await eventually("a peer without a certificate is refused", async () => {
        await shown(QUORUM[0], ELECTION);
        const text = await on(QUORUM[0], "journalctl -u zookeeper -o cat -n 200 --no-pager");
        return /Exception reading or writing challenge/.test(text) ? true : undefined;
    });
});

test("the everyday verbs speak TLS with masters and agents", async () => {
    await expectEverydayVerbs("/e2e/web", "e2e-tick");
});

test("new certificates: a member that has not reloaded its own is named, and is the only one that the next run restarts", async () => {
    const first = await leader();
    const [deaf = ""] = QUORUM.filter((host) => host !== first);
    const cfg = "/etc/zookeeper/conf/zoo.cfg";
    await on(
        deaf,
        `cp -p ${cfg} /tmp/zoo.cfg; sed -i s/sslQuorumReloadCertFiles=true/sslQuorumReloadCertFiles=false/ ${cfg}`,
    );
    await on(deaf, "systemctl restart zookeeper.service");
    await eventually(`ZooKeeper on ${deaf} serves`, () => zookeeperMode(deaf), { timeoutSec: 60 });
    await on(deaf, `mv /tmp/zoo.cfg ${cfg}`);
    const lives = await members();
    const listSerials = async () => [...(await serials()), ...(await mesosSerials())];
    const former = await listSerials();
    changeSite({ days: 20 });
    expect(await preview()).toMatch(/a new key and certificate: 29 days are left of a lifetime of 20 days/);
    expect(await failingUp()).toContain(`${deaf}: health: zookeeper.service has not read its new certificate`);
    expect(await members()).toEqual(lives);
    const history = await inPlace(() => up());
    expect(history.fewestServing("zookeeper")).toBeGreaterThanOrEqual(QUORUM.length - 1);
    const after = await members();
    expect(QUORUM.filter((_, index) => after[index] !== lives[index])).toEqual([deaf]);
    expect((await listSerials()).filter((serial) => former.includes(serial))).toEqual([]);
});

test("another authority in three runs; members that restart between them are trusted", async () => {
    changeSite({ generation: 2 });
    for (const [issuer = "", trust] of [
        ["Site CA 1", "Site CA 1+Site CA 2"],
        ["Site CA 2", "Site CA 1+Site CA 2"],
        ["Site CA 2", "Site CA 2"],
    ]) {
        await changeCertificates();
        expect(await issuers()).toEqual([issuer]);
        expect(await trusted()).toEqual([trust]);
        for (const text of await mesosSerials()) expect(text).toContain(issuer);
        await restartsWell();
    }
    await up("--refresh", "--expect-no-changes");
});

test("a fourth member joins with the ensemble's own mode, and leaves again", async () => {
    await lab("add", FOURTH);
    changeSite({ hasFourth: true });
    await observed(() => up());
    // Any of them may lead; the fourth has no master.
    await eventually("all four are one ensemble", async () => {
        const modes = await Promise.all([...QUORUM, FOURTH].map(zookeeperMode));
        return modes.sort().join() === "follower,follower,follower,leader" ? true : undefined;
    });
    expect(await takesPlain(FOURTH, ELECTION)).toBe(false);
    expect(await shown(FOURTH, ELECTION)).toMatch(new RegExp(`subject=.*CN ?= ?zookeeper-${FOURTH}\n`));
    changeSite({ hasFourth: false });
    // The remaining members would not follow a leader that has left their configuration.
    if ((await zookeeperMode(FOURTH)) === "leader") {
        await on(FOURTH, "systemctl restart zookeeper.service");
        await eventually("it follows", async () => ((await zookeeperMode(FOURTH)) === "follower" ? true : undefined));
    }
    await observed(() => up());
    await healthy();
    expect(await on(FOURTH, "ls /etc/zookeeper")).not.toContain("tls-");
});

test("on the way back to plain text, the next run continues one that was killed among the members", async () => {
    changeSite({ zookeeper: "offered" });
    await unharmed(async () => {
        await interruptUp(/turn 2 of 3/);
        await up();
    });
    expect(await plainTaken()).toEqual([true, true, true, true]);
});

test("it also continues one that was killed among the masters", async () => {
    changeSite({ mesos: "offered" });
    const [ids, tasks, lives] = [await agentIds(), await runningTasks(), await members()];
    await interruptUp(/turn 2 of 3/, /registry recovered/);
    await up();
    expect(await spoken(await trustNow())).toEqual(["plain+TLS"]);
    await expectWorking();
    expect([await agentIds(), await runningTasks(), await members()]).toEqual([ids, tasks, lives]);
});

test("no task ends when TLS is required a second time, because executors already use the agent's socket", async () => {
    const tasks = await runningTasks();
    for (const mesos of ["required", "offered"] as const) {
        changeSite({ zookeeper: "accepted", mesos });
        await up();
        await trustNow();
        expect(await runningTasks()).toEqual(tasks);
    }
    expect(await handshakes()).toEqual([0, 0, 0]);
});

test("the last step leaves only plain text, and no keys", async () => {
    const ids = await agentIds();
    changeSite({ zookeeper: undefined, mesos: undefined });
    await expectRolled(await observed(() => up()), "zookeeper");
    expect(await spoken(await trustNow())).toEqual(["plain"]);
    await expectWorking();
    expect(await agentIds()).toEqual(ids);
    for (const [host] of places) expect(await on(host, "ls /etc/mesos")).not.toContain("tls-");
    for (const host of QUORUM) {
        expect(await on(host, "ls /etc/zookeeper; cat /etc/zookeeper/conf/zoo.cfg")).not.toMatch(/tls-|ssl/i);
        expect(await shown(host, ELECTION)).not.toMatch(/BEGIN CERTIFICATE/);
    }
    await up("--refresh", "--expect-no-changes");
});
