/** What the frameworks keep in ZooKeeper: their leader, and data that must survive a restart. */
import { ZooKeeperSession } from "../../../../clients/zookeeper/session";
import type { FrameworkStatus } from "../../../../programs/service/frameworkStatus";
import { ZooKeeperStore } from "../../../../programs/service/keyValueStore";
import { runFramework } from "../../../../programs/service/run";
import { frameworkFields, parseConfig } from "../../../../programs/service/settings";
import { MemorySession } from "../../../fakes/zooKeeperSession";
import { until } from "../../../support/until";
import { z } from "zod";

let session: MemorySession;
beforeEach(() => (session = new MemorySession()));

test("values of any size are stored, replaced and removed", async () => {
    const store = new ZooKeeperStore(session as unknown as ZooKeeperSession, "/dds/packages");
    expect([await store.listKeys(), await store.readValue("a")]).toEqual([[], undefined]);
    const large = Buffer.alloc(2_000_000, "x");
    await store.writeValue("a", large);
    expect((await store.readValue("a"))?.equals(large)).toBe(true);
    await store.writeValue("a", "small");
    expect([await store.listKeys(), String(await store.readValue("a"))]).toEqual([["a"], "small"]);
    await store.removeValue("a");
    expect([await store.listKeys(), await store.readValue("a")]).toEqual([[], undefined]);
});

test("an instance stands by until the leader has gone, and then runs the framework", async () => {
    jest.spyOn(ZooKeeperSession, "open").mockResolvedValue(session as unknown as ZooKeeperSession);
    await session.ensureNode("/test/leader");
    const otherMember = await session.createNode("/test/leader/member_", JSON.stringify({ address: "other:1" }));
    const config = parseConfig(
        z.object(frameworkFields("test", 9000)),
        JSON.stringify({ masters: ["m:1"], zookeeper: "zk://z/test", user: "u", pollSec: 1, advertise: "this:1" }),
    );
    let status = (): FrameworkStatus => ({ name: "", version: "", leader: "", leads: false, troubles: [] });
    const start = jest.fn(() => Promise.resolve());
    void runFramework({
        name: "mesos-test",
        config,
        tasksName: "tasks",
        startServer: (currentStatus) => {
            status = currentStatus;
            return Promise.resolve();
        },
        createFramework: ({ address, version }) => ({
            scheduler: { ended: new Promise<void>(() => undefined) },
            start,
            stop: () => Promise.resolve(),
            status: () => ({ name: "test", version, leader: address, leads: true, troubles: [] }),
        }),
    });
    await until(() => status().leader === "other:1");
    expect([status().leads, start.mock.calls.length]).toEqual([false, 0]);
    await session.removeNode(otherMember);
    await until(() => start.mock.calls.length === 1);
    expect(status()).toMatchObject({ leads: true, leader: "this:1" });
});
