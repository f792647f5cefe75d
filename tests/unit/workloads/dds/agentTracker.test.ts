/** Which agents are started and killed. */
import type { Offer, TaskState } from "../../../../clients/scheduler";
import { AgentTracker } from "../../../../workloads/dds/program/agentTracker";
import { createAgentId, parseAgentId } from "../../../../workloads/dds/program/sessions";
import { specOf } from "../../../../workloads/dds/program/settings";

const T = 1_000_000;
const AVOID = { failures: 3, earlySec: 60, avoidSec: 600, maxAvoidSec: 3600 };
let tracker: AgentTracker;
let now: number;
let startedCount: number;

const createTracker = (): AgentTracker => new AgentTracker({ role: "dds", avoid: AVOID, startSec: 300, goneSec: 60 });
const createSpec = (settings: object = {}) => specOf({ agents: 2, cpus: 1, memMiB: 100, diskMiB: 500, ...settings });
const setSession = (settings: object = {}, generation = "a1"): void =>
    tracker.setSession("s", createSpec(settings), generation, JSON.stringify([settings, generation]));
const commanderAnswers = (): void => tracker.updateCommander("s", { kind: "answers" }, now);
const commanderEnds = (): void => tracker.updateCommander("s", { kind: "closed", message: "refused" }, now);
const offer = (host: string, attributes: Offer["attributes"] = []): Offer => ({
    id: { value: `o-${host}-${now}` },
    framework_id: { value: "f" },
    agent_id: { value: `a-${host}` },
    hostname: host,
    attributes,
    resources: [
        ["cpus", 4],
        ["mem", 1000],
        ["disk", 5000],
    ].map(([name, value]) => ({ name: String(name), type: "SCALAR", scalar: { value: Number(value) } })),
});
const updateTask = (id: string, state: TaskState, message = ""): boolean =>
    tracker.updateTask(
        { task_id: { value: id }, state, agent_id: { value: tracker.tasks.get(id)?.agentId ?? "a" }, message },
        now,
    );
/** Starts missing agents on these hosts. @returns their ids */
function startAgents(...hosts: string[]): string[] {
    const { launches } = tracker.answerOffers(
        hosts.map((host) => offer(host)),
        now,
    );
    const ids = launches.flatMap((placed) =>
        placed.tasks.map((task) => {
            const id = createAgentId("s", task.kind.generation, String(startedCount++).padStart(4, "0"));
            tracker.addLaunching(id, placed.offer, now);
            updateTask(id, "TASK_RUNNING");
            return id;
        }),
    );
    tracker.finishLaunch(now);
    return ids;
}
const listAgents = (...ids: string[]): void =>
    tracker.updateJoined(
        "s",
        ids.map((id) => ({ slots: 2, idle: 2, workDir: `/sandbox/dds/${id}/` })),
        now,
    );
const countMissing = (): number => tracker.missingTasks(now).reduce((sum, { count }) => sum + count, 0);
const nextKills = (): string[] => tracker.nextKills(now).map(({ agent, reason }) => `${agent.id} ${reason}`);
const session = () => tracker.sessions.get("s");
const wait = (sec: number): void => void (now += sec * 1000);

beforeEach(() => {
    tracker = createTracker();
    now = T;
    startedCount = 0;
    setSession();
});

test("agents start when the commander answers, one on each host", () => {
    expect(countMissing()).toBe(0);
    commanderAnswers();
    expect(countMissing()).toBe(2);
    expect(startAgents("h1")).toHaveLength(1);
    expect(startAgents("h1")).toHaveLength(0);
    expect(startAgents("h2")).toHaveLength(1);
    expect(countMissing()).toBe(0);
});

test("agents start only on hosts with the required attributes", () => {
    setSession({ attributes: { rack: "r1" } });
    commanderAnswers();
    expect(startAgents("h1")).toEqual([]);
    const suitable = offer("h2", [{ name: "rack", type: "TEXT", text: { value: "r1" } }]);
    expect(tracker.answerOffers([suitable], now).launches).toHaveLength(1);
});

