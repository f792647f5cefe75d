import type { Framework, MesosClient } from "../../../clients/mesos/client";
import { parseLeader, type SchedulerHealth, type SchedulerServer } from "../../../clients/schedulerHealth";
import type { ZooKeeperClient } from "../../../clients/zookeeper/client";
import { withPreviousAccess } from "../../../provider/host/config";
import { SchedulerStrategy } from "../../../provider/rollout/schedulers";
import type { PreparedHost } from "../../../provider/rollout/strategy";
import type { SchedulerService } from "../../../site/plan/types";
import { hostConfig, masterService, observation } from "../../fakes/host";
import { resourcesWithVolume } from "../../fakes/volumes";
import { forgetConsents, giveConsents } from "../../support/consents";

afterEach(forgetConsents);

const service: SchedulerService = {
    kind: "marathon",
    port: 8080,
    members: masterService.members,
    masters: [],
    frameworkName: "marathon",
    principal: "marathon",
    user: "www",
    zookeeper: { servers: ["10.0.0.1:2181"], path: "/marathon" },
};

interface World {
    readonly health?: Readonly<Record<string, SchedulerHealth>>;
    readonly frameworks?: readonly Framework[];
}

function strategyOf({ health = {}, frameworks = [] }: World): SchedulerStrategy {
    let now = 0;
    const clock = { now: () => now, sleep: (ms: number) => Promise.resolve(void (now += ms)) };
    const mesos = { listFrameworks: () => Promise.resolve([...frameworks]) } as unknown as MesosClient;
    const zookeeper = {} as ZooKeeperClient;
    const client = { getHealth: ({ url }: SchedulerServer) => Promise.resolve(health[new URL(url).hostname]) };
    return new SchedulerStrategy(client, () => mesos, zookeeper, clock);
}

function prepared(host: string, changes: Partial<PreparedHost> = {}) {
    const messages: string[] = [];
    const config = hostConfig(host, service);
    const one: PreparedHost = {
        host,
        config,
        before: config,
        seen: observation(config),
        drift: ["x"],
        role: "follower",
        isNew: false,
        restarts: true,
        info: (line) => messages.push(line),
        warn: (line) => messages.push(line),
        ...changes,
    };
    return { one, messages };
}

const serving = {
    "10.0.0.1": { leader: "10.0.0.2:8080" },
    "10.0.0.2": { leader: "10.0.0.2:8080" },
};
const old: Framework = { id: "F-1", name: "marathon", principal: "marathon", tasks: 3 };

test("the leader is found by its address, and changes last", async () => {
    const strategy = strategyOf({ health: serving });
    const hosts = ["m1", "m2", "m3"].map((host) => prepared(host).one);
    const roles = await strategy.readRoles(hosts.map(({ config }) => config));
    expect(Object.fromEntries(roles)).toEqual({ m1: "follower", m2: "leader", m3: "down" });
    const waves = await strategy.planWaves(hosts.map((host) => ({ ...host, role: roles.get(host.host) ?? "absent" })));
    expect(waves.map((wave) => wave.map(({ host }) => host))).toEqual([["m3"], ["m1"], ["m2"]]);
});

test("a server is healthy when it answers and knows a leader", async () => {
    const { one, messages } = prepared("m1");
    await strategyOf({ health: serving }).waitUntilHealthy(one);
    expect(messages).toEqual(["stands by; m2 leads"]);
    const alone = { "10.0.0.1": { leader: undefined } };
    await expect(strategyOf({ health: alone }).waitUntilHealthy(one)).rejects.toThrow(
        "m1: health: Marathon is not healthy within 5 s: it reports no leader",
    );
    await expect(strategyOf({}).waitUntilHealthy(one)).rejects.toThrow("it does not answer");
});

