import { SERVICE_LABEL } from "../../../clients/mesos/tasks";
import type { Clock } from "../../../common/clock";
import { AgentBudget } from "../../../provider/gate/budget";
import type { AgentWork } from "../../../provider/rollout/agentDrains";
import { AgentStrategy } from "../../../provider/rollout/agents";
import type { PreparedHost } from "../../../provider/rollout/strategy";
import type { AgentService } from "../../../site/plan/types";
import { agentService, hostConfig, observation } from "../../fakes/host";
import { createAgent, FakeMesos, type MesosAgent, type MesosTask } from "../../fakes/mesos/mesos";
import { resourcesWithVolume } from "../../fakes/volumes";
import { forgetConsents, giveConsents } from "../../support/consents";

afterEach(forgetConsents);

const running = (id: string, frameworkId: string): MesosTask => ({ id, frameworkId, agentId: "S0" });
const SERVICE = { ...running("s.1", "dds"), labels: [SERVICE_LABEL] };
const OUT: Partial<MesosAgent> = { drain: "DRAINED", isDeactivated: true };

const change = (master: FakeMesos, changes: Partial<MesosAgent>) => Object.assign(master.agents["a1"] ?? {}, changes);

/** A master with one agent, whose task ends only when the test says so. */
function setUp(onPoll: (master: FakeMesos, polls: number, nowMs: number) => void = () => undefined) {
    const master = new FakeMesos({ a1: createAgent("S0") });
    master.tasks = [SERVICE];
    const client = master.connect();
    let now = 0;
    let polls = 0;
    const clock: Clock = {
        now: () => now,
        sleep(ms) {
            now += ms;
            polls += 1;
            onPoll(master, polls, now);
            return Promise.resolve();
        },
    };
    const services: AgentWork = {
        endTasks: () => Promise.resolve(),
        async moveServices([marathon], { agentId, resumed, hasOthers }) {
            const way = `${marathon?.urls.join() ?? ""}${resumed ? ", resumed" : ""}${(await hasOthers()) ? "" : ", alone"}`;
            master.changes.push(`move ${agentId} by ${way}`);
        },
    };
    return {
        master,
        strategy: new AgentStrategy(
            () => client,
            services,
            { budget: new AgentBudget(), listReplaced: () => [] },
            clock,
        ),
        services,
        clock,
    };
}

function prepared(before: AgentService | undefined, after: AgentService, changes: Partial<PreparedHost> = {}) {
    const messages: string[] = [];
    const config = hostConfig("a1", after);
    const host: PreparedHost = {
        host: "a1",
        config,
        before: before && hostConfig("a1", before),
        seen: observation(config),
        drift: ["/etc/thing.conf has different content"],
        role: "serving",
        isNew: before === undefined,
        restarts: true,
        info: (line) => messages.push(line),
        warn: (line) => messages.push(line),
        ...changes,
    };
    return { host, messages };
}

const additive: AgentService = { ...agentService, attributes: { rack: "r1", disk: "ssd" } };
const incompatible: AgentService = { ...agentService, attributes: { rack: "r2" } };

const secret = (path: string, content: string) => ({
    files: { [path]: { content, mode: "0600", owner: "root", group: "root" } },
});

/** An agent with a new secret in this file. */
function renewed(path: string, host = "a1"): PreparedHost {
    const config = hostConfig(host, agentService, secret(path, "new"));
    return {
        ...prepared(agentService, agentService).host,
        host,
        config,
        before: hostConfig(host, agentService, secret(path, "old")),
    };
}

