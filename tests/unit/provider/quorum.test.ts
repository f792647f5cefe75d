import type { Framework, MasterHealth, MesosClient } from "../../../clients/mesos/client";
import type { ServerMode, ZooKeeperClient } from "../../../clients/zookeeper/client";
import type { Clock } from "../../../common/clock";
import { MasterQuorum } from "../../../provider/rollout/masters";
import { QuorumStrategy } from "../../../provider/rollout/quorum";
import type { PreparedHost } from "../../../provider/rollout/strategy";
import { ZooKeeperEnsemble } from "../../../provider/rollout/zookeeper";
import { masterPaths } from "../../../site/plan/paths";
import { hostConfig, masterService, observation, zookeeperService } from "../../fakes/host";
import { changed, planOf, textOf } from "../site/sites";
import { forgetConsents, giveConsents } from "../../support/consents";

afterEach(forgetConsents);

/** Time passes only during a sleep. */
function fakeClock(onSleep: () => void = () => undefined): Clock {
    let now = 0;
    return {
        now: () => now,
        sleep(ms) {
            now += ms;
            onSleep();
            return Promise.resolve();
        },
    };
}

function zookeeper(modes: Record<string, ServerMode>, synced: number | "refused" = 2): ZooKeeperClient {
    const name = (address: string) => `m${address.split(".").pop() ?? ""}`;
    return {
        getMode: (address) => Promise.resolve(modes[name(address)]),
        countSyncedFollowers: (address) => Promise.resolve(modes[name(address)] === "leader" ? synced : undefined),
        nodeExists: () => Promise.resolve(true),
        removeSubtree: () => Promise.resolve(),
        shareOwnership: () => Promise.resolve(0),
        takeOwnership: () => Promise.resolve(0),
        isSoleOwner: () => Promise.resolve(true),
    };
}

function prepared(config: ReturnType<typeof hostConfig>, messages: string[] = []): PreparedHost {
    return {
        host: config.host,
        config,
        before: config,
        seen: observation(config),
        drift: ["x"],
        role: "follower",
        isNew: false,
        restarts: true,
        info: (line) => messages.push(line),
        warn: (line) => messages.push(line),
    };
}

const member = (name: string) => hostConfig(name, zookeeperService);