test("a server that still uses HTTP is found during the change to HTTPS, and gets no password", async () => {
    const asked: string[] = [];
    const client = {
        getHealth: ({ url, ca }: SchedulerServer, login: unknown) => {
            asked.push(`${url} ${login === undefined ? "anonymous" : "as"} ${ca ?? "-"}`);
            const isNew = url.includes("10.0.0.1");
            return Promise.resolve(url.startsWith("https:") === isNew ? { leader: "10.0.0.2:8080" } : undefined);
        },
    };
    const strategy = new SchedulerStrategy(client, () => ({}) as MesosClient, {} as ZooKeeperClient);
    const config = {
        ...hostConfig("m1", { ...service, tls: { ca: "PEM" }, members: service.members.slice(0, 2) }),
        login: { principal: "p", secret: "s" },
    };
    expect(Object.fromEntries(await strategy.readRoles([config]))).toEqual({ m1: "follower", m2: "leader" });
    expect(asked).toEqual([
        "https://10.0.0.1:8080 as PEM",
        "https://10.0.0.2:8080 as PEM",
        "http://10.0.0.2:8080 anonymous -",
    ]);
    // After its change a server is healthy only with HTTPS.
    const { one, messages } = prepared("m1", { config });
    await strategy.waitUntilHealthy(one);
    expect(messages).toEqual(["stands by; m2 leads"]);
});

test("a server with HTTPS cannot reach a leader without, and is healthy when it answers", async () => {
    const secure = hostConfig("m1", { ...service, tls: {} });
    const alone = { "10.0.0.1": { leader: undefined } };
    const { one, messages } = prepared("m1", { config: secure });
    await strategyOf({ health: alone }).waitUntilHealthy({ ...one, before: hostConfig("m1", service) });
    expect(messages).toEqual(["answers; it will find the leader when all servers have changed"]);
    await expect(strategyOf({}).waitUntilHealthy({ ...one, before: hostConfig("m1", service) })).rejects.toThrow(
        "does not answer",
    );
    // The same applies when the old and the new authorities have nothing in common.
    const trusting = (ca: string) => hostConfig("m1", { ...service, tls: { ca } });
    const [first, second] = ["QQ==", "Qg=="].map(
        (text) => `-----BEGIN CERTIFICATE-----\n${text}\n-----END CERTIFICATE-----\n`,
    );
    const to = prepared("m1", { config: trusting(second ?? "") });
    await strategyOf({ health: alone }).waitUntilHealthy({ ...to.one, before: trusting(first ?? "") });
    expect(to.messages).toEqual(["answers; it will find the leader when all servers have changed"]);
    await expect(
        strategyOf({ health: alone }).waitUntilHealthy({
            ...to.one,
            before: trusting(`${first ?? ""}${second ?? ""}`),
        }),
    ).rejects.toThrow("it reports no leader");
    // A server that used HTTPS before must know its leader.
    await expect(strategyOf({ health: alone }).waitUntilHealthy({ ...one, before: secure })).rejects.toThrow(
        "it reports no leader",
    );
});

test("a leader with the previous password is found during a change of the password", async () => {
    const asked: string[] = [];
    const client = {
        getHealth: ({ url }: SchedulerServer, login?: { secret: string }) => {
            asked.push(`${new URL(url).hostname} ${login?.secret ?? ""}`);
            // m1 has the new password and forwards the question to m2, which has the old one.
            return Promise.resolve({ leader: login?.secret === "old" ? "10.0.0.2:8080" : undefined });
        },
    };
    const strategy = new SchedulerStrategy(client, () => ({}) as MesosClient, {} as ZooKeeperClient);
    const login = (secret: string) => ({ login: { principal: "marathon", secret } });
    const [old, now] = [hostConfig("m1", service, login("old")), hostConfig("m1", service, login("new"))];
    const { one, messages } = prepared("m1", { config: withPreviousAccess(now, old), before: old });
    await strategy.waitUntilHealthy(one);
    expect(messages).toEqual(["stands by; m2 leads"]);
    expect(asked).toEqual(["10.0.0.1 new", "10.0.0.1 old"]);
    expect(withPreviousAccess(now, now)).toBe(now);
    // A server with the new password, whose leader has the old one, accepts neither of them.
    const refusing = strategyOf({ health: { "10.0.0.1": { leader: undefined, isRefused: true } } });
    const standby = prepared("m1", { config: withPreviousAccess(now, old), before: old });
    await refusing.waitUntilHealthy(standby.one);
    expect(standby.messages).toEqual(["answers; it will find the leader when all servers have changed"]);
    // When the leader changes, all others have the new password.
    const last = prepared("m1", { config: withPreviousAccess(now, old), before: old, role: "leader" });
    await expect(refusing.waitUntilHealthy(last.one)).rejects.toThrow("it reports no leader");
});