test.each<[object, string[]]>([
    [{ memMiB: 64 }, ["slaves/latest"]],
    [{ memMiB: 63 }, ["slaves/latest", "resources"]],
    [{ role: "web" }, ["slaves/latest", "resources"]],
])("an agent with a volume changes to %j only if confirmed, and forgets %j", async (changes, paths) => {
    const { master, strategy } = setUp((polled) => polled.endTasks());
    change(master, { resources: resourcesWithVolume("/db") });
    const { host } = prepared(agentService, { ...agentService, resources: { ...agentService.resources, ...changes } });
    await expect(strategy.prepareChange(host)).rejects.toThrow("/db: data, 10 MiB, on a1");
    expect(master.changes).toEqual([]);
    giveConsents("test:volumes:a1");
    const forgotten = await strategy.prepareChange(host);
    expect(forgotten).toEqual(paths.map((path) => `${agentService.workDir}/meta/${path}`));
});

test("agents that the masters refuse change all at once, others as many at a time as the pool allows", async () => {
    const { master, strategy } = setUp();
    const waves = async (path: string) =>
        (await strategy.planWaves(["a1", "a2", "a3"].map((host) => renewed(path, host)))).map((wave) => wave.length);
    expect(await waves("/etc/mesos/agent-credential.json")).toEqual([3]);
    expect(await waves("/etc/mesos/agent-http-credentials.json")).toEqual([1, 1, 1]);
    expect(await strategy.prepareChange(renewed("/etc/mesos/agent-credential.json"))).toEqual([]);
    expect(master.changes).toEqual([]);
});

test("an agent is drained before the key of its executors changes, and keeps its id", async () => {
    const { master, strategy } = setUp((m, polls) => {
        if (polls === 1) m.endTasks();
        if (polls === 2) change(m, { registeredAt: 2 });
    });
    const host = renewed("/etc/mesos/executor-key");
    expect(await strategy.prepareChange(host)).toEqual([]);
    expect(master.changes).toEqual(["deactivate S0", "drain S0 30"]);
    await strategy.waitUntilHealthy(host);
    expect(master.changes).toEqual(["deactivate S0", "drain S0 30", "reactivate S0"]);
});

test.each([
    ["old", "serving", ["deactivate S0", "drain S0 30"]],
    ["new", "serving", []],
    ["old", "down", []],
] as const)("an adopted agent that has the %s key of executors and is %s gets %j", async (key, role, calls) => {
    const { master, strategy } = setUp((polled) => polled.endTasks());
    const path = "/etc/mesos/executor-key";
    const seen = observation(hostConfig("a1", agentService, secret(path, key)));
    await strategy.prepareChange({ ...renewed(path), before: undefined, seen, role });
    expect(master.changes).toEqual(calls);
});

test("the preview describes the effect of new secrets", () => {
    const { strategy } = setUp();
    const foretold = (path: string): string => {
        const { config, before = config } = renewed(path);
        const units = { "mesos-agent.service": { enabled: true, active: true, restartOn: [path] } };
        return strategy.previewChange({ ...config, units }, { ...before, units });
    };
    expect(foretold("/etc/mesos/agent-credential.json")).toBe(
        "restarts mesos-agent.service in place, with all of its pool at once, tasks keep running (/etc/mesos/agent-credential.json)",
    );
    expect(foretold("/etc/mesos/executor-key")).toBe(
        "drains, then restarts: running executors know only the previous key",
    );
});

test("an agent is drained, and keeps its id, before a TLS step that its executors would not survive", async () => {
    const { master, strategy } = setUp((m, polls) => {
        if (polls === 1) m.endTasks();
    });
    const { host, messages } = prepared(
        { ...agentService, tlsMode: "offered" },
        { ...agentService, tlsMode: "required" },
    );
    expect(await strategy.prepareChange(host)).toEqual([]);
    expect(master.changes).toEqual(["deactivate S0", "drain S0 30"]);
    expect(messages[0]).toBe("executors that were started before TLS was offered use plain text");
    expect(strategy.previewChange(host.config, host.before ?? host.config)).toBe(
        "drains, then restarts: executors that were started before TLS was offered use plain text",
    );
    // Executors that were started after the offer use the agent's socket: no task has to end.
    const younger = { ...host, seen: { ...host.seen, tcpExecutors: false } };
    master.changes.length = 0;
    expect(await strategy.prepareChange(younger)).toEqual([]);
    expect(master.changes).toEqual([]);
    const offered = prepared(agentService, { ...agentService, tlsMode: "offered" });
    expect(await setUp().strategy.prepareChange(offered.host)).toEqual([]);
});

