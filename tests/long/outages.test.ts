/** Hosts and the engine fail while the site works, and come back. The tests build on each other. */
import { agentIds, agents, anotherMasterLeads, leaderBy, leadingMaster, zookeeperMode } from "../e2e/support/endpoints";
import { History, Reader } from "../e2e/support/history";
import { AGENTS, HOSTS, invocation, lab, on, powerOn, QUORUM, tryOn } from "../e2e/support/hosts";
import { killEngine } from "../e2e/support/interrupt";
import { copyDir, LAB } from "../e2e/support/places";
import { processesLike } from "../e2e/support/processes";
import { healthy } from "../e2e/support/site";
import { exportState, forgetOutputs, startUp, type StateResource, up } from "../e2e/support/stack";
import { asProgram, SERVING_SITE, startFrom } from "../e2e/support/startingPoints";
import { eventually, tell } from "../e2e/support/steps";
import { tryVerb } from "../e2e/support/verbs";
import { declareServing } from "../e2e/support/versions";
import { appNow, write } from "../e2e/support/work";

startFrom(asProgram(SERVING_SITE));

/** Lost agents are noticed within seconds, not within the 75 that a real site gives a cable. */
const declareImpatient = (): void =>
    declareServing(({ masters, pools }) => {
        Object.assign(masters, { agentPingTimeoutSec: 4, maxAgentPingTimeouts: 3, maxCompletedFrameworks: 44 });
        Object.assign(pools["build"] ?? {}, { gcDelayHours: 99 });
    });

const listConfigs = (resources: readonly StateResource[]): string[] =>
    resources.flatMap(({ type, urn }) => (type === "mesos:index:HostConfig" ? urn : [])).sort();

describe("without any up", () => {
    test("the host of the ZooKeeper leader loses its power: the others go on, and it comes back by itself", async () => {
        const before = await healthy();
        const ids = await agentIds();
        const victim = QUORUM.find((host) => before.zookeeper[host] === "leader") ?? "";
        const others = QUORUM.filter((host) => host !== victim);
        const readings = await Reader.during(async () => {
            await lab("power-cut", victim);
            const hasLeader = async (): Promise<true | undefined> => {
                const modes = await Promise.all(others.map(zookeeperMode));
                return modes.includes("leader") && modes.includes("follower") ? true : undefined;
            };
            await eventually("the others have a ZooKeeper leader", hasLeader, { timeoutSec: 30 });
            const leader = await eventually(
                "the others agree on a leading master",
                async () => {
                    const views = await Promise.all(others.map((host) => leaderBy(host)));
                    const [first] = views;
                    const same = views.every((view) => view.leader === first?.leader);
                    return same && first?.leader !== victim ? first?.leader : undefined;
                },
                { timeoutSec: 60 },
            );
            expect(others).toContain(leader);
            await eventually("all agents are active at it", async () => {
                const now = await agentIds();
                return AGENTS.every((host) => now[host] !== undefined) ? true : undefined;
            });
            expect(await agentIds()).toEqual(ids);
            await powerOn(victim);
            await healthy();
            expect(await agentIds()).toEqual(ids);
        });
        expect([readings.session.expired, readings.errors]).toEqual([false, []]);
        // A power cut is no drift: what was configured is still there.
        await up("--refresh", "--expect-no-changes");
    });

    test("the leading master is killed: another one leads, and systemd brings it back as a follower", async () => {
        const { leader: old = "" } = await healthy();
        const ids = await agentIds();
        const life = await invocation(old, "mesos-master");
        await on(old, "systemctl kill --kill-whom=main -s KILL mesos-master");
        await anotherMasterLeads(old);
        expect((await healthy()).leader).not.toBe(old);
        expect(await invocation(old, "mesos-master")).not.toBe(life);
        expect(await agentIds()).toEqual(ids);
    });
});