test("a server that joins while the password changes, or while TLS begins, is healthy when it answers", async () => {
    const joining = { before: undefined, role: "absent", isNew: true } as const;
    const waits = ["answers; it will find the leader when all servers have changed"];
    const refused = prepared("m1", joining);
    await strategyOf({ health: { "10.0.0.1": { leader: undefined, isRefused: true } } }).waitUntilHealthy(refused.one);
    expect(refused.messages).toEqual(waits);

    const secure = prepared("m1", { ...joining, config: hostConfig("m1", { ...service, tls: {} }) });
    const alone = { "10.0.0.1": { leader: undefined } };
    await expect(strategyOf({ health: alone }).waitUntilHealthy(secure.one)).rejects.toThrow("it reports no leader");
    await strategyOf({ health: { ...alone, "10.0.0.2": serving["10.0.0.2"] } }).waitUntilHealthy(secure.one);
    expect(secure.messages).toEqual(waits);
});

test("a leaving server that leads with the old password is restarted, and one that stays takes the lead", async () => {
    const commands: string[] = [];
    const runCommand = (host: string, _: unknown, command: string) =>
        Promise.resolve(String(commands.push(`${host}: ${command}`)));
    const refused = { leader: undefined, isRefused: true };
    const client = { getHealth: () => Promise.resolve(commands.length === 0 ? refused : serving["10.0.0.1"]) };
    const clock = { now: () => 0, sleep: () => Promise.resolve() };
    const strategy = new SchedulerStrategy(client, () => ({}) as MesosClient, {} as ZooKeeperClient, clock, undefined, {
        runCommand,
    });
    const leaving = [{ host: "m4", connection: hostConfig("m1", service).connection, service, units: ["marathon"] }];
    const { one, messages } = prepared("m1", { config: hostConfig("m1", service, { leaving }) });
    await strategy.waitUntilHealthy(one);
    expect([commands, messages.at(-1)]).toEqual([["m4: systemctl try-restart marathon"], "stands by; m2 leads"]);
});

test("both passwords open the state in ZooKeeper from before the change until the server is healthy", async () => {
    const shared: string[] = [];
    const share: ZooKeeperClient["shareOwnership"] = ({ path, servers }, owners) =>
        Promise.resolve(shared.push(`${servers.join()} ${path} ${owners.map(({ secret }) => secret).join()}`));
    const clock = { now: () => 0, sleep: () => Promise.resolve() };
    const answers = [undefined, undefined, serving["10.0.0.1"]];
    const client = { getHealth: () => Promise.resolve(answers.shift()) };
    const strategy = new SchedulerStrategy(
        client,
        () => ({}) as MesosClient,
        { shareOwnership: share } as unknown as ZooKeeperClient,
        clock,
    );
    const owned = (secret: string) => hostConfig("m1", service, { stateOwner: { principal: "marathon", secret } });
    const { one } = prepared("m1", { config: owned("new"), before: owned("old") });
    await strategy.prepareChange(one);
    expect(shared).toEqual(["10.0.0.1:2181 /marathon old,new"]);
    await strategy.waitUntilHealthy(one);
    // At each poll, and once more when no server writes with the old password.
    expect(shared).toHaveLength(5);
    await strategy.prepareChange(prepared("m1", { config: owned("new"), before: owned("new") }).one);
    expect(shared).toHaveLength(5);
    // A server that joins starts before the others change.
    await strategy.planWaves([prepared("m2", { config: owned("new"), before: undefined, isNew: true }).one, one]);
    expect(shared).toHaveLength(6);
});

test.each([
    ['{"leader":"10.0.0.1:8080"}', "10.0.0.1:8080"],
    ['"10.0.0.1:9000"', "10.0.0.1:9000"],
    ["10.0.0.1:9000\n", "10.0.0.1:9000"],
    ['{"leader":""}', undefined],
    ["<html>Could not determine the current leader</html>", undefined],
])("the leader is read from %s", (text, leader) => {
    expect(parseLeader(text)).toBe(leader);
});

