/** How a restore gives Marathon an instance with volumes, without costing it another one. */
import { factsFromFlags, normalizeApp } from "../../../../definitions/marathon";
import { definitionPath, frameworkIdPath, readInstances } from "../../../../clients/marathon/storage/layout";
import { encodeMessage } from "../../../../clients/marathon/storage/messages";
import type { HttpMesosClient } from "../../../../clients/mesos/client";
import { readTree } from "../../../../clients/zookeeper/tree";
import { changeNodes, inSession } from "../../../../operations/restore/catchUp/nodes";
import { findRoom } from "../../../../operations/restore/data/placeInstance";
import { VolumeKeeper } from "../../../../operations/restore/data/volumeKeeper";
import { connectToMasters } from "../../../../operations/restore/masters";
import type { RescueContext } from "../../../../operations/rescue/site";
import { planSite } from "../../../../site";
import { createAgent, FakeMesos } from "../../../fakes/mesos/mesos";
import { scalar } from "../../../fakes/mesos/resources";
import { putNode, ROOT } from "../../../fakes/restore/site";
import { Steps } from "../../../support/steps";
import { changed } from "../../site/sites";

jest.mock("../../../../clients/zookeeper/tree", () => ({
    ...jest.requireActual<object>("../../../../clients/zookeeper/tree"),
    readTree: jest.fn(),
}));
jest.mock("../../../../operations/restore/catchUp/nodes", () => ({ changeNodes: jest.fn(), inSession: jest.fn() }));
jest.mock("../../../../operations/restore/masters", () => ({ connectToMasters: jest.fn() }));
jest.mock("../../../../common/poll", () => ({ pollUntil: (_: number, read: () => unknown) => read() }));

const site = planSite(
    changed({ frameworks: { marathon: { roles: ["services"], users: ["nobody"] } }, marathon: { members: ["bm1"] } }),
);
const hostnames =
    "plan" in site
        ? site.plan.pools.flatMap(({ agents }) =>
              agents.map(({ service }) => ("hostname" in service ? service.hostname : "")),
          )
        : [];
const container = { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }] };
const appOf = (id: string) =>
    normalizeApp({ id, cmd: "serve", role: "services", portDefinitions: [], container }, factsFromFlags());

let mesos: FakeMesos;
let nodes: Map<string, Buffer>;
let steps: Steps;
let keeper: VolumeKeeper;

beforeEach(async () => {
    const resources = ["cpus", "mem", "disk"].map((name) => scalar(name, 1024));
    mesos = new FakeMesos(Object.fromEntries(hostnames.map((name) => [name, createAgent(name, { resources })])));
    [nodes, steps] = [new Map<string, Buffer>(), new Steps()];
    putNode(nodes, frameworkIdPath(ROOT), encodeMessage("Text", { value: "F1" }));
    for (const id of ["/db", "/other"]) putNode(nodes, definitionPath(ROOT, "app", id), Buffer.from("{}"));
    jest.mocked(inSession).mockImplementation((_site, _login, work) => work({} as never));
    jest.mocked(readTree).mockImplementation(() => Promise.resolve(new Map(nodes)));
    jest.mocked(changeNodes).mockImplementation(async (_, changes) => {
        await steps.take("record");
        for (const [path, data] of changes)
            if (data === undefined) nodes.delete(path);
            else putNode(nodes, path, data);
    });
    jest.mocked(connectToMasters).mockResolvedValue({
        readPath: () => Promise.resolve(mesos.describeState()),
        callOperatorApi: (type: string, body: object) =>
            steps.take(type).then(() => mesos.connect().callOperatorApi(type, body)),
    } as unknown as HttpMesosClient);
    const stack = { readSecrets: () => Promise.resolve(new Map()) };
    keeper = await VolumeKeeper.open({ site, stack } as unknown as RescueContext);
});

const findRoomOn = async (host: string, app: string) =>
    findRoom(
        appOf(app),
        (await keeper.survey(app)).agents.filter((agent) => agent.host === host),
        [],
    );

async function create(host: string, volume: string, app = "/db", kept: string[] = []): Promise<void> {
    await keeper.create(appOf(app), await findRoomOn(host, app), [volume], kept);
}

const changeAgent = (index: number, fields: object) =>
    Object.assign(mesos.agents[hostnames[index] ?? ""] ?? {}, fields);
const listRecorded = (): string[] =>
    readInstances(nodes, ROOT)
        .flatMap(({ reservation }) => reservation?.volumeIds ?? [])
        .sort();

test("Marathon's record comes first, because it destroys a volume that it does not know", async () => {
    await create("bm4", "v1");
    expect(steps.lines).toEqual(["record", "RESERVE_RESOURCES", "CREATE_VOLUMES"]);
    expect(await keeper.survey("/db")).toMatchObject({
        found: [{ volumes: [{ id: "v1" }] }],
        absent: [],
        forgottenIds: [],
    });
    expect([keeper.listUsedVolumes(nodes, "/db"), keeper.listUsedVolumes(nodes, "/other")]).toEqual([[["v1"]], []]);
});

test("only the app's own lost instances are forgotten, and none that waits for its agent", async () => {
    await create("bm4", "intact");
    await create("bm5", "lost");
    await create("bm5", "waiting");
    await create("bm5", "of another app", "/other");
    changeAgent(1, { isConnected: false });
    const { absent } = await keeper.survey("/db");
    const kept = absent.filter(({ reservation }) => reservation?.volumeIds.includes("waiting")).map(({ id }) => id);
    await create("bm6", "new", "/db", kept);
    expect(listRecorded()).toEqual(["intact", "new", "of another app", "waiting"]);
    changeAgent(1, { isConnected: true });
    const { found, forgottenIds } = await keeper.survey("/db");
    expect(found.filter(({ id }) => forgottenIds.includes(id))).toMatchObject([{ volumes: [{ id: "lost" }] }]);
});

test("the reservation of an interrupted run is released, but none with a volume or of another app", async () => {
    await create("bm4", "intact");
    await create("bm4", "of another app", "/other");
    steps.fail("CREATE_VOLUMES", new Error("no leader"));
    await expect(create("bm4", "new")).rejects.toThrow("no leader");
    steps = new Steps();
    await create("bm4", "new");
    expect(steps.lines).toEqual(["record", "UNRESERVE_RESOURCES", "RESERVE_RESOURCES", "CREATE_VOLUMES"]);
    expect(
        mesos.agents[hostnames[0] ?? ""]?.resources.filter(({ name, reservations }) => name === "cpus" && reservations),
    ).toHaveLength(3);
});

test("nothing is recorded for an agent that is being drained by now, or for an app that Marathon lacks", async () => {
    const room = await findRoomOn("bm4", "/db");
    changeAgent(0, { isDeactivated: true });
    await expect(keeper.create(appOf("/db"), room, ["v1"], [])).rejects.toThrow("bm4 no longer has room");
    await expect(create("bm5", "v1", "/new")).rejects.toThrow("Marathon does not have /new");
    expect(steps.lines).toEqual([]);
});

test("a volume that the masters accept, but never report, is an error", async () => {
    mesos.intercept = (type) => (type === "CREATE_VOLUMES" ? { status: 202 } : undefined);
    await expect(create("bm4", "v1")).rejects.toThrow("do not report the new volumes");
});