test("agents have joined if the commander lists their directory", () => {
    commanderAnswers();
    const [first = "", second = ""] = startAgents("h1", "h2");
    listAgents(first);
    const joined = [first, second].map((id) => tracker.hasJoined(tracker.tasks.get(id) ?? (undefined as never)));
    expect(joined).toEqual([true, false]);
});

test("an agent that finishes is a loss, and is replaced when the commander has answered again", () => {
    commanderAnswers();
    const [first = "", second = ""] = startAgents("h1", "h2");
    listAgents(first, second);
    updateTask(first, "TASK_FINISHED");
    expect(countMissing()).toBe(0);
    wait(1);
    commanderAnswers();
    expect(countMissing()).toBe(0);
    wait(3);
    expect(countMissing()).toBe(0);
    commanderAnswers();
    expect(countMissing()).toBe(1);
    expect(session()?.record.losses).toHaveLength(1);
    expect(tracker.unsavedSessions.has("s")).toBe(true);
});

test("agents that end with their session are not losses, and are not replaced", () => {
    commanderAnswers();
    const [first = "", second = ""] = startAgents("h1", "h2");
    updateTask(first, "TASK_FINISHED");
    updateTask(second, "TASK_FINISHED");
    wait(4);
    commanderEnds();
    expect([countMissing(), session()?.record.losses]).toEqual([0, []]);
    wait(61);
    commanderEnds();
    expect(tracker.isOver(session() ?? (undefined as never), now)).toBe(true);
    wait(10_000);
    expect(countMissing()).toBe(0);
});

test("agents are killed if their session is over, but not if its commander is unreachable", () => {
    commanderAnswers();
    const ids = startAgents("h1", "h2");
    tracker.updateCommander("s", { kind: "unreachable", message: "no answer" }, now);
    wait(1000);
    tracker.updateCommander("s", { kind: "unreachable", message: "no answer" }, now);
    expect([nextKills(), countMissing()]).toEqual([[], 0]);
    commanderEnds();
    wait(61);
    commanderEnds();
    expect(nextKills()).toEqual(ids.map((id) => `${id} session over`));
    expect(nextKills()).toEqual([]);
    wait(21);
    expect(nextKills()).toHaveLength(2);
});

test("a session is over at once if another one answers at its address", () => {
    commanderAnswers();
    const ids = startAgents("h1", "h2");
    tracker.updateCommander("s", { kind: "other session", message: "Incompatible Session ID" }, now);
    expect(nextKills()).toEqual(ids.map((id) => `${id} session over`));
});

test("a session is given up after too many losses, until its settings change", () => {
    setSession({ replacements: 2 });
    commanderAnswers();
    for (let round = 0; round < 3; round += 1) {
        wait(120);
        commanderAnswers();
        const [first = ""] = startAgents(`h${round}`, "x");
        wait(120);
        listAgents(first);
        updateTask(first, "TASK_FINISHED");
        wait(10);
        commanderAnswers();
    }
    expect(session()?.record).toMatchObject({ givenUp: true });
    wait(100_000);
    commanderAnswers();
    expect(countMissing()).toBe(0);
    const { record } = session() ?? {};
    // Also after a restart of the framework.
    const restarted = createTracker();
    restarted.setSession("s", createSpec({ replacements: 2 }), "a1", record?.of ?? "", record);
    restarted.updateCommander("s", { kind: "answers" }, now);
    expect(restarted.missingTasks(now)).toEqual([]);
    expect(restarted.sessions.get("s")?.lastEnd).toMatch(/^s\.a1\.\d+ on h\d: TASK_FINISHED$/);
    setSession({ replacements: 3 });
    commanderAnswers();
    expect(countMissing()).toBeGreaterThan(0);
});

test("old losses do not count", () => {
    setSession({ replacements: 1, withinSec: 100 });
    commanderAnswers();
    const ids = startAgents("h1", "h2");
    for (const id of ids) {
        updateTask(id, "TASK_FINISHED");
        wait(200);
        commanderAnswers();
    }
    expect(session()?.record).toMatchObject({ givenUp: false, losses: [] });
});