describe("ZooKeeper", () => {
    test("a takeover that was interrupted goes on under a leader that refuses mntr", async () => {
        const ensemble = new ZooKeeperEnsemble(zookeeper({ m1: "follower", m2: "leader", m3: "follower" }, "refused"));
        expect(await ensemble.describeHealth(prepared(member("m1")), 3)).toBe("serves as follower; m2 leads");
    });
    test("a member may stop while all serve", async () => {
        const strategy = new QuorumStrategy(
            new ZooKeeperEnsemble(zookeeper({ m1: "follower", m2: "leader", m3: "follower" })),
        );
        await expect(strategy.prepareChange(prepared(member("m1")))).resolves.toEqual([]);
    });

    test("a member may not stop when another one does not serve", async () => {
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper({ m1: "follower", m2: "leader" })));
        await expect(strategy.prepareChange(prepared(member("m1")))).rejects.toThrow(
            "m1: quorum: only 2 members serve and 2 are needed: without m1 the quorum would be lost",
        );
    });

    test("is not changed while a member that leaves is the leader", async () => {
        const change = (modes: Record<string, ServerMode>) => {
            const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper(modes)));
            const members = zookeeperService.members.filter(({ name }) => name !== "m3");
            const config = hostConfig("m1", { ...zookeeperService, members });
            return strategy.prepareChange({ ...prepared(config), before: member("m1") });
        };
        await expect(change({ m1: "follower", m2: "follower", m3: "leader" })).rejects.toThrow(
            /m3 is being removed, but is the leader: .*\n {2}fix: let another member lead \(on m3: systemctl restart zookeeper\), then run again/,
        );
        await expect(change({ m1: "follower", m2: "leader", m3: "follower" })).resolves.toEqual([]);
    });

    test("restarts a leaving leader again if it has won the election", async () => {
        const members = [1, 2, 3, 4].map((id) => ({ name: `m${id}`, address: `192.0.2.${id}`, zone: "", id }));
        const modes: Record<string, ServerMode> = { m1: "follower", m2: "follower", m3: "follower", m4: "leader" };
        const runCommand = jest.fn((): Promise<string> => {
            if (runCommand.mock.calls.length === 2) Object.assign(modes, { m3: "leader", m4: "follower" });
            return Promise.resolve("");
        });
        const ensemble = new ZooKeeperEnsemble(zookeeper(modes));
        const before = hostConfig("m1", { ...zookeeperService, members });
        const leaving = [{ host: "m4", connection: before.connection, service: before.service, units: ["a.service"] }];
        const config = hostConfig("m1", { ...zookeeperService, members: members.slice(0, 3) }, { leaving });
        await new QuorumStrategy(ensemble, fakeClock(), undefined, { runCommand }).prepareChange({
            ...prepared(config),
            before,
        });
        expect(runCommand).toHaveBeenCalledTimes(2);
    });

    test("takes the lead from the members that leave, all at once", async () => {
        const members = [1, 2, 3, 4, 5].map((id) => ({ name: `m${id}`, address: `192.0.2.${id}`, zone: "", id }));
        const modes: Record<string, ServerMode> = Object.fromEntries(members.map(({ name }) => [name, "follower"]));
        modes["m5"] = "leader";
        const restarts: string[] = [];
        const runCommand = (host: string, _: unknown, command: string): Promise<string> => {
            restarts.push(`${host}: ${command}`);
            // The highest id wins among those that run.
            Object.assign(modes, { m3: "follower", m4: "follower", m5: "follower" });
            modes[host === "m5" && restarts.length === 1 ? "m4" : "m3"] = "leader";
            return Promise.resolve("");
        };
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper(modes)), fakeClock(), undefined, {
            runCommand,
        });
        const service = { ...zookeeperService, members };
        const before = hostConfig("m1", service);
        const leaving = ["m4", "m5"].map((host) => ({ host, connection: before.connection, service, units: ["zk"] }));
        const config = hostConfig("m1", { ...service, members: members.slice(0, 3) }, { leaving });
        await expect(strategy.prepareChange({ ...prepared(config), before })).resolves.toEqual([]);
        expect(restarts).toEqual(["m4: systemctl try-restart zk", "m5: systemctl try-restart zk"]);
    });

    test("is healthy after a removal when all members that stay serve", async () => {
        const modes: Record<string, ServerMode> = { m1: "follower", m2: "leader", m3: "follower" };
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper(modes)), fakeClock());
        const members = zookeeperService.members.filter(({ name }) => name !== "m3");
        const messages: string[] = [];
        const host = {
            ...prepared(hostConfig("m1", { ...zookeeperService, members }), messages),
            before: member("m1"),
        };
        await strategy.prepareChange(host);
        await strategy.waitUntilHealthy(host);
        expect(messages).toEqual(["serves as follower; m2 leads, 2 followers in sync"]);
    });

    test("discards its data only when all members are removed", () => {
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper({})));
        const all = ["m1", "m2", "m3"].map((name) => prepared(member(name)));
        expect(all.map((host) => strategy.obsoletePaths(host, all))).toEqual(all.map(() => ["/var/lib/x/version-2"]));
        expect(all.slice(0, 1).map((host) => strategy.obsoletePaths(host, all.slice(0, 1)))).toEqual([[]]);
        expect(all.slice(1).map((host) => strategy.obsoletePaths(host, all.slice(1)))).toEqual([[], []]);
    });

    test("is healthy only when all members that served before serve again, in sync with the leader", async () => {
        const modes: Record<string, ServerMode> = { m1: "follower", m2: "leader", m3: "follower" };
        let polls = 0;
        const clock = fakeClock(() => {
            polls += 1;
            if (polls === 3) {
                modes["m1"] = "follower";
            }
        });
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper(modes)), clock);
        const messages: string[] = [];
        await strategy.prepareChange(prepared(member("m1")));
        delete modes["m1"];
        await strategy.waitUntilHealthy(prepared(member("m1"), messages));
        expect(polls).toBe(3);
        expect(messages).toEqual(["serves as follower; m2 leads, 2 followers in sync"]);
    });

    test.each<[string, Record<string, ServerMode>, number]>([
        ["the member itself is down", { m2: "leader", m3: "follower" }, 2],
        ["nobody leads", { m1: "follower", m2: "follower", m3: "follower" }, 3],
        ["another member has stopped serving", { m1: "follower", m2: "leader" }, 3],
    ])("is not healthy while %s", async (_, modes, baseline) => {
        const ensemble = new ZooKeeperEnsemble(zookeeper(modes));
        expect(await ensemble.describeHealth(prepared(member("m1")), baseline)).toBeUndefined();
    });

    test("replacing one of three members is an outage", () => {
        const members = zookeeperService.members.map((one) =>
            one.id === 3 ? { ...one, name: "m4", id: 4, address: "10.0.0.4" } : one,
        );
        const ensemble = new ZooKeeperEnsemble(zookeeper({}));
        expect(ensemble.describeOutage(hostConfig("m1", { ...zookeeperService, members }), member("m1"))).toBeDefined();
        expect(ensemble.describeOutage(member("m1"), member("m1"))).toBeUndefined();
    });

    test("is not healthy while a follower is out of sync", async () => {
        const client = zookeeper({ m1: "follower", m2: "leader", m3: "follower" }, 1);
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(client), fakeClock());
        await strategy.prepareChange(prepared(member("m1")));
        await expect(strategy.waitUntilHealthy(prepared(member("m1")))).rejects.toThrow(
            "m1: health: ZooKeeper did not join a quorum within 5 s",
        );
    });

    test("refuses new members that would be a quorum on their own", async () => {
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper({ m1: "standalone" })));
        const batch = ["m1", "m2", "m3"].map((name) => ({ ...prepared(member(name)), isNew: name !== "m1" }));
        await expect(strategy.planWaves(batch)).rejects.toThrow(
            "2 new members would be a quorum of the ZooKeeper ensemble on their own",
        );
    });

    test("starts the only member that has not moved together with the others", async () => {
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper({})));
        const members = zookeeperService.members.map((one) =>
            one.name === "m1" ? one : { ...one, address: `10.9.9.${one.id}` },
        );
        const staying = { ...prepared(member("m1")), before: hostConfig("m1", { ...zookeeperService, members }) };
        const moved = ["m2", "m3"].map((name) => ({ ...prepared(member(name)), before: undefined, isNew: true }));
        expect(await strategy.planWaves([staying, ...moved])).toHaveLength(1);
    });

    test("restarts a single server together with its first companion", async () => {
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper({ m1: "standalone" })));
        const [one, two] = zookeeperService.members;
        const pair = { ...zookeeperService, members: [one, two].filter((m) => m !== undefined) };
        const single = { ...zookeeperService, members: pair.members.slice(0, 1) };
        const first = { ...prepared(hostConfig("m1", pair)), before: hostConfig("m1", single) };
        const second = { ...prepared(hostConfig("m2", pair)), before: undefined, isNew: true };
        expect((await strategy.planWaves([first, second])).map((wave) => wave.map(({ host }) => host))).toEqual([
            ["m1", "m2"],
        ]);
    });

    test("members are removed all together, or so that a quorum stays", async () => {
        const strategy = new QuorumStrategy(
            new ZooKeeperEnsemble(zookeeper({ m1: "follower", m2: "leader", m3: "follower" })),
        );
        const all = ["m1", "m2", "m3"].map((name) => prepared(member(name)));
        expect((await strategy.prepareRemoval(all)).size).toBe(0);
        const stay = await strategy.prepareRemoval(all.slice(1));
        expect([...stay.keys()]).toEqual(["m2", "m3"]);
        expect(stay.get("m2")?.message).toMatch(
            /^m2: removal: refused for the sake of the ZooKeeper ensemble: only 1 of 3 members would still be serving \(remaining: m1\), but 2 are needed[^]*put the host back.*PULUMI_MESOS_CONFIRM=test/,
        );
        giveConsents("test:quorum:m2", "test:quorum:m3");
        expect((await strategy.prepareRemoval(all.slice(1))).size).toBe(0);
    });

    test("the error explains how to end a site whose only other member is down", async () => {
        const strategy = new QuorumStrategy(new ZooKeeperEnsemble(zookeeper({ m1: "follower", m2: "leader" })));
        const stay = await strategy.prepareRemoval([prepared(member("m1")), prepared(member("m2"))]);
        expect(stay.get("m1")?.message).toMatch(
            /only 0 of 3 members would still be serving \(remaining: m3\)[^]*bring m3 back with pulumi-mesos up.*; to end the whole site, set `confirm: test:quorum:m1,test:quorum:m2`/,
        );
    });
});

