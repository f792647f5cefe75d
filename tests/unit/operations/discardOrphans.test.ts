/** What `discard` ends and deletes, and only with which consent. tests/driver/orphans.test.ts does so on a real Mesos. */
import { reservationLabels } from "../../../clients/marathon/storage/ids";
import { realClock } from "../../../common/clock";
import { discardOrphans } from "../../../operations/work/discardOrphans";
import { createAgent, FakeMesos } from "../../fakes/mesos/mesos";
import { scalar } from "../../fakes/mesos/resources";

const reserve = (name: string, value: string) => ({
    ...scalar(name, 10),
    reservations: [{ type: "DYNAMIC", role: "db", labels: { labels: [{ key: reservationLabels.framework, value }] } }],
});
const volumeOf = (framework: string, id: string) => ({ ...reserve("disk", framework), disk: { persistence: { id } } });

let mesos: FakeMesos;
const discard = (id: string, confirm?: string) => discardOrphans(mesos.connect(), id, { cluster: "c", confirm });

beforeEach(() => {
    const resources = [volumeOf("old", "v1"), reserve("cpus", "old"), volumeOf("live", "v2")];
    mesos = new FakeMesos({ a1: createAgent("S1", { resources }) });
    mesos.frameworks = ["old", "live"].map((id) => ({ id, name: "marathon", isConnected: id === "live" }));
    mesos.tasks = ["old", "live"].map((id) => ({ id, frameworkId: id, agentId: "S1" }));
    let nowMs = 0;
    jest.spyOn(realClock, "now").mockImplementation(() => nowMs);
    jest.spyOn(realClock, "sleep").mockImplementation((ms) => Promise.resolve(void (nowMs += ms)));
});
afterAll(() => jest.restoreAllMocks());

test.each([
    ["live", "c:forget:live", "not the id of a framework without a scheduler"],
    ["old", undefined, "nothing was changed"],
    ["old", "c", "nothing was changed"],
    ["old", "c:forget:live", "nothing was changed"],
])("%s with the consent %p is refused", async (id, confirm, message) => {
    await expect(discard(id, confirm)).rejects.toThrow(message);
    expect(mesos.changes).toEqual([]);
});

test("its tasks end, then its volumes, then its reservations, and nothing of another framework", async () => {
    expect(await discard("old", "c:forget:old")).toEqual(["1 task", expect.stringContaining("v1")]);
    expect(mesos.changes).toEqual(["end old", "DESTROY_VOLUMES", "UNRESERVE_RESOURCES"]);
    expect(mesos.agents["a1"]?.resources.filter((one) => "reservations" in one)).toEqual([volumeOf("live", "v2")]);
});

test("reservations that remain are an error", async () => {
    mesos.intercept = (type) => (type === "DESTROY_VOLUMES" ? { status: 409, body: "it is in use" } : undefined);
    await expect(discard("old", "c:forget:old")).rejects.toThrow(/some reservations remain: .*in use/);
});
