/**
 * Secrets are renewed: first the executors' key, and then all others at once, under a steady load of requests. No task restarts for those, no
 * quorum is lost, and the former secrets open nothing any more. Then a run is killed at the worst moment. The tests build on each other.
 */
import { digestId } from "../../clients/zookeeper/acl";
import { ERROR_CODE } from "../../clients/zookeeper/errors";
import type { ZooKeeperSession } from "../../clients/zookeeper/session";
import { agentIds, ask, leadingMaster, openSession, operatorAuthAt } from "../e2e/support/endpoints";
import { History } from "../e2e/support/history";
import { AGENTS, invocations, QUORUM } from "../e2e/support/hosts";
import { interruptUp } from "../e2e/support/interrupt";
import { expectRolled } from "../e2e/support/rolled";
import { allSecrets, listChangedSecrets, secretsIn } from "../e2e/support/secrets";
import { healthy } from "../e2e/support/site";
import { exportState, forgetOutputs, preview, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually, tell } from "../e2e/support/steps";
import {
    declareServices,
    MARATHON_PORT,
    marathonPassword,
    removeDefinition,
    runningTasks,
    SERVERS,
} from "../e2e/support/work";
import { balanced, balancersServe, expectWatched, underLoad, watched, writeWeb } from "../e2e/support/web";
import { testExecutorKey } from "./renewal/executorKey";

startFrom(asProgram());

const PARTS = ["/mesos", "/marathon", "/metronome"] as const;

type Secrets = Readonly<Record<string, string>>;

function declareSite(generation: number | undefined, instances = 4): void {
    writeWeb(instances);
    declareServices({}, (site) =>
        Object.assign(site, {
            ...balanced,
            ...watched,
            secrets: { generation, generations: { "executor-key": 2 } },
        }),
    );
}

/** Every node at and below a path, with whom it is open to. */
async function owners(session: ZooKeeperSession, path: string): Promise<string[]> {
    const ids = (await session.getAcl(path)).filter(({ scheme }) => scheme === "digest").map(({ id }) => id);
    const below = await Promise.all(
        (await session.getChildren(path)).map((name) => owners(session, `${path}/${name}`)),
    );
    return [...ids, ...below.flat()];
}

const digestOf = (secrets: Secrets, path: string): { user: string; password: string } =>
    path === "/mesos"
        ? { user: "mesos", password: secrets["zookeeper-digest"] ?? "" }
        : { user: path.slice(1), password: secrets[`${path.slice(1)}-zookeeper`] ?? "" };

/** That the former secrets are refused wherever they were accepted, and the present ones are not. */
async function expectRefused(former: Secrets, present: Secrets): Promise<void> {
    const status = async (host: string, port: number, path: string, user: string, secrets: Secrets, name: string) => {
        const password = secrets[name] ?? "";
        const auth = port === 5051 && user === "operator" ? operatorAuthAt(host, password) : `${user}:${password}`;
        return (await ask(host, port, path, { auth })).status;
    };
    const places = [
        ...QUORUM.map((host) => [host, 5050, "/flags", "operator", "principal-operator"] as const),
        ...AGENTS.map((host) => [host, 5051, "/flags", "operator", "principal-operator"] as const),
        ...QUORUM.map((host) => [host, 5050, "/metrics/snapshot", "monitor", "principal-monitor"] as const),
        ...AGENTS.map((host) => [host, 5051, "/metrics/snapshot", "monitor", "principal-monitor"] as const),
        ...SERVERS.map((host) => [host, MARATHON_PORT, "/v2/info", "marathon", "marathon-http"] as const),
    ];
    for (const [host, port, path, user, name] of places) {
        const both = [former, present].map((secrets) => status(host, port, path, user, secrets, name));
        expect([host, port, name, ...(await Promise.all(both))]).toEqual([host, port, name, 401, 200]);
    }
    const leader = (await leadingMaster()) ?? "";
    for (const principal of ["marathon", "tester"]) {
        const call = { type: "SUBSCRIBE", subscribe: { framework_info: { user: "root", name: "x", principal } } };
        const auth = `${principal}:${former[`principal-${principal}`] ?? ""}`;
        const answer = await ask(leader, 5050, "/api/v1/scheduler", { method: "POST", auth, body: call });
        expect([principal, answer.status]).toEqual([principal, 401]);
    }
    for (const path of PARTS) {
        const session = await openSession();
        try {
            const old = digestOf(former, path);
            await session.authenticate(old.user, old.password);
            await expect(session.createNode(`${path}/intruder`)).rejects.toMatchObject({ code: ERROR_CODE.noAuth });
            const now = digestOf(present, path);
            await session.authenticate(now.user, now.password);
            const found = new Set(await owners(session, path));
            expect([path, ...found]).toEqual([path, digestId(now)]);
        } finally {
            await session.close();
        }
    }
}