test("an additive change restarts in place: nothing is drained", async () => {
    const { master, strategy } = setUp();
    const { host } = prepared(agentService, additive);
    expect(await strategy.prepareChange(host)).toEqual([]);
    expect(master.changes).toEqual([]);
});

test("an incompatible change drains the agent first and removes its id", async () => {
    const { master, strategy } = setUp((m, polls) => {
        if (polls === 2) m.endTasks();
    });
    const { host, messages } = prepared(agentService, incompatible);
    expect(await strategy.prepareChange(host)).toEqual(["/var/lib/mesos/agent/meta/slaves/latest"]);
    expect(master.changes).toEqual(["deactivate S0", "drain S0 30"]);
    expect(messages).toEqual([
        "needs a new agent id: attribute rack changes from r1 to r2",
        "drains (tasks have up to 30 s to end)",
        "drained",
    ]);
});

describe("where the site's Marathon is known", () => {
    const known = (host: PreparedHost): PreparedHost => ({
        ...host,
        config: { ...host.config, marathon: { urls: ["http://m"] } },
    });
    function begin() {
        const parts = setUp((m, polls) => {
            if (polls === 1) m.endTasks();
        });
        parts.master.agents["a2"] = createAgent("S1");
        parts.master.tasks = [running("web.instance-0f6b1c52-e285-11f1-9d1e-02420ad5000b._app.1", "marathon")];
        return parts;
    }

    test("it is not asked about an agent without any of its tasks", async () => {
        const { master, strategy } = begin();
        master.tasks = [SERVICE];
        await strategy.prepareChange(known(prepared(agentService, incompatible).host));
        expect(master.changes).toEqual(["deactivate S0", "drain S0 30"]);
    });

    test("while it does not answer, its tasks are ended only with a confirmation", async () => {
        const { master, strategy, services } = begin();
        services.moveServices = () => Promise.reject(new Error("no answer"));
        const host = known(prepared(agentService, incompatible).host);
        await expect(strategy.prepareChange(host)).rejects.toThrow(/can start elsewhere: no answer/);
        expect(master.changes).not.toContain("drain S0 30");
        giveConsents("test:unchecked:a1");
        await strategy.prepareChange(host);
        expect(master.changes).toContain("drain S0 30");
    });

    test("its tasks are started elsewhere before the drain ends them, and the agent gets no new ones", async () => {
        const { master, strategy } = begin();
        await strategy.prepareChange(known(prepared(agentService, incompatible).host));
        expect(master.changes).toEqual(["deactivate S0", "move S0 by http://m", "drain S0 30"]);
    });

    test("an interrupted run may have begun to move them", async () => {
        const { master, strategy } = begin();
        master.agents["a2"] = undefined;
        change(master, { isDeactivated: true });
        await strategy.prepareChange(known(prepared(agentService, incompatible).host));
        expect(master.changes).toEqual(["move S0 by http://m, resumed, alone", "drain S0 30"]);
    });

    test("an agent that is away has nothing to move", async () => {
        const { master, strategy } = begin();
        change(master, { isConnected: false });
        await strategy.prepareChange(known(prepared(agentService, incompatible).host));
        expect(master.changes).toEqual(["drain S0 30"]);
    });
});

test("a lost answer does not end a drain", async () => {
    const { strategy } = setUp((m, polls) => {
        m.intercept = () => (polls === 1 ? { status: 0 } : undefined);
        if (polls === 2) m.endTasks();
    });
    const { host, messages } = prepared(agentService, { ...agentService, attributes: { type: "other" } });
    await strategy.prepareChange(host);
    expect(messages.at(-1)).toBe("drained");
});