describe("Mesos masters", () => {
    const healthy = (elected: boolean, activeAgents = 3): MasterHealth => ({ elected, recovered: true, activeAgents });
    const connect = (healths: Record<string, MasterHealth | undefined>) => () =>
        ({ getHealth: ({ name }: { name: string }) => Promise.resolve(healths[name]) }) as unknown as MesosClient;
    const master = (name: string) => hostConfig(name, masterService);

    test("the leader is the elected one", async () => {
        const strategy = new QuorumStrategy(
            new MasterQuorum(connect({ m1: healthy(false), m2: healthy(true), m3: undefined }), zookeeper({})),
        );
        expect(Object.fromEntries(await strategy.readRoles([master("m1")]))).toEqual({
            m1: "follower",
            m2: "leader",
            m3: "down",
        });
    });

    test("are healthy only when all agents are back under a leader", async () => {
        const healths: Record<string, MasterHealth | undefined> = {
            m1: healthy(false),
            m2: healthy(true, 3),
            m3: healthy(false),
        };
        const counts = [undefined, healthy(true, 0), healthy(true, 2), healthy(true, 3)];
        const clock = fakeClock(() => (healths["m3"] = counts.shift()));
        const strategy = new QuorumStrategy(new MasterQuorum(connect(healths), zookeeper({})), clock);
        const messages: string[] = [];
        await strategy.prepareChange(prepared(master("m2")));
        healths["m2"] = healthy(false);
        await strategy.waitUntilHealthy(prepared(master("m2"), messages));
        expect(counts).toEqual([]);
        expect(messages).toEqual(["stands by, registry recovered; m3 leads, 3 agents active"]);
    });

    test("serve only when they have found the leader, although their registry is complete before that", async () => {
        const alone: MasterHealth = { ...healthy(false), knowsNoLeader: true };
        const healths = { m1: alone, m2: healthy(true), m3: healthy(false) };
        const answers = [alone, alone, healthy(false)];
        const clock = fakeClock(() => (healths.m1 = answers.shift() ?? alone));
        const strategy = new QuorumStrategy(new MasterQuorum(connect(healths), zookeeper({})), clock);
        expect((await strategy.readRoles([master("m1")])).get("m1")).toBe("down");
        await strategy.waitUntilHealthy(prepared(master("m1")));
        expect(answers).toEqual([]);
    });

    test("are healthy under a leader that leaves last", async () => {
        const healths = { m1: healthy(false), m2: healthy(false), m3: healthy(true) };
        const strategy = new QuorumStrategy(new MasterQuorum(connect(healths), zookeeper({})), fakeClock());
        const members = masterService.members.filter(({ name }) => name !== "m3");
        const messages: string[] = [];
        const host = {
            ...prepared(hostConfig("m1", { ...masterService, members }), messages),
            before: master("m1"),
        };
        await strategy.prepareChange(host);
        await strategy.waitUntilHealthy(host);
        expect(messages).toEqual(["stands by, registry recovered; m3 leads, 3 agents active"]);
    });

    test("with another password, as after an adoption, are members, and healthy when they accept the new one", async () => {
        const refuses = (elected: boolean): MasterHealth => ({ ...healthy(elected, 0), rejectsCredential: true });
        const healths: Record<string, MasterHealth | undefined> = {
            m1: refuses(false),
            m2: refuses(true),
            m3: healthy(false),
        };
        const answers = [undefined, refuses(false), healthy(false)];
        const clock = fakeClock(() => (healths["m1"] = answers.shift()));
        const strategy = new QuorumStrategy(new MasterQuorum(connect(healths), zookeeper({})), clock);
        const roles = await strategy.readRoles([master("m1")]);
        expect(Object.fromEntries(roles)).toEqual({ m1: "follower", m2: "leader", m3: "follower" });
        const messages: string[] = [];
        const host = { ...prepared(master("m1"), messages), before: undefined };
        await strategy.prepareChange(host);
        await strategy.waitUntilHealthy(host);
        expect(answers).toEqual([]);
        expect(messages).toEqual([
            "stands by, registry recovered; m2 leads, and has a different password until it is updated",
        ]);
    });

    test("leave their registry for later masters", () => {
        const strategy = new QuorumStrategy(new MasterQuorum(connect({}), zookeeper({})));
        const all = ["m1", "m2", "m3"].map((name) => prepared(master(name)));
        expect(all.map((host) => strategy.obsoletePaths(host, all))).toEqual([[], [], []]);
    });

    test("that grow from one start together without the old log, if that is confirmed", async () => {
        const strategy = new QuorumStrategy(new MasterQuorum(connect({ m1: healthy(true) }), zookeeper({})));
        const single = { ...masterService, quorum: 1, members: masterService.members.slice(0, 1) };
        const first = { ...prepared(master("m1")), before: hostConfig("m1", single) };
        const others = ["m2", "m3"].map((name) => ({ ...prepared(master(name)), before: undefined, isNew: true }));
        expect((await strategy.planWaves([first, ...others])).map((wave) => wave.map(({ host }) => host))).toEqual([
            ["m1", "m2", "m3"],
        ]);
        expect(await strategy.prepareChange(first)).toEqual(["/var/lib/mesos/master/replicated_log"]);
        for (const other of others) {
            expect(await strategy.prepareChange(other)).toEqual([]);
        }
    });

    describe("with new access rules", () => {
        const site = (...principals: string[]): string => {
            const roles = (principal: string) => ({ roles: [principal], users: ["nobody"] });
            const frameworks = Object.fromEntries(principals.map((principal) => [principal, roles(principal)]));
            return textOf(planOf(changed({ frameworks })).masters.members, masterPaths.acls);
        };
        const withRules = (content: string) => {
            const files = { [masterPaths.acls]: { content, mode: "0644", owner: "root", group: "root" } };
            return hostConfig("m1", masterService, { files });
        };
        const running = (principal: string, tasks: number): Framework => ({ id: "F-7", name: "dds", principal, tasks });
        const objections = (before: string, after: string, frameworks: () => Promise<Framework[]>) =>
            new QuorumStrategy(
                new MasterQuorum(() => ({ listFrameworks: frameworks }) as unknown as MesosClient, zookeeper({})),
            ).findObjections(withRules(after), withRules(before));

        test("do not lock out a framework that has tasks", async () => {
            const found = await objections(site("dds", "marathon"), site("marathon"), () =>
                Promise.resolve([running("dds", 2), running("marathon", 9)]),
            );
            expect(found).toEqual([
                expect.objectContaining({
                    code: "PRINCIPAL_IN_USE",
                    path: "frameworks.dds",
                    message: expect.stringMatching(/^the framework "dds" \(F-7\) still has 2 tasks/) as string,
                }),
            ]);
        });
        test("do not mind tasks that end in the same run", async () => {
            const marathon = { ...running("marathon", 9), name: "marathon" };
            const found = await objections(site("dds", "marathon"), site("dds"), () => Promise.resolve([marathon]));
            expect(found).toEqual([]);
        });

        describe("without a principal", () => {
            const credentials = (...principals: string[]) => ({
                credentials: principals.map((principal) => ({ principal, secret: `of ${principal}` })),
            });
            const filesOf = (...principals: string[]) => {
                const file = (content: string) => ({ content, mode: "0600", owner: "root", group: "root" });
                return {
                    [masterPaths.acls]: file(site(...principals)),
                    [masterPaths.credentials]: file(`${JSON.stringify(credentials(...principals), undefined, 2)}\n`),
                };
            };
            const change = (before: string[], after: string[], frameworks: () => Promise<Framework[]>) =>
                new QuorumStrategy(
                    new MasterQuorum(() => ({ listFrameworks: frameworks }) as unknown as MesosClient, zookeeper({})),
                ).postponeChanges(
                    hostConfig("m1", masterService, { files: filesOf(...after) }),
                    hostConfig("m1", masterService, { files: filesOf(...before) }),
                );

            test("keep it as it was until its framework is gone", async () => {
                const idle = () => Promise.resolve([running("metronome", 0)]);
                const { config, reasons } = await change(["dds", "metronome", "x"], ["x"], idle);
                expect(config.files).toEqual(filesOf("metronome", "x"));
                expect(reasons).toEqual([expect.stringMatching(/^the principal metronome stays until/)]);
                const same = await change(["dds", "metronome", "x"], ["dds", "x"], idle);
                expect(same.config.files).toEqual(filesOf("dds", "metronome", "x"));
                const gone = await change(["metronome", "x"], ["x", "y"], () => Promise.resolve([]));
                expect(gone).toEqual({
                    config: hostConfig("m1", masterService, { files: filesOf("x", "y") }),
                    reasons: [],
                });
            });

            test("keep it while no master answers", async () => {
                const { config } = await change(["dds", "x"], ["x", "y"], () => Promise.reject(new Error("no master")));
                expect(config.files).toEqual(filesOf("dds", "x", "y"));
            });
        });

        test.each<[string, string, string, () => Promise<Framework[]>]>([
            ["it has no tasks", site("dds", "x"), site("x"), () => Promise.resolve([running("dds", 0)])],
            ["no master answers", site("dds", "x"), site("x"), () => Promise.reject(new Error("no master"))],
            ["a principal is added", site("x"), site("x", "dds"), () => Promise.reject(new Error("asked in vain"))],
            ["the rules were changed by hand", "no JSON", site("x"), () => Promise.resolve([running("dds", 2)])],
        ])("change when %s", async (_what, before, after, frameworks) => {
            expect(await objections(before, after, frameworks)).toEqual([]);
        });
    });

    test("that do not recover their registry stop the rollout", async () => {
        const notRecovered = { ...healthy(false), recovered: false };
        const strategy = new QuorumStrategy(
            new MasterQuorum(connect({ m1: notRecovered, m2: healthy(true), m3: healthy(false) }), zookeeper({})),
            fakeClock(),
        );
        await expect(strategy.waitUntilHealthy(prepared(master("m1")))).rejects.toThrow(
            "the master did not become healthy (registry recovered",
        );
    });

    describe("with new secrets", () => {
        const text = (content: string) => ({ content, mode: "0600", owner: "root", group: "root" });
        const files = (agent: string, digest: string) => ({
            "/etc/mesos/credentials.json": text(
                JSON.stringify({
                    credentials: [
                        { principal: "operator", secret: "same" },
                        { principal: "agent", secret: agent },
                    ],
                }),
            ),
            "/etc/mesos/zk": text(`zk://mesos:${digest}@10.0.0.1:2181,10.0.0.2:2181/mesos`),
        });
        const changed = (from: [string, string], to: [string, string]): PreparedHost => ({
            ...prepared(hostConfig("m2", masterService, { files: files(...to) })),
            before: hostConfig("m2", masterService, { files: files(...from) }),
        });
        const healths = { m1: healthy(true, 3), m2: healthy(false), m3: healthy(false) };

        test("wait for their agents, unless they refuse the old secret of all agents", async () => {
            const noneBack = { ...healths, m1: healthy(true, 0) };
            const after = async (host: PreparedHost) => {
                const now: Record<string, MasterHealth> = { ...healths };
                const strategy = new QuorumStrategy(new MasterQuorum(connect(now), zookeeper({})), fakeClock());
                await strategy.prepareChange(host);
                Object.assign(now, noneBack);
                return strategy.waitUntilHealthy(host);
            };
            await expect(after(changed(["a", "z"], ["b", "z"]))).resolves.toBeUndefined();
            await expect(after(changed(["a", "z"], ["a", "y"]))).rejects.toThrow("all agents registered again");
        });

        test("open their part of ZooKeeper to both passwords before the first member has the new one", async () => {
            const shared: unknown[] = [];
            const client: ZooKeeperClient = {
                ...zookeeper({}),
                shareOwnership: (part, owners) => Promise.resolve(shared.push([part, owners])),
            };
            const strategy = new QuorumStrategy(new MasterQuorum(connect(healths), client), fakeClock());
            await strategy.prepareChange(changed(["a", "z"], ["b", "z"]));
            expect(shared).toEqual([]);
            await strategy.prepareChange(changed(["a", "old"], ["a", "new"]));
            expect(shared).toEqual([
                [
                    {
                        servers: ["10.0.0.1:2181", "10.0.0.2:2181"],
                        path: "/mesos",
                        route: { address: "10.0.0.9", user: "root" },
                    },
                    [
                        { principal: "mesos", secret: "old" },
                        { principal: "mesos", secret: "new" },
                    ],
                ],
            ]);
        });

        test("do not stop while ZooKeeper cannot be opened to the new password", async () => {
            const client = { ...zookeeper({}), shareOwnership: () => Promise.reject(new Error("no server answers")) };
            const strategy = new QuorumStrategy(new MasterQuorum(connect(healths), client), fakeClock());
            await expect(strategy.prepareChange(changed(["a", "old"], ["a", "new"]))).rejects.toThrow(
                "m2: ZooKeeper: cannot give the new password access to /mesos: no server answers",
            );
        });
    });
});