/** Running tasks, as soon as Marathon knows all of them again. */
async function expectTasks(wanted: readonly string[]): Promise<void> {
    let last: readonly string[] = [];
    await eventually(
        "Marathon knows its tasks",
        async () => {
            last = await runningTasks();
            return last.length === wanted.length ? true : undefined;
        },
        { timeoutSec: 60 },
        () => `(${last.join(", ")})`,
    );
    expect(last).toEqual(wanted);
}

/** By the leading master's word. */
async function activeAgents(secrets: Secrets): Promise<number> {
    const leader = await eventually("a master leads", leadingMaster);
    const auth = `operator:${secrets["principal-operator"] ?? ""}`;
    const { status, body } = await ask(leader, 5050, "/metrics/snapshot", { auth });
    expect(status).toBe(200);
    return (JSON.parse(body) as Record<string, number>)["master/slaves_active"] ?? NaN;
}

describe("one secret", testExecutorKey);

test("all at once, under load: no task starts again, no quorum is lost, the former secrets open nothing", async () => {
    removeDefinition("apps", "duo");
    declareSite(undefined);
    await up();
    await marathonPassword();
    await balancersServe();
    const former = await allSecrets();
    const [ids, tasks, lives] = [await agentIds(), await runningTasks(), await invocations()];
    expect(tasks).toHaveLength(4);

    declareSite(2);
    const foretold = await preview();
    expect(foretold).toContain(
        "principal-agent: regenerated; when the leading master changes, agents are refused until",
    );
    expect(foretold).toMatch(
        /restarts mesos-agent\.service in place, with all of its pool at once, tasks keep running/,
    );
    expect(foretold).toMatch(/restarts mesos-master\.service .*; turn 3 of 3, the leader/);
    expect(await invocations()).toEqual(lives);

    let told = "";
    const histories: History[] = [];
    const outcome = await underLoad(async () => {
        histories.push(await History.during(async () => (told = await up("--diff"))));
    });
    forgetOutputs();
    await marathonPassword();
    const [history] = histories as [History];

    expect(outcome.failed).toEqual({});
    expect(outcome.answers).toEqual({ here: outcome.requests });
    await expectTasks(tasks);
    await expectRolled(history, "mesos-master");
    expect(history.fewestServing("zookeeper")).toBe(QUORUM.length);
    await healthy();
    expect(await agentIds()).toEqual(ids);
    tell(`longest without a leading master: ${history.longestWithoutLeader("mesos-master")} ms`);

    const present = await allSecrets();
    expect(listChangedSecrets(former, present)).toEqual(
        Object.keys(former)
            .filter((name) => name !== "executor-key")
            .sort(),
    );
    expect(secretsIn(`${foretold}${told}`, former)).toEqual([]);
    expect(secretsIn(`${foretold}${told}`, present)).toEqual([]);
    const { text } = await exportState();
    expect([...secretsIn(text, former), ...secretsIn(text, present)]).toEqual([]);
    await expectRefused(former, present);
    await expectWatched();
    await up("--expect-no-changes");
    await up("--refresh", "--expect-no-changes");
});

test("what is new starts under the new secrets: another task of the app", async () => {
    const before = await runningTasks();
    declareSite(2, 5);
    await up();
    const now = await runningTasks();
    expect(now).toHaveLength(5);
    expect(now).toEqual(expect.arrayContaining(before));
});

test("killed when masters refuse all agents: tasks run on, and the next up goes on with the same new secrets", async () => {
    const former = await allSecrets();
    const [ids, tasks] = [await agentIds(), await runningTasks()];
    declareSite(3, 5);
    const outcome = await underLoad(async () => {
        await interruptUp(/turn 3 of 3, the leader/, /registry recovered[^\n]*, 0 agents active/);
        const half = await allSecrets();
        expect(listChangedSecrets(former, half)).toContain("principal-agent");
        // It was really in the middle: the masters refuse agents.
        expect(await activeAgents(half)).toBeLessThan(AGENTS.length);
        await up();
        expect(listChangedSecrets(half, await allSecrets())).toEqual([]);
    });
    forgetOutputs();
    await marathonPassword();
    expect(outcome.failed).toEqual({});
    await healthy();
    await expectTasks(tasks);
    expect(await agentIds()).toEqual(ids);
    await expectRefused(former, await allSecrets());
    await up("--refresh", "--expect-no-changes");
});
