/** What a leader of the lab's Marathon finds of the one before. */
import type { ZooKeeperSession } from "../../../clients/zookeeper/session";
import { queueBody } from "../../../lab/marathon/bodies";
import { Events } from "../../../lab/marathon/events";
import { marathonLayout } from "../../../lab/marathon/layout";
import { Marathon } from "../../../lab/marathon/marathon";
import type { Instance, Spec } from "../../../lab/marathon/model";
import { ZooKeeperStore } from "../../../lab/marathon/store";
import { MemorySession } from "../../fakes/zooKeeperSession";
import { MemoryStore } from "../../fakes/memoryStore";

// Its clocks are not looked at here.
jest.useFakeTimers();

const spec: Spec = {
    kind: "app",
    id: "/a",
    definition: { id: "/a", instances: 2, cmd: "sleep 1" },
    version: "2",
    lastScalingAt: "2",
    lastConfigChangeAt: "2",
};
const instance = (id: string, state: string): Instance => ({
    id,
    spec: "/a",
    kind: "app",
    config: "2",
    version: "2",
    attempt: 1,
    goal: "Running",
    state,
    tasks: [],
    states: {},
    ports: [],
    health: [],
});
const facts = { role: "*", features: [], hasPrincipal: true };

test("an instance that waited for an offer when the one before ended waits on", async () => {
    const store = new MemoryStore();
    store.putDocument("spec:/a", { current: spec, versions: [spec] });
    store.putDocument("instance:one", instance("one", "TASK_RUNNING"));
    store.putDocument("instance:two", instance("two", "Scheduled"));
    const marathon = new Marathon(facts, store, new Events());
    await marathon.loadState();
    expect(queueBody(marathon)).toMatchObject([{ count: 1 }]);
});

async function lead(session: MemorySession): Promise<Marathon> {
    const store = new ZooKeeperStore(session as unknown as ZooKeeperSession, "/marathon", marathonLayout, (error) => {
        throw error;
    });
    const marathon = new Marathon(facts, store, new Events());
    await marathon.loadState();
    return marathon;
}

test.each<[string, Spec | undefined]>([
    ["an update", { ...spec, definition: { ...spec.definition, cmd: "sleep 2" } }],
    ["a deletion", undefined],
])("after any write of %s, the next leader either continues it or has the former definition", async (_, after) => {
    const session = new MemorySession();
    const first = await lead(session);
    first.applyDraft({ specs: new Map([["/a", spec]]), groups: new Map() });
    for (const id of first.deployments.keys()) first.cancelDeployment(id);
    const config = first.specs.get("/a")?.lastConfigChangeAt ?? "";
    for (const id of ["one", "two"])
        first.setInstance({ ...instance(id, "TASK_RUNNING"), config, version: config, tasks: [id] });
    await first.flushWrites();

    const states: Map<string, Buffer>[] = [];
    const setNode = session.nodes.set.bind(session.nodes);
    session.nodes.set = (path, data) => {
        states.push(new Map(setNode(path, data)));
        return session.nodes;
    };
    first.applyDraft({ specs: new Map(after && [["/a", after]]), groups: new Map() });
    await first.flushWrites();

    const found = new Set<string>();
    for (const nodes of states) {
        const next = await lead(new MemorySession(nodes));
        next.start({ killTask: () => undefined, setDemand: () => undefined });
        await jest.advanceTimersByTimeAsync(1);
        const isChanged = next.specs.get("/a")?.definition["cmd"] !== "sleep 1";
        found.add(`${isChanged ? "changed" : "as before"}, with ${next.deployments.size} running`);
    }
    expect([...found]).toEqual(["as before, with 0 running", "changed, with 1 running"]);
});