test("a host that was already changed is not drained again", async () => {
    const { master, strategy } = setUp();
    const { host } = prepared(agentService, incompatible, { drift: [], restarts: false });
    expect(await strategy.prepareChange(host)).toEqual([]);
    expect(master.changes).toEqual([]);
});

test("fails when tasks do not end, also if they cannot be listed", async () => {
    const { strategy } = setUp((m) => (m.intercept = (type) => (type === "GET_TASKS" ? { status: 500 } : undefined)));
    await expect(strategy.prepareChange(prepared(agentService, incompatible).host)).rejects.toThrow(
        "a1: drain: agent S0 still has tasks after 90 s",
    );
});

test("agents that are drained together are all deactivated first, so that no task moves from one to the next", async () => {
    const { master, strategy } = setUp();
    const names = ["a1", "a2", "a3"];
    Object.assign(master.agents, { a2: createAgent("S1"), a3: createAgent("S2") });
    const host = (name: string, drained: boolean): PreparedHost => {
        const service = { ...agentService, hostname: name };
        const { host: one } = prepared(service, drained ? { ...service, drained: true } : service);
        return { ...one, host: name };
    };
    const waves = await strategy.planWaves(names.map((name) => host(name, name !== "a2")));
    expect(waves.map((wave) => wave.length)).toEqual([1, 1, 1]);
    expect(master.changes).toEqual(["deactivate S0", "deactivate S2"]);
    master.changes.length = 0;
    change(master, { isDeactivated: false });
    await strategy.planWaves([host("a1", true)]);
    expect(master.changes).toEqual([]);
});

test("the error of a drain that does not end names the tasks and their frameworks", async () => {
    const { master, strategy } = setUp();
    master.tasks = ["a", "b", "c", "d", "e", "f"].map((id) => ({ ...running(id, "marathon"), state: "TASK_KILLING" }));
    await expect(strategy.prepareChange(prepared(agentService, incompatible).host)).rejects.toThrow(
        "a1: drain: agent S0 still has 6 tasks after 90 s: a of marathon (TASK_KILLING), b of marathon (TASK_KILLING), c of marathon (TASK_KILLING), d of marathon (TASK_KILLING), e of marathon (TASK_KILLING), and 1 more",
    );
});

test("an agent's old registration does not count after its restart", async () => {
    const { strategy } = setUp((m, polls) => {
        if (polls === 1) change(m, { isConnected: false });
        if (polls === 3) change(m, { isConnected: true, registeredAt: 2 });
    });
    const { host, messages } = prepared(agentService, additive);
    await strategy.prepareChange(host);
    await strategy.waitUntilHealthy(host);
    expect(messages).toEqual(["registered as S0"]);
});

describe("an agent that has missed pings", () => {
    /**
     * Seen on Mesos 1.11: it misses its first ping at 0 s. Back between the fifth at 60 s and its timeout at 75 s, it is given up all the
     * same, and registers again 75 s after its return.
     * @returns the seconds at which the agent counted as healthy, and from which the master kept it
     */
    async function restart(startSec: number, backSec: number) {
        const keptSec = backSec > 60 && backSec < 75 ? backSec + 75 : backSec;
        const play = (master: FakeMesos, sec: number): void => {
            const registeredAt = 1 + Number(sec >= backSec) + Number(sec >= keptSec);
            const agent = createAgent("S0", { isConnected: sec <= 0 || sec >= backSec, registeredAt });
            master.agents["a1"] = sec >= 75 && sec < keptSec ? undefined : agent;
        };
        const { master, strategy, clock } = setUp((polled, _, nowMs) => play(polled, startSec + nowMs / 1000));
        play(master, startSec);
        const { host } = prepared(agentService, additive);
        const config = { ...host.config, rollout: { ...host.config.rollout, healthTimeoutSec: 300 } };
        await strategy.prepareChange({ ...host, config });
        await strategy.waitUntilHealthy({ ...host, config });
        return { healthySec: startSec + clock.now() / 1000, keptSec };
    }

    test.each([0, 1, 30, 58, 70])(
        "is healthy only once the master keeps it, if up begins %i s after it has left",
        async (startSec) => {
            for (let backSec = startSec + 1; backSec <= 80; backSec += 3) {
                const { healthySec, keptSec } = await restart(startSec, backSec);
                expect(healthySec).toBeGreaterThanOrEqual(keptSec);
                expect(healthySec).toBeLessThan(keptSec + 17);
            }
        },
    );

    test("is not held up after a short restart", async () =>
        expect((await restart(0, 55)).healthySec).toBeLessThan(56));
});

