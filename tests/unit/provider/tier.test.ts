import type { Ssh } from "../../../clients/ssh/ssh";
import type { ZooKeeperClient } from "../../../clients/zookeeper/client";
import { HostError } from "../../../common/errors";
import type { HostChanger, HostJob } from "../../../provider/host/change";
import type { HostConfigInputs } from "../../../provider/host/config";
import { agentIdentityPaths, type Observation } from "../../../provider/host/inspect";
import { planPoolWaves, planQuorumWaves, type Role } from "../../../provider/rollout/order";
import { RollCall } from "../../../provider/rollout/rollCall";
import type { PreparedHost, Strategy } from "../../../provider/rollout/strategy";
import { Tier } from "../../../provider/rollout/tier";
import { closeZooKeeperState } from "../../../provider/rollout/zookeeperState";
import { masterPaths } from "../../../site/plan/paths";
import { agentService, hostConfig, masterService, observation, zookeeperService } from "../../fakes/host";
import { forgetConsents, giveConsents } from "../../support/consents";

afterEach(forgetConsents);

const edited = { sha256: "0".repeat(64), mode: "0644", owner: "root", group: "root" };

/** Hosts that are inspected as `seen`, and a record of everything that was done to them. */
class World {
    public readonly events: string[] = [];
    public readonly roles = new Map<string, Role>();
    public readonly seen = new Map<string, Partial<Observation> | HostError>();
    public failChange: string | undefined;
    public failHealth: string | undefined;
    /** Called when a host is healthy again. */
    public onHealthy: (host: string) => void = () => undefined;
    public readonly configs = new Map<string, HostConfigInputs>();

    public readonly ssh: Ssh = {
        fetchHostKeys: () => Promise.resolve([]),
        runCommand: (host, _connection, command) => {
            const config = this.configs.get(host);
            const seen = this.seen.get(host);
            if (seen instanceof HostError) {
                return Promise.reject(seen);
            }
            if (!command.startsWith("python3")) {
                return Promise.resolve("failed\nthe last line of its log");
            }
            return Promise.resolve(config === undefined ? "" : JSON.stringify(observation(config, seen)));
        },
    };

    public readonly changer: HostChanger = {
        runJobs: (jobs: readonly HostJob[]) => {
            const hosts = jobs.map(({ config, remove }) => `${config.host}${remove === true ? " removed" : ""}`);
            this.events.push(`change ${hosts.join(" ")}`);
            return Promise.resolve(
                jobs.map(({ config: { host } }) =>
                    host === this.failChange
                        ? { error: new HostError(host, "files", "no space left") }
                        : { changes: ["file"] },
                ),
            );
        },
    };

    /** Hosts whose service's port this machine cannot reach. */
    public readonly blocked = new Set<string>();
    public readonly findReachFault = ({ host }: HostConfigInputs): Promise<string | undefined> =>
        Promise.resolve(this.blocked.has(host) ? "port 2181 cannot be reached" : undefined);

    public constructor(public readonly quorum: boolean) {}

    public readonly strategy: Strategy = {
        isQuorum: true,
        readRoles: () => Promise.resolve(this.roles),
        planWaves: (batch) =>
            Promise.resolve(
                this.quorum
                    ? planQuorumWaves(batch, { serving: this.roles.size, members: 3, quorum: 2, newcomersFirst: true })
                    : planPoolWaves(batch, 2),
            ),
        prepareChange: ({ host }) => {
            this.events.push(`before ${host}`);
            return Promise.resolve([]);
        },
        waitUntilHealthy: ({ host }) => {
            this.events.push(`healthy ${host}`);
            this.onHealthy(host);
            return host === this.failHealth
                ? Promise.reject(new HostError(host, "health", "is ill"))
                : Promise.resolve();
        },
        prepareRemoval: (hosts: readonly PreparedHost[]) => {
            this.events.push(`empty ${hosts.map(({ host }) => host).join(" ")}`);
            return Promise.resolve(new Map());
        },
        obsoletePaths: ({ config }) => agentIdentityPaths(config),
        finishRemoval: ({ host }) => {
            this.events.push(`gone ${host}`);
            return Promise.resolve();
        },
        observeService: ({ service }) => Promise.resolve({ service, drift: [] }),
        previewChange: () => "",
    };

    public async roll(
        kind: "converge" | "remove",
        hosts: readonly string[],
        confirmed = false,
        machine?: HostConfigInputs["machine"],
        refused?: string,
    ): Promise<Record<string, string>> {
        if (confirmed) giveConsents(...hosts.map((host) => `test:forget:${host}`));
        const tier = new Tier(
            { ...this.strategy, isQuorum: this.quorum },
            this,
            new RollCall({ ordered: 1, unordered: 1 }),
        );
        if (refused !== undefined) {
            tier.noteRefusal(refused);
        }
        const results = await Promise.allSettled(
            hosts.map((host) => {
                const config = hostConfig(host, this.quorum ? zookeeperService : agentService, {
                    ...(machine === undefined ? {} : { machine }),
                });
                this.configs.set(host, config);
                if (!this.seen.has(host)) {
                    this.seen.set(host, { files: { "/etc/thing.conf": edited, "/etc/notes": edited } });
                }
                const quiet = () => undefined;
                return tier.submit({ kind, config, before: config, info: quiet, warn: quiet });
            }),
        );
        return Object.fromEntries(
            results.map((result, index) => [
                hosts[index] ?? "",
                result.status === "fulfilled" ? "done" : (result.reason as Error).message,
            ]),
        );
    }
}

