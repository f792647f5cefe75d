/** An update whose old instance was lost together with the leading master. */
import type { MarathonClient } from "../../../../clients/marathon/client";
import { DeploymentWatch } from "../../../../clients/marathon/deploymentWatch";

const TIMEOUT_SEC = 600;
/** From the master's giving the agent up to the end of the deployment. */
const MARATHON_SEC = 50;

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

async function deploy(site: { givenUpSec?: number; endsSec?: number; healthy?: number; hasMasters?: boolean }) {
    const { givenUpSec = Infinity, endsSec = givenUpSec + MARATHON_SEC, healthy = 2, hasMasters = true } = site;
    const start = Date.now();
    const readSec = () => (Date.now() - start) / 1000;
    const listDeployments = () => (readSec() < endsSec ? ["d"] : []);
    const getStatus = () => {
        const old = listDeployments().length;
        return Promise.resolve({
            ...{ instances: 2, running: 2 + old, healthy: healthy + old, unhealthy: 0, staged: 0 },
            newest: { running: 2, healthy },
            deployments: listDeployments(),
            definition: {},
            app: { healthChecks: [{ protocol: "HTTP" }] },
        });
    };
    const client = {
        events: { addListener: () => () => undefined },
        listDeployments: () => Promise.resolve(listDeployments().map((id) => ({ id }))),
        getQueueStatus: () => Promise.resolve({ waiting: 0 }),
        getStatus,
        getDetailedStatus: getStatus,
    } as unknown as MarathonClient;
    const [log, looks]: [string[], number[]] = [[], []];
    const ended = new DeploymentWatch(client)
        .waitForOutcome({
            ...{ kind: "app", id: "/web", accepted: { deploymentId: "d" }, timeoutSec: TIMEOUT_SEC },
            log: (line) => log.push(line),
            findDifferences: () => [],
            listAwaitedAgents() {
                looks.push(readSec());
                if (!hasMasters) return Promise.reject(new Error("no master leads"));
                return Promise.resolve(readSec() < givenUpSec ? ["w3"] : []);
            },
        })
        .then((outcome) => ({ outcome, sec: readSec(), log, looks }));
    await jest.advanceTimersByTimeAsync(3 * TIMEOUT_SEC * 1000);
    return ended;
}

test.each([500, 560, 590, 610, 650, 1100])("succeeds if Mesos gives the agent up after %d s", async (givenUpSec) => {
    const { outcome, sec, log } = await deploy({ givenUpSec });
    expect(outcome.kind).toBe("done");
    expect(sec).toBeLessThan(givenUpSec + MARATHON_SEC + 5);
    expect(log.filter((line) => line.includes("until Mesos gives up on w3"))).toHaveLength(1);
});

test("fails after twice its time limit if Mesos never does, names the agent, and is not to be rolled back", async () => {
    const { outcome, sec } = await deploy({});
    expect(outcome).toMatchObject({ kind: "late", isServing: true });
    expect(outcome).toHaveProperty("reason", expect.stringContaining("waits for w3"));
    expect(sec).toBeCloseTo(2 * TIMEOUT_SEC, -1);
});

test.each([
    ["no agent is missing", { givenUpSec: 0, endsSec: Infinity }],
    ["a new instance is not healthy", { healthy: 1 }],
    ["the masters do not answer", { hasMasters: false }],
])("keeps its time limit if %s", async (_, site) => {
    const { outcome, sec } = await deploy(site);
    expect(outcome.kind).toBe("late");
    expect(sec).toBeCloseTo(TIMEOUT_SEC, -1);
});

test("does not ask the masters while it has plenty of time", async () => {
    expect((await deploy({ givenUpSec: 400 })).looks).toEqual([]);
});