test("fails when the agent does not come back", async () => {
    const { strategy } = setUp();
    const { host } = prepared(agentService, additive);
    await strategy.prepareChange(host);
    await expect(strategy.waitUntilHealthy(host)).rejects.toThrow(
        "a1: health: the agent did not register with the leading master within 5 s",
    );
});

test("an agent that an interrupted run left drained is reactivated", async () => {
    const { master, strategy } = setUp();
    change(master, OUT);
    const { host } = prepared(agentService, agentService, { restarts: false, drift: [] });
    await strategy.waitUntilHealthy(host);
    expect(master.changes).toEqual(["reactivate S0"]);
});

test("an agent whose drain was taken back takes tasks again when the drain has ended", async () => {
    const { master, strategy } = setUp((m, polls) => {
        if (polls === 3) m.endTasks();
    });
    change(master, { drain: "DRAINING", isDeactivated: true });
    const drained: AgentService = { ...agentService, drained: true };
    const { host, messages } = prepared(drained, agentService, { restarts: false, drift: [] });
    await strategy.waitUntilHealthy(host);
    expect(master.changes).toEqual(["reactivate S0"]);
    expect(messages).toEqual([
        "is still being drained, and takes tasks again when its present tasks have ended",
        "reactivated: takes tasks again",
        "registered as S0",
    ]);
});

test("a drain whose last task has left with its framework is repeated, so that the master ends it", async () => {
    const { master, strategy } = setUp();
    master.tasks = [];
    change(master, { drain: "DRAINING", isDeactivated: true });
    await strategy.waitUntilHealthy(prepared(agentService, agentService, { restarts: false, drift: [] }).host);
    expect(master.changes).toEqual([`drain S0 ${agentService.drainGraceSec}`, "reactivate S0"]);
});

describe("Mesos 1.8, which cannot drain agents", () => {
    const setUpOld = () => {
        const { master, strategy } = setUp();
        master.version = "1.8.1";
        return { master, strategy };
    };

    test("gets all changes that need no drain; the preview refuses the others", async () => {
        const { strategy } = setUpOld();
        const objectionsTo = async (after: AgentService) =>
            (await strategy.findObjections(hostConfig("a1", after), hostConfig("a1", agentService))).map(
                ({ message }) => message,
            );
        expect(await objectionsTo(additive)).toEqual([]);
        expect(await objectionsTo(incompatible)).toEqual([
            "the agent must be drained, because attribute rack changes from r1 to r2",
        ]);
        expect(await objectionsTo({ ...agentService, drained: true })).toEqual([
            "the agent must be drained, because it is declared as drained",
        ]);
        expect(
            await setUp().strategy.findObjections(hostConfig("a1", incompatible), hostConfig("a1", agentService)),
        ).toEqual([]);
    });

    test("ends an agent's tasks without a drain only when that is confirmed", async () => {
        const { master, strategy } = setUpOld();
        const { host, messages } = prepared(agentService, incompatible);
        await expect(strategy.prepareChange(host)).rejects.toThrow("a1: drain: Mesos 1.8.1 cannot drain agents");
        giveConsents("test:tasks:a1");
        await strategy.prepareChange(host);
        expect(messages.at(-1)).toBe("Mesos 1.8.1 cannot drain agents: the agent's tasks end when it stops");
        expect(master.changes).toEqual([]);
    });
});

