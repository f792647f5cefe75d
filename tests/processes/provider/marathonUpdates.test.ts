/**
 * Updates of apps that never become healthy: what replaces them, and what serves meanwhile. The stand-in follows TaskReplaceActor of
 * Marathon 1.11, which ends the excess of instances at once, the healthy ones first if Marathon itself runs their checks.
 */
import { MarathonClient } from "../../../clients/marathon/client";
import { UpdateGate } from "../../../provider/gate/unfinishedUpdates";
import type { HostConfigInputs } from "../../../provider/host/config";
import { Connections } from "../../../provider/resources/connections";
import { marathonDefinitionType } from "../../../provider/resources/marathonDefinition";
import { type CheckResult, type Context, InitError, type State } from "../../../provider/resources/resource";
import type { Properties } from "../../../provider/wire";
import { FakeMarathon } from "../../fakes/marathon";

const ID = "/shop/web";
const good = { id: ID, cmd: "serve", healthChecks: [{ protocol: "HTTP", path: "/" }] };
const bad = { ...good, cmd: "serve --broken", labels: { TEST_NEVER_HEALTHY: "1" } };

let fake: FakeMarathon;
let messages: string[];
/** The number of healthy instances after each one that Marathon has ended. */
let serving: number[];
let url: string;

const app = marathonDefinitionType(
    "app",
    new Connections({
        http: { answerMs: 30_000, failoverMs: 1500, retryMs: 20 },
        locks: { lockMs: 300, retryMs: 20 },
        pollMs: 40,
        restMs: 5,
    }),
);

const contextOf = (outputs?: Properties): Context => ({
    urn: "urn:pulumi:test::test::mesos:index:MarathonApp::web",
    name: "web",
    outputs,
    log: (severity, message) => messages.push(`${severity} ${message}`),
});

beforeEach(async () => {
    fake = new FakeMarathon();
    url = await fake.start();
    messages = [];
    serving = [];
    const { marathon } = fake;
    const stopInstance = marathon.stopInstance.bind(marathon);
    marathon.stopInstance = (instance) => {
        stopInstance(instance);
        const alive = marathon
            .instancesOf(ID)
            .filter(({ goal, state }) => goal === "Running" && state === "TASK_RUNNING");
        serving.push(alive.filter(({ health }) => health.every((check) => check?.alive === true)).length);
    };
});
afterEach(() => fake.stop());

async function check(definition: object, more: object = {}): Promise<Properties> {
    const inputs = { server: { urls: [url] }, definition, timeoutSec: 0.3, ...more } as unknown as Properties;
    const { failures, inputs: checked } = (await app.check(inputs, undefined, contextOf())) as CheckResult;
    expect(failures).toEqual([]);
    return checked ?? inputs;
}

/** @returns the state after a failed update, as the engine records it */
async function updateInVain(before: Properties, after: Properties, outputs: Properties): Promise<[string, State]> {
    const failure: unknown = await app
        .update(ID, before, after, false, contextOf(outputs))
        .catch((error: unknown) => error);
    if (!(failure instanceof InitError)) throw failure;
    return [failure.message, failure.state];
}

const deployed = (): unknown => fake.marathon.specs.get(ID)?.definition;

describe.each([1, 3])("an update of %i instances that never become healthy", (instances) => {
    let before: Properties;
    let created: State;
    beforeEach(async () => {
        before = await check({ ...good, instances });
        created = await app.create(before, false, contextOf());
    });

    test("is replaced by a corrected definition, and enough instances serve all the time", async () => {
        const stuck = await check({ ...bad, instances });
        const [message, state] = await updateInVain(before, stuck, created.outputs);
        expect(message).toContain("the next up waits for it, or replaces it if the definition has changed");
        const corrected = await check({ ...good, cmd: "serve --v2", instances });
        const updated = await app.update(ID, stuck, corrected, false, contextOf(state.outputs));
        expect(deployed()).toMatchObject({ cmd: "serve --v2", instances });
        expect(fake.readyInstances(ID)).toHaveLength(instances);
        expect(Math.min(...serving)).toBeGreaterThanOrEqual(instances);
        expect(messages.join("\n")).toMatch(/replaces the unfinished deployment .* of an earlier change/);
        expect(updated.outputs).toEqual({ appId: ID, version: expect.any(String) as string });
    });

    test("is rolled back without a gap", async () => {
        const stuck = await check({ ...bad, instances }, { onFailure: "rollBack" });
        await expect(app.update(ID, before, stuck, false, contextOf(created.outputs))).rejects.toThrow(
            `rolled back to the previous version: ${instances} of ${instances} instances are healthy`,
        );
        expect(deployed()).toMatchObject({ cmd: "serve", instances });
        expect(fake.readyInstances(ID)).toHaveLength(instances);
        expect(Math.min(...serving)).toBeGreaterThanOrEqual(instances);
        expect(fake.marathon.deployments.size).toBe(0);
    });
});

test("an app with GROUP_BY grows by updates, as its preview says, and keeps serving", async () => {
    fake.cluster.agents = ["w1", "w2"];
    const spread = { ...good, constraints: [["hostname", "GROUP_BY", "2"]] };
    const [before, after] = [await check({ ...spread, instances: 2 }), await check({ ...spread, instances: 3 })];
    await app.create(before, false, contextOf());
    await app.update(ID, before, after, true, contextOf());
    expect(messages.at(-1)).toContain("scales 2 → 3 by two updates");
    await app.update(ID, before, after, false, contextOf());
    expect(fake.readyInstances(ID)).toHaveLength(3);
    expect(Math.min(...serving)).toBeGreaterThanOrEqual(2);
});