function quorum(): World {
    const world = new World(true);
    world.roles.set("m1", "follower").set("m2", "leader").set("m3", "follower");
    return world;
}

const three = ["m1", "m2", "m3"];

describe("a quorum tier", () => {
    test("changes one host after another, each healthy before the next", async () => {
        const world = quorum();
        expect(await world.roll("converge", three)).toEqual({ m1: "done", m2: "done", m3: "done" });
        const step = (host: string) => [`before ${host}`, `change ${host}`, `healthy ${host}`];
        expect(world.events).toEqual([...step("m1"), ...step("m3"), ...step("m2")]);
    });

    test("finds the current leader before each turn, and changes it last", async () => {
        const world = quorum();
        world.roles.set("m4", "follower");
        world.onHealthy = (host) => {
            if (host === "m1") world.roles.set("m2", "follower").set("m3", "leader");
        };
        await world.roll("converge", ["m1", "m2", "m3", "m4"]);
        expect(world.events.filter((event) => event.startsWith("change"))).toEqual(
            ["m1", "m4", "m2", "m3"].map((host) => `change ${host}`),
        );
    });

    test("stops at the first host that is not healthy, with the last lines of its log", async () => {
        const world = quorum();
        world.failHealth = "m1";
        expect(await world.roll("converge", three)).toEqual({
            m1: "m1: health: is ill\n  the service's last log lines: failed\n    the last line of its log",
            m2: "m2: not changed: the rollout of zookeeper stopped at m1 (health)",
            m3: "m3: not changed: the rollout of zookeeper stopped at m1 (health)",
        });
        expect(world.events).toEqual(["before m1", "change m1", "healthy m1"]);
    });

    test("says so when a host is lost while its service starts", async () => {
        const world = quorum();
        world.failHealth = "m1";
        world.onHealthy = (host) => world.seen.set(host, new HostError(host, "log", "cannot reach it", "switch it on"));
        expect((await world.roll("converge", three))["m1"]).toBe(
            "m1: health: is ill, and its log cannot be read: cannot reach it\n  fix: switch it on",
        );
    });

    test("changes nothing when one host fails its preflight", async () => {
        const world = quorum();
        world.seen.set("m2", { systemd: false });
        const result = await world.roll("converge", three);
        expect(result["m2"]).toBe("m2: preflight: the host's init system is not systemd");
        expect(result["m1"]).toBe("m1: not changed: the rollout of zookeeper stopped at m2 (preflight)");
        expect(world.events).toEqual([]);
    });

    test("changes nothing when the change of a member was refused", async () => {
        const world = quorum();
        expect(await world.roll("converge", ["m4"], false, undefined, "m1")).toEqual({
            m4: "m4: not changed: the rollout of zookeeper stopped at m1 (its change is refused)",
        });
        expect(world.events).toEqual([]);
        const agents = new World(false);
        expect(await agents.roll("converge", ["a2"], false, undefined, "a1")).toEqual({ a2: "done" });
    });

    test("changes a host only where something differs", async () => {
        const world = quorum();
        three.forEach((host) => world.seen.set(host, {}));
        world.seen.set("m3", {
            units: { "thing.service": { enabled: true, active: false, state: "failed", stale: false } },
        });
        expect(await world.roll("converge", three)).toEqual({ m1: "done", m2: "done", m3: "done" });
        expect(world.events.filter((event) => event.startsWith("change"))).toEqual(["change m3"]);
    });
});

describe("a pool", () => {
    test("continues with the other hosts when one fails its preflight", async () => {
        const world = new World(false);
        world.seen.set("a2", new HostError("a2", "preflight", "cannot reach root@a2:22"));
        const result = await world.roll("converge", ["a1", "a2", "a3", "a4"]);
        expect(result).toEqual({ a1: "done", a2: "a2: preflight: cannot reach root@a2:22", a3: "done", a4: "done" });
        expect(world.events.filter((event) => event.startsWith("change"))).toEqual(["change a1 a3", "change a4"]);
    });

    test("stops after the wave in which a host fails", async () => {
        const world = new World(false);
        world.failChange = "a1";
        const result = await world.roll("converge", ["a1", "a2", "a3"]);
        expect(result).toEqual({
            a1: "a1: files: no space left",
            a2: "done",
            a3: "a3: not changed: the rollout of mesosAgent stopped at a1 (files)",
        });
    });
});