describe("an agent that is declared drained", () => {
    const drained: AgentService = { ...agentService, drained: true };

    test("is drained, and stays registered", async () => {
        const { master, strategy } = setUp((m) => m.endTasks());
        const { host, messages } = prepared(agentService, drained, { restarts: false, drift: [] });
        await strategy.prepareChange(host);
        await strategy.waitUntilHealthy(host);
        expect(master.changes).toEqual(["deactivate S0", "drain S0 30"]);
        expect(messages).toEqual(["registered as S0", "drains (tasks have up to 30 s to end)", "drained"]);
    });

    test("stays drained through a restart of its service", async () => {
        const { master, strategy } = setUp((m) => change(m, { registeredAt: 2 }));
        change(master, OUT);
        const { host } = prepared(drained, drained);
        await strategy.prepareChange(host);
        await strategy.waitUntilHealthy(host);
        expect(master.changes).toEqual([]);
    });

    test.each<[string, AgentService, Partial<MesosAgent>, AgentService]>([
        ["drained by an interrupted run", agentService, OUT, drained],
        ["still draining", agentService, { ...OUT, drain: "DRAINING" }, drained],
        ["deactivated by hand", agentService, { isDeactivated: true }, drained],
        ["down, which the host reports", agentService, { isConnected: false }, agentService],
        ["as declared", agentService, {}, agentService],
        ["drained as declared", drained, OUT, drained],
        ["reactivated by hand", drained, {}, agentService],
    ])("is compared by a refresh: %s", async (_, planned, live, seen) => {
        const { master, strategy } = setUp();
        change(master, live);
        const observed = await strategy.observeService(hostConfig("a1", planned));
        expect(observed.service).toEqual(seen);
        expect(observed.drift).toHaveLength(seen === planned ? 0 : 1);
    });

    test("counts as planned while the master does not know the agent", async () => {
        const { master, strategy } = setUp();
        master.agents["a1"] = undefined;
        expect(await strategy.observeService(hostConfig("a1", drained))).toEqual({ service: drained, drift: [] });
    });

    test("one request to the master serves all hosts of a refresh", async () => {
        const { master, strategy } = setUp();
        await strategy.observeService(hostConfig("a1", agentService));
        await strategy.observeService(hostConfig("a2", agentService));
        expect(master.calls).toEqual(["GET_VERSION on m1", "GET_AGENTS on m1"]);
    });

    test("is described by the preview", () => {
        const { strategy } = setUp();
        const [active, off] = [hostConfig("a1", agentService), hostConfig("a1", drained)];
        expect(strategy.previewChange(off, active)).toBe(
            "drains: its tasks have up to 30 s to end, and no new tasks start",
        );
        const known = { ...off, marathon: { urls: ["http://m"] } };
        expect(strategy.previewChange(known, active)).toBe(
            "drains: services start elsewhere first, other tasks have up to 30 s to end, and no new tasks start",
        );
        expect(strategy.previewChange(active, off)).toBe("takes tasks again (it is currently drained)");
    });
});

test("an agent that is removed is drained first and marked gone last", async () => {
    const { master, strategy } = setUp((m) => m.endTasks());
    const { host } = prepared(agentService, agentService);
    await strategy.prepareRemoval([host]);
    await strategy.finishRemoval(host);
    expect(master.changes).toEqual(["deactivate S0", "drain S0 30", "gone S0"]);
});

test("an agent that cannot be drained is removed only if that is confirmed", async () => {
    const { strategy } = setUp();
    const { host, messages } = prepared(agentService, agentService);
    const stay = await strategy.prepareRemoval([host]);
    expect(stay.get("a1")?.message).toContain("still has 1 task");
    giveConsents("test:tasks:a1");
    expect((await strategy.prepareRemoval([host])).size).toBe(0);
    expect(messages.pop()).toMatch(/^is removed without being drained/);
});