test.each([1, 0.34])(
    "an update with maximumOverCapacity %d survives the loss of a new instance",
    async (maximumOverCapacity) => {
        const three = { ...good, instances: 3, upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity } };
        const before = await check(three);
        await app.create(before, false, contextOf());
        const { agents } = fake.cluster;
        fake.cluster.agents = [];
        fake.onRest = () => {
            const [lost] = fake.marathon.listWaiting();
            if (lost === undefined || fake.cluster.agents === agents) return;
            fake.marathon.loseInstance(lost);
            fake.cluster.agents = agents;
        };
        await app.update(
            ID,
            before,
            await check({ ...three, cmd: "serve --v2" }, { timeoutSec: 60 }),
            false,
            contextOf(),
        );
        expect(messages.filter((message) => message.includes("starts the update again"))).toHaveLength(1);
        expect(fake.readyInstances(ID)).toHaveLength(3);
        expect(Math.min(...serving)).toBeGreaterThanOrEqual(3);
    },
    90_000,
);

test("the rollback of instances that are healthy but never ready keeps those that serve", async () => {
    const checked = { ...good, instances: 3, readinessChecks: [{ portName: "default" }] };
    const before = await check(checked);
    const { outputs } = await app.create(before, false, contextOf());
    const ready: number[] = [];
    const stopInstance = fake.marathon.stopInstance.bind(fake.marathon);
    fake.marathon.stopInstance = (instance) => {
        stopInstance(instance);
        ready.push(fake.readyInstances(ID).filter(({ goal }) => goal === "Running").length);
    };
    const stuck = await check({ ...checked, labels: { TEST_NEVER_READY: "1" } }, { onFailure: "rollBack" });
    expect((await updateInVain(before, stuck, outputs))[0]).toMatch(
        /3 have not passed the readiness check[^]*rolled back/,
    );
    expect(Math.min(...ready)).toBeGreaterThanOrEqual(3);
});

test("a rollback that is stuck itself is replaced by the next run", async () => {
    const before = await check(good);
    const created = await app.create(before, false, contextOf());
    const stuck = await check(bad, { onFailure: "rollBack" });
    const { agents } = fake.cluster;
    // No agent takes tasks any more when the rollback starts.
    fake.onRest = () => {
        if (fake.changes.length === 2) fake.cluster.agents = [];
    };
    const [message, state] = await updateInVain(before, stuck, created.outputs);
    expect(message).toMatch(/the rollback to the previous version has not finished either: .* wait for an agent/);
    expect(message).toContain("the next up replaces its deployment");
    fake.cluster.agents = agents;
    fake.onRest = () => undefined;
    await app.update(ID, stuck, await check({ ...good, cmd: "serve --v2" }), false, contextOf(state.outputs));
    expect(fake.readyInstances(ID)).toHaveLength(1);
    expect(Math.min(...serving)).toBeGreaterThanOrEqual(1);
});

test("after two failed updates, a rollback returns to the definition that serves", async () => {
    const before = await check(good);
    const created = await app.create(before, false, contextOf());
    const first = await check(bad);
    const [, state] = await updateInVain(before, first, created.outputs);
    const second = await check({ ...bad, cmd: "serve --worse" }, { onFailure: "rollBack" });
    await expect(app.update(ID, first, second, false, contextOf(state.outputs))).rejects.toThrow("rolled back");
    expect(deployed()).toMatchObject({ cmd: "serve", instances: 1 });
});

describe("an app with an unfinished deployment", () => {
    let stuck: Properties;
    let state: State;
    beforeEach(async () => {
        const before = await check(good);
        const created = await app.create(before, false, contextOf());
        stuck = await check(bad);
        [, state] = await updateInVain(before, stuck, created.outputs);
    });

    test("holds up the servers that Marathon needs, until it is corrected", async () => {
        let now = 0;
        const clock = { now: () => now, sleep: () => Promise.resolve(void (now += 60_000)) };
        const gate = new UpdateGate((endpoint) => new MarathonClient(endpoint), clock);
        const admit = (kind: string) =>
            gate.admit({
                config: { host: "m1", service: { kind }, marathon: { urls: [url] } } as unknown as HostConfigInputs,
                warn: () => undefined,
            });
        for (const kind of ["zookeeper", "mesosMaster", "marathon"])
            await expect(admit(kind)).rejects.toThrow(/updates are unfinished:\s+\/shop\/web: 0 of 1 new/);
        await admit("metronome");
        fake.leaderless = true;
        await admit("marathon");
        fake.leaderless = false;
        await app.update(ID, stuck, await check(good), false, contextOf(state.outputs));
        await admit("marathon");
    });

    test("is deleted", async () => {
        await app.delete(ID, stuck, state.outputs, contextOf());
        expect(fake.marathon.specs.size).toBe(0);
    });

    test("keeps the deployment in the state during a refresh, until it ends", async () => {
        const read = await app.read(ID, stuck, state.outputs, contextOf());
        expect(read?.outputs).toEqual({ ...state.outputs, version: expect.any(String) as string });
        const [deployment = ""] = fake.marathon.deployments.keys();
        fake.marathon.cancelDeployment(deployment);
        const later = await app.read(ID, stuck, state.outputs, contextOf());
        expect(later?.outputs).toEqual({ appId: ID, version: expect.any(String) as string });
    });

    test("of somebody else is waited for, and never ended", async () => {
        const corrected = await check(good);
        await expect(app.update(ID, stuck, corrected, false, contextOf())).rejects.toThrow(
            /locked by deployment \S+; nothing was changed\n.*\n +curl --noproxy '\*' -X DELETE 'http:\S+\?force=true'$/,
        );
        expect(fake.changes.join()).not.toContain("force=true");
    });
});
