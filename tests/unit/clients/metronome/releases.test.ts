/** The releases of Metronome, which lack parts of its last source. */
import { MetronomeClient } from "../../../../clients/metronome/client";
import { normalizeJob } from "../../../../definitions/metronome";
import { checkJobVersion } from "../../../../definitions/metronome/versions";
import { schedulerClient } from "../../../../clients/schedulerHealth";
import { type ApiResponse, createApiServer } from "../../../../lab/marathon/http";
import { answerWithoutLeader } from "../../../../lab/metronome/main";
import { Connections } from "../../../../provider/resources/connections";
import { metronomeJobType } from "../../../../provider/resources/metronome";
import { startServer, stopServer } from "../../../fakes/httpFake";
import { FakeMetronome } from "../../../fakes/metronome";

const run = { cmd: "backup", cpus: 0.1, mem: 64, disk: 0 };
const job = normalizeJob({ id: "backup", run });
const demanding = normalizeJob({
    id: "a--b",
    dependencies: [{ id: "backup" }],
    run: { ...run, networks: [{ mode: "host" }] },
});
let fake: FakeMetronome;
let url: string;

beforeEach(async () => {
    fake = new FakeMetronome();
    url = await fake.start();
});
afterEach(() => fake.stop());

test("a leader without /leader is healthy", async () => {
    expect((await fetch(`${url}/leader`)).status).toBe(404);
    expect(await schedulerClient.getHealth({ kind: "metronome", url })).toEqual({ leader: new URL(url).host });
});

test.each<[string, ApiResponse, string | undefined]>([
    ["a standby", { status: 404, body: { requestPath: "/leader" }, headers: { "X-LEADER": "m2:9000" } }, "m2:9000"],
    ["a standby during an election", answerWithoutLeader("/leader", undefined), undefined],
    ["a standby whose leader has died", answerWithoutLeader("/leader", "m2:9000"), undefined],
    ["another program", { status: 404, body: "not found" }, undefined],
])("the leader according to %s", async (_who, answer, leader) => {
    const server = createApiServer(() => Promise.resolve(answer));
    const health = await schedulerClient.getHealth({ kind: "metronome", url: await startServer(server) });
    await stopServer(server);
    expect(health).toEqual({ leader });
});

test("a job is sent without the empty lists of its normal form, and reads back the same", async () => {
    const request = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(job) };
    expect((await fetch(`${url}/v1/jobs`, request)).status).toBe(422);
    const client = new MetronomeClient({ urls: [url] });
    await client.createJob(job);
    await client.updateJob({ ...job, description: "new" });
    expect(normalizeJob(await client.getJob("backup"))).toEqual({ ...job, description: "new" });
});

test.each([
    [{ version: "0.6.33" }, ["/run/networks", "/dependencies"]],
    [{ version: "0.6.44" }, ["/dependencies", "/id"]],
    [{ version: "0.6.0-SNAPSHOT", config: {} }, []],
    [{}, []],
])("a server that reports %j lacks %j", (info, paths) => {
    expect(checkJobVersion(demanding, info).map(({ path }) => path)).toEqual(paths);
});

test.each([true, false])("what the server lacks is refused before it is sent (preview: %s)", async (preview) => {
    const type = metronomeJobType(new Connections());
    const inputs = { server: { urls: [url] }, definition: demanding };
    const context = { urn: "urn", name: "job", log: () => undefined };
    const refusal = /Metronome 0.6.33 does not accept dependencies[^]*first deploy Metronome 0.6.70/;
    await expect(type.create(inputs, preview, context)).rejects.toThrow(refusal);
    await expect(type.update("a--b", inputs, inputs, preview, context)).rejects.toThrow(refusal);
    expect(fake.changes).toEqual([]);
});
