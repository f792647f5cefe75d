/** A standby of Metronome whose leader has died, as the lab's one answers. */
import { MetronomeClient } from "../../../../clients/metronome/client";
import { createApiServer } from "../../../../lab/marathon/http";
import { MetronomeApi } from "../../../../lab/metronome/api";
import { answerWithoutLeader } from "../../../../lab/metronome/main";
import { Metronome } from "../../../../lab/metronome/metronome";
import { startServer, stopServer } from "../../../fakes/httpFake";
import { MemoryStore } from "../../../fakes/memoryStore";

const job = { id: "backup", run: { cmd: "backup", cpus: 0.1, mem: 64, disk: 0 } };
const metronome = new Metronome(new MemoryStore());
const api = new MetronomeApi(metronome, { leader: () => "m2:9000", version: "0.6.70" });
/** Requests that still meet the dead leader. */
let failures = 0;
let posts = 0;
const server = createApiServer((question) => {
    if (question.method === "POST") posts++;
    return failures-- > 0
        ? Promise.resolve(answerWithoutLeader(question.path, "m1:9000"))
        : api.handleRequest(question);
});
let client: MetronomeClient;

beforeAll(async () => {
    const endpoint = { urls: [await startServer(server)] };
    client = new MetronomeClient(endpoint, { answerMs: 2000, failoverMs: 1000, retryMs: 10 });
});
afterAll(async () => {
    metronome.close();
    await stopServer(server);
});

test("reads and repeatable changes wait for the next leader", async () => {
    await client.createJob(job);
    failures = 3;
    expect(await client.getJob("backup")).toMatchObject({ id: "backup" });
    failures = 3;
    await client.updateJob({ ...job, description: "new" });
    expect(await client.getJob("backup")).toMatchObject({ description: "new" });
});

test("a run is never started twice", async () => {
    failures = 1;
    posts = 0;
    await expect(client.startRun("backup")).rejects.toThrow("starting job backup: HTTP 500");
    expect(posts).toBe(1);
});

test("without a new leader in time, the error names the server", async () => {
    failures = Infinity;
    await expect(client.listJobs()).rejects.toThrow(/^Metronome at \S+ does not serve GET \/v1\/jobs: HTTP 500/);
    failures = 0;
});