test.each([
    [additive, "restarts thing.service in place, tasks keep running (/etc/thing.conf)"],
    [incompatible, "drains, then restarts as a new agent: attribute rack changes from r1 to r2"],
])("the preview describes the effect of a change", (after, text) => {
    const { strategy } = setUp();
    const before = hostConfig("a1", agentService);
    const config = hostConfig("a1", after, {
        files: { ...before.files, "/etc/thing.conf": { content: "new", mode: "0644", owner: "root", group: "root" } },
    });
    expect(strategy.previewChange(config, before)).toBe(text);
});

test.each([
    { deactivated: true, isUnreachable: false, drains: 1 },
    { deactivated: true, isUnreachable: true, drains: 0 },
    { deactivated: false, isUnreachable: true, drains: 0 },
])(
    "an inactive agent whose machine is replaced is drained unless it is lost: %j",
    async ({ deactivated, isUnreachable, drains }) => {
        const { master, strategy } = setUp((polled) => polled.endTasks());
        change(master, { isConnected: false, isDeactivated: deactivated });
        const { host } = prepared(agentService, agentService, { comesBack: true, isUnreachable });
        expect(await strategy.prepareRemoval([host])).toEqual(new Map());
        expect(master.changes.filter((call) => call.startsWith("drain"))).toHaveLength(drains);
    },
);

test("agents that are declared drained take turns, after all have stopped taking tasks", async () => {
    const { master, strategy } = setUp();
    const drainedOn = (name: string): PreparedHost => {
        const { host } = prepared(agentService, { ...agentService, drained: true }, { host: name, restarts: false });
        return { ...host, config: { ...host.config, rollout: { ...host.config.rollout, maxUnavailable: 2 } } };
    };
    const waves = await strategy.planWaves(["a1", "a2", "a3"].map(drainedOn));
    expect(waves.map((wave) => wave.map(({ host }) => host))).toEqual([["a1", "a2"], ["a3"]]);
    expect(master.changes).toEqual(Array(3).fill("deactivate S0"));
});

describe("running work", () => {
    const uuid = "0123abcd-0123-4567-89ab-0123456789ab";
    const services = [running(`web.instance-${uuid}._app.1`, "apps"), SERVICE];
    const jobs = [running(`nightly_20300101010000abcde.${uuid}`, "metronome"), running("small.1.a", "workqueue")];

    /** @returns the messages, and the polls before Mesos was told to kill */
    async function drain(held: MesosTask[], endsAtPoll = Infinity): Promise<[string, number]> {
        let waited = 0;
        const { master, strategy } = setUp((polled, polls) => {
            if (polls === endsAtPoll) polled.tasks = services;
            if (polled.agents["a1"]?.drain === undefined) waited = polls;
            else polled.endTasks();
        });
        master.tasks = held;
        const { host, messages } = prepared(agentService, { ...agentService, drainGraceSec: 600 });
        await strategy.drainAgent(host);
        expect(master.changes).toEqual(["deactivate S0", "drain S0 600"]);
        return [messages.join("\n"), waited];
    }

    test("does not include services", async () => expect((await drain(services))[1]).toBe(0));

    test("is named, and may finish before Mesos drains", async () => {
        const [text, polls] = await drain([...services, ...jobs], 7);
        expect(text).toMatch(/waits up to 10 min for 1 task of workqueue, job nightly\ndrained$/);
        expect(polls).toBe(7);
    });

    test("is ended after drainGraceSec, or at once with the consent that the wait names", async () => {
        const [text, polls] = await drain(jobs);
        expect([text.includes("ends unfinished work: 1 task"), polls]).toEqual([true, 200]);
        const env = jest.replaceProperty(process, "env", {
            ...process.env,
            PULUMI_MESOS_CONFIRM: /CONFIRM=(\S+)/.exec(text)?.[1],
        });
        expect((await drain(jobs).finally(() => env.restore()))[1]).toBe(0);
    });
});