describe("removal", () => {
    test("drains the hosts, removes the service, then informs the master", async () => {
        const world = new World(false);
        expect(await world.roll("remove", ["a1", "a2"])).toEqual({ a1: "done", a2: "done" });
        expect(world.events).toEqual(["empty a1 a2", "change a1 removed a2 removed", "gone a1", "gone a2"]);
    });

    test.each([
        [false, /^a1: preflight: dead\n {2}to forget the host .* PULUMI_MESOS_CONFIRM=test:forget:a1$/],
        [true, /^done$/],
    ])("of a host that is out of reach, confirmed %s", async (confirmed, expected) => {
        const world = new World(false);
        world.seen.set("a1", new HostError("a1", "preflight", "dead"));
        const result = await world.roll("remove", ["a1", "a2"], confirmed);
        expect(result["a1"]).toMatch(expected);
        expect(result["a2"]).toBe("done");
    });

    test.each([
        [{ instance: "old", zone: "a" }, /^done$/],
        // A registered machine may still exist: another one may be answering at its address.
        [undefined, /^a1: preflight: strange\n {2}to forget the host/],
    ])("of a machine that was replaced: %j", async (machine, expected) => {
        const world = new World(false);
        world.seen.set("a1", new HostError("a1", "preflight", "strange", undefined, true));
        expect((await world.roll("remove", ["a1"], false, machine))["a1"]).toMatch(expected);
        expect(world.events.filter((event) => event.startsWith("change"))).toEqual([]);
    });
});

describe("a port that this machine cannot reach", () => {
    test("keeps a quorum that seems down from being changed", async () => {
        const world = new World(true);
        world.blocked.add("m2");
        const results = await world.roll("converge", ["m1", "m2"]);
        expect(results["m2"]).toMatch(
            /^m2: preflight: the state of the service is unknown, because port 2181 .*\n {2}fix: open the port/,
        );
        expect(results["m1"]).toContain("stopped at m2");
        expect(world.events).toEqual([]);
    });

    test("is named instead of the service's health", async () => {
        const world = new World(false);
        world.blocked.add("a1");
        world.failHealth = "a1";
        expect((await world.roll("converge", ["a1"]))["a1"]).toMatch(
            /^a1: health: the state of the service is unknown/,
        );
    });
});

test("reinstalled hosts of a pool change at once, but stopped ones take turns", async () => {
    const world = new World(false);
    const hosts = ["a1", "a2", "a3", "a4", "a5", "a6"];
    const names = Object.keys(hostConfig("a1", agentService).units);
    for (const [index, host] of hosts.entries()) {
        const unit = { active: false, enabled: index < 3, stale: false, state: "inactive" };
        world.roles.set(host, "down");
        world.seen.set(host, { files: {}, units: Object.fromEntries(names.map((name) => [name, unit])) });
    }
    await world.roll("converge", hosts);
    expect(world.events.filter((event) => event.startsWith("change"))).toEqual([
        "change a4 a5 a6",
        "change a1 a2",
        "change a3",
    ]);
});

describe("the old password for ZooKeeper", () => {
    function master(host: string, password: string): HostConfigInputs {
        const content = `zk://mesos:${password}@10.0.0.1:2181/mesos`;
        const files = { [masterPaths.zk]: { content, mode: "0600", owner: "root", group: "root" } };
        return hostConfig(host, masterService, { files });
    }

    /** @returns health checks and claims, in their order */
    async function change(world: World, hosts: string[], { done = [] as string[], old = "old" } = {}) {
        const takeOwnership: ZooKeeperClient["takeOwnership"] = ({ path }, { secret }) =>
            Promise.resolve(world.events.push(`claim ${path} for ${secret}`));
        const finishPasswordChange = (last: PreparedHost) =>
            closeZooKeeperState({ takeOwnership } as ZooKeeperClient, last);
        const rollCall = new RollCall({ ordered: 1, unordered: 1 });
        const tier = new Tier({ ...world.strategy, finishPasswordChange }, world, rollCall);
        for (const host of [...hosts, ...done]) tier.noteDeclared(master(host, "new"));
        for (const host of done) tier.noteUnchanged(host);
        const requests = hosts.map((host) => {
            const [before, config] = [master(host, old), master(host, "new")];
            world.configs.set(host, config);
            return tier.submit({
                kind: "converge",
                config,
                before,
                info: jest.fn(),
                warn: jest.fn(),
            });
        });
        await Promise.allSettled(requests);
        return world.events.filter((event) => /^(healthy|claim)/.test(event)).map((one) => one.replace(/ m\d$/, ""));
    }

    const ALL = ["m1", "m2", "m3"];
    const CLAIM = "claim /mesos for new";

    test("is locked out once, after the last member", async () => {
        expect(await change(quorum(), ALL)).toEqual(["healthy", "healthy", "healthy", CLAIM]);
    });

    test("is locked out by the run that finishes an interrupted change", async () => {
        expect(await change(quorum(), ["m2"], { done: ["m1", "m3"] })).toEqual(["healthy", CLAIM]);
    });

    test("stays while a member has failed or is left out, and nothing is claimed without a new one", async () => {
        const ill = quorum();
        ill.failHealth = "m2";
        expect(await change(ill, ALL)).not.toContain(CLAIM);
        expect(await change(quorum(), ["m1", "m2"])).toEqual(["healthy", "healthy"]);
        expect(await change(quorum(), ALL, { old: "new" })).toEqual(["healthy", "healthy", "healthy"]);
    });
});