describe("when the last server is removed", () => {
    const owner = { principal: "marathon", secret: "s" };

    function leave(
        frameworks: readonly Framework[],
        hosts: readonly string[],
        confirmed = false,
        apart = false,
        comesBack = false,
    ) {
        if (confirmed) giveConsents("test:tasks:marathon");
        const done: string[] = [];
        const agents: object[] = [];
        const mesos = {
            listFrameworks: () => Promise.resolve([...frameworks]),
            listAgents: () => Promise.resolve(agents),
            tearDownFramework: (id: string) => Promise.resolve(void done.push(`end ${id}`)),
        } as unknown as MesosClient;
        const zookeeper = {
            removeSubtree: (_: unknown, path: string, by: unknown) =>
                Promise.resolve(void done.push(`remove ${path} as ${JSON.stringify(by)}`)),
        } as unknown as ZooKeeperClient;
        const client = { getHealth: () => Promise.resolve(undefined) };
        const strategy = new SchedulerStrategy(client, () => mesos, zookeeper);
        const leaving = hosts.map((host) => {
            const { one } = prepared(host);
            return { ...one, comesBack, config: { ...one.config, stateOwner: owner } };
        });
        const run = async () => {
            const refused: (string | undefined)[] = [];
            for (const batch of apart ? leaving.map((one) => [one]) : [leaving]) {
                const stay = await strategy.prepareRemoval(batch);
                const going = batch.filter(({ host }) => !stay.has(host));
                await Promise.all(going.map((host) => strategy.finishRemoval(host)));
                refused.push(...[...stay.values()].map(({ message }) => message.split("\n")[0]));
            }
            return refused;
        };
        return { done, run, agents };
    }

    const all = ["m1", "m2", "m3"];
    const idle = { ...old, tasks: 0 };
    const ended = ["end F-1", `remove /marathon as ${JSON.stringify(owner)}`];

    test("its framework and its state are removed once", async () => {
        const { done, run } = leave([idle, { ...idle, id: "F-2", name: "other" }], all);
        expect(await run()).toEqual([]);
        expect(done).toEqual(ended);
    });

    test("the framework also ends when its servers are removed one by one", async () => {
        const { done, run } = leave([idle], all, false, true);
        expect(await run()).toEqual([]);
        expect(done).toEqual(ended);
        const busy = leave([old], all, false, true);
        expect(await busy.run()).toEqual([
            expect.stringMatching(
                /^m3: removal: 3 tasks of Marathon that this stack does not declare are still running/,
            ),
        ]);
        expect(busy.done).toEqual([]);
    });

    test("the volume of a suspended app prevents the removal", async () => {
        const { done, run, agents } = leave([idle], all);
        agents.push({ hostname: "a1", resources: resourcesWithVolume("/db") });
        expect(await run()).toEqual(all.map(() => "persistent volumes would be lost"));
        expect(done).toEqual([]);
    });

    test("undeclared tasks prevent the removal", async () => {
        const { done, run } = leave([old], all);
        expect(await run()).toEqual(
            all.map(
                (host) =>
                    `${host}: removal: 3 tasks of Marathon that this stack does not declare are still running, and would be ended with it`,
            ),
        );
        expect(done).toEqual([]);
    });

    test("a confirmed removal ends undeclared tasks", async () => {
        const { done, run } = leave([old], all, true);
        expect(await run()).toEqual([]);
        expect(done).toEqual(ended);
    });

    test("nothing ends when the machines are only replaced", async () => {
        const { done, run } = leave([old], all, false, false, true);
        expect(await run()).toEqual([]);
        expect(done).toEqual([]);
    });

    test("nothing ends while another server stays", async () => {
        const { done, run } = leave([old], ["m1", "m2"]);
        expect(await run()).toEqual([]);
        expect(done).toEqual([]);
    });
});

test("the only server moves to another host without ending its framework", async () => {
    const single = { ...service, members: service.members.slice(0, 1) };
    const { one, messages } = prepared("m1", { config: hostConfig("m1", single) });
    const strategy = strategyOf({ frameworks: [old] });
    expect(await strategy.prepareRemoval([one], [hostConfig("m2", service)])).toEqual(new Map());
    await strategy.finishRemoval(one);
    expect(messages).toEqual([]);
});