describe("an agent loses its power around a change of its pool", () => {
    /** Agent ids by host: they stay the same all through. */
    let ids: Record<string, string>;

    beforeAll(async () => void (ids = await agentIds()));

    const declarePool = (fields: object): void =>
        declareServing((site) => Object.assign(site.pools["build"] ?? {}, fields));

    test("a dead agent: the rest of its pool is changed, and it catches up when it is back", async () => {
        const gcDelay = (host: string): Promise<string> => on(host, "grep GC_DELAY /etc/mesos/agent.env");
        await lab("power-cut", "bm5");
        declarePool({ gcDelayHours: 48 });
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

    test("cut off: a host that loses its power during up is named with the step; the next up goes on from there", async () => {
        // If the power goes after the restart, this run ends only when the limit is reached.
        declarePool({ gcDelayHours: 99, healthTimeoutSec: 60 });
        const running = startUp();
        await running.says(/bm4: turn 1 of 2/);
        await lab("power-cut", "bm4");
        const { code, text } = await running.ended;
        expect(code).not.toBe(0);
        expect(text).toMatch(/bm4: (preflight|files, then units|health|test task|final check): .*\n\s*fix: /);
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
        declarePool({ gcDelayHours: 99 });
        await powerOn("bm4");
        await up("--refresh");
        await healthy();
        expect(await agentIds()).toEqual(ids);
        for (const host of ["bm4", "bm5"])
            expect(await on(host, "cat /etc/mesos/agent.env")).toMatch(/GC_DELAY=.*(99hrs|356400secs|5940mins)/);
        await up("--expect-no-changes");
    });
});

test("the engine is killed during a rolling change: all stops with it, and the next up finishes the work", async () => {
    await healthy();
    const ids = await agentIds();
    const configs = listConfigs((await exportState()).resources);
    declareImpatient();
    const running = startUp();
    await running.says(/turn 2 of 3/);
    const began = Date.now();
    expect(killEngine()).toBe(true);
    await eventually(
        "the plugin and its SSH commands have stopped",
        () => {
            const left = [
                ...processesLike(new RegExp(`${copyDir()}/bin/plugin`)),
                ...processesLike(new RegExp(`^ssh .*${LAB}/id_ed25519.* python3 `)),
            ];
            return left.length === 0 ? true : undefined;
        },
        { timeoutSec: 10 },
    );
    tell(`they stopped within ${Date.now() - began} ms`);
    await running.ended;
    const done = await Promise.all(
        QUORUM.map((host) => tryOn(host, "grep -c '_FRAMEWORKS=.*44' /etc/mesos/master.env")),
    );
    // It was really in the middle.
    expect(done.map(({ stdout }) => stdout.trim())).toContain("0");
    // A quorum stands all the same.
    const views = await Promise.all(QUORUM.map((host) => leaderBy(host)));
    expect(views.filter(({ leader }) => leader !== undefined).length).toBeGreaterThanOrEqual(2);

    await up();
    const { zookeeper } = await healthy();
    expect(Object.values(zookeeper).sort()).toEqual(["follower", "follower", "leader"]);
    expect(await agentIds()).toEqual(ids);
    const registered = (await agents()) ?? [];
    expect(registered.map(({ hostname }) => hostname).sort()).toEqual([...AGENTS]);
    const members = await Promise.all(
        QUORUM.map(async (host) => [
            (await on(host, "cat /var/lib/zookeeper/myid")).trim(),
            (await on(host, "grep -c ^server /etc/zookeeper/conf/zoo.cfg")).trim(),
            (await on(host, "grep -c '_FRAMEWORKS=.*44' /etc/mesos/master.env")).trim(),
        ]),
    );
    expect(members).toEqual([
        ["1", "3", "1"],
        ["2", "3", "1"],
        ["3", "3", "1"],
    ]);
    const { resources, pending } = await exportState();
    expect(pending).toEqual([]);
    expect(listConfigs(resources)).toEqual(configs);
    await up("--expect-no-changes", "--refresh");
    expect(await Promise.all(QUORUM.map(zookeeperMode))).not.toContain(undefined);
});

describe("a third of the hosts", () => {
    const [M1, M2, M3] = QUORUM;
    const [A1, A2, A3] = AGENTS;
    /** A server and an agent: a third of everything. Marathon's other server and Metronome stay. */
    const ZONE = [M2, A2];
    const INSTANCES = 3;

    const server = (cpus: number) => ({
        id: "/e2e/lasting",
        cmd: "exec python3 -m http.server $PORT0",
        cpus,
        mem: 64,
        instances: INSTANCES,
        portDefinitions: [{ port: 0 }],
        healthChecks: [
            { protocol: "HTTP", path: "/", gracePeriodSeconds: 5, intervalSeconds: 2, maxConsecutiveFailures: 0 },
        ],
        unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
    });

    const fullCount = (): Promise<true> =>
        eventually(
            "as many healthy instances run as are declared",
            async () => {
                // Marathon answers with errors while it changes its leader.
                const { tasksHealthy, tasksRunning } = (await appNow("e2e/lasting").catch(() => undefined)) ?? {};
                return tasksHealthy === INSTANCES && tasksRunning === INSTANCES ? true : undefined;
            },
            { timeoutSec: 120 },
        );

    /**
     * A new leader waits at least ten minutes for an agent that was lost together with the old one, and so does every deployment. The loss
     * of ZooKeeper's leader can end the leading master too: the others notice it only after ten seconds, which is also a session's timeout.
     */
    async function moveLeadersOutOfZone(): Promise<void> {
        if ((await zookeeperMode(M2)) === "leader") {
            await on(M2, "systemctl stop zookeeper");
            await eventually("another member leads", async () =>
                (await Promise.all([M1, M3].map(zookeeperMode))).find((mode) => mode === "leader"),
            );
            await on(M2, "systemctl start zookeeper");
            await healthy();
        }
        if ((await eventually("a master leads", leadingMaster)) !== M2) return;
        await on(M2, "systemctl restart mesos-master");
        await anotherMasterLeads(M2);
        await healthy();
    }

    beforeAll(async () => {
        write("apps", "lasting", server(0.1));
        await up();
        await moveLeadersOutOfZone();
        await fullCount();
    });

    test("a zone is lost: the others serve at full count, what is not in it can be changed, and it comes back by itself", async () => {
        const ids = await agentIds();
        await healthy();
        const history = await History.during(async () => {
            await Promise.all(ZONE.map((host) => lab("power-cut", host)));
            await eventually(
                "its agent counts as lost",
                async () => {
                    const active = ((await agents()) ?? []).filter((agent) => agent.active);
                    return active.length === AGENTS.length - 1 ? true : undefined;
                },
                { timeoutSec: 120 },
            );
            await fullCount();

            write("apps", "lasting", server(0.11));
            const output = await up("--refresh");
            for (const host of ZONE) expect(output).toContain(`kept as recorded: ${host}: refresh: cannot reach`);
            await fullCount();

            await Promise.all(ZONE.map(powerOn));
            await healthy();
        });
        expect(history.fewestServing("zookeeper")).toBeGreaterThanOrEqual(2);
        expect(history.fewestServing("mesos-master")).toBeGreaterThanOrEqual(2);
        expect(Object.keys(await agentIds()).sort()).toEqual([A1, A2, A3]);
        // An agent that was declared lost comes back under its old id.
        expect(await agentIds()).toEqual(ids);
        await fullCount();
        await up("--refresh", "--expect-no-changes");
    });

    test("a server and an agent are installed anew: one up makes them what they were, and the others notice nothing", async () => {
        const ids = await agentIds();
        const readings = await Reader.during(async () => {
            forgetOutputs();
            for (const host of ZONE) await lab("remove", host);
            await lab("up", String(HOSTS.length));
            for (const host of ZONE) expect((await on(host, "ls /etc/mesos 2>/dev/null; true")).trim()).toBe("");
            const told = await up("--refresh");
            expect(told).toMatch(new RegExp(`${M2}: (stands by|leads)`));
            await healthy();
        });
        expect([readings.session.expired, readings.errors]).toEqual([false, []]);
        // The server that came with an empty disk has its number and the ensemble's data.
        expect((await on(M2, "cat /var/lib/zookeeper/myid")).trim()).toBe("2");
        const now = await agentIds();
        expect([now[A1], now[A3]]).toEqual([ids[A1], ids[A3]]);
        // What was on the old disk is gone, and so is the agent that it was.
        expect(now[A2]).not.toBe(ids[A2]);
        await fullCount();
        await up("--refresh", "--expect-no-changes");
        for (const host of [M1, M3]) expect((await on(host, "systemctl is-active mesos-master")).trim()).toBe("active");
    });
});