test("an agent on a lost host is replaced, and is not a loss", () => {
    commanderAnswers();
    const [first = ""] = startAgents("h1", "h2");
    updateTask(first, "TASK_UNREACHABLE");
    expect(countMissing()).toBe(1);
    updateTask(first, "TASK_GONE");
    wait(5);
    commanderAnswers();
    expect([countMissing(), session()?.record.losses]).toEqual([1, []]);
});

test("after early failures the delay grows, and the host is avoided", () => {
    setSession({ agents: 1, replacements: 100 });
    commanderAnswers();
    const waits: number[] = [];
    for (let round = 0; round < 3; round += 1) {
        const [first = ""] = startAgents("h1");
        wait(1);
        updateTask(first, "TASK_FAILED", "exited with status 73");
        const began = now;
        do {
            wait(1);
            commanderAnswers();
        } while (countMissing() === 0);
        waits.push((now - began) / 1000);
    }
    expect(waits).toEqual([6, 12, 24]);
    expect(tracker.avoidedHosts(now)).toMatchObject([{ host: "h1", reason: "exited with status 73" }]);
    expect(startAgents("h1")).toEqual([]);
});

test("an agent is killed when the commander has not listed it for joinSec", () => {
    commanderAnswers();
    const [first = "", second = ""] = startAgents("h1", "h2");
    listAgents(first, second);
    wait(89);
    listAgents(first);
    expect(nextKills()).toEqual([]);
    wait(2);
    listAgents(first);
    expect(nextKills()).toEqual([`${second} not joined`]);
    updateTask(second, "TASK_KILLED");
    wait(4);
    commanderAnswers();
    expect([countMissing(), session()?.record.losses.length]).toEqual([1, 1]);
});

test("no agent is killed while agents cannot be listed", () => {
    commanderAnswers();
    startAgents("h1", "h2");
    wait(1000);
    tracker.updateJoined("s", new Error("dds-info is not installed"), now);
    expect(nextKills()).toEqual([]);
});

test("surplus agents are killed, first those that have not joined", () => {
    setSession({ agents: 3 });
    commanderAnswers();
    const [first = "", second = "", third = ""] = startAgents("h1", "h2", "h3");
    listAgents(first, third);
    setSession({ agents: 2 });
    expect(nextKills()).toEqual([`${second} not needed`]);
    updateTask(second, "TASK_KILLED");
    wait(5);
    commanderAnswers();
    expect([countMissing(), session()?.record.losses]).toEqual([0, []]);
});

test("a new package replaces all agents", () => {
    commanderAnswers();
    const ids = startAgents("h1", "h2");
    setSession({}, "b2");
    expect(nextKills()).toEqual(ids.map((id) => `${id} package replaced`));
    commanderAnswers();
    expect(countMissing()).toBe(2);
});

test("a restarted framework recognizes agents by their ids, and kills none while Mesos may still report more", () => {
    const restarted = createTracker();
    restarted.setSession("s", createSpec(), "a1", "x");
    restarted.recoverUntil(now + 2000);
    restarted.updateCommander("s", { kind: "answers" }, now);
    const status = (id: string) => ({
        task_id: { value: id },
        state: "TASK_RUNNING" as const,
        agent_id: { value: "a" },
    });
    expect(restarted.updateTask(status("s.a1.0001"), now)).toBe(false);
    expect(restarted.updateTask(status("gone.a1.0001"), now)).toBe(false);
    expect(restarted.updateTask(status("foreign"), now)).toBe(true);
    expect([restarted.nextKills(now), restarted.missingTasks(now)]).toEqual([[], []]);
    expect(restarted.missingTasks(now + 2001)).toMatchObject([{ count: 1 }]);
    expect(restarted.nextKills(now + 2001).map(({ agent, reason }) => `${agent.id} ${reason}`)).toEqual([
        "gone.a1.0001 unknown session",
    ]);
    expect(parseAgentId("x")).toBeUndefined();
});

test("a refused launch is repeated later", () => {
    commanderAnswers();
    tracker.addLaunching("s.a1.00ff", offer("h1"), now);
    tracker.refuseLaunch(["s.a1.00ff"], "bad task", now);
    expect([tracker.tasks.size, countMissing(), tracker.lastError]).toEqual([0, 0, "bad task"]);
    wait(7);
    commanderAnswers();
    expect(countMissing()).toBe(2);
});
