/** Which names mean a campaign, and how `logs` follows one of its tasks. */
import { join } from "node:path";
import { showBatchLog } from "../../../../cli/logs/command";
import { UsageError } from "../../../../common/errors";
import { type Batch, orBatch, requireBatch } from "../../../../operations/observe/batches";
import type { OpenSite } from "../../../../operations/observe/connect";
import { planSite } from "../../../../site";
import { loadStack } from "../../../../site/load";

const planned = planSite(loadStack(join(__dirname, "../../../sites/Pulumi.workloads.yaml")).config);
const withToken = (token?: string) =>
    ({
        ...planned,
        state: {
            readSecret: () => Promise.resolve(token),
            readRecord: () => Promise.resolve({ secrets: {}, authorities: "PEM" }),
            readGenerated: () => Promise.resolve(new Map()),
            revealResources: () => Promise.resolve([]),
        },
    }) as unknown as OpenSite;

afterEach(() => jest.restoreAllMocks());

test.each([
    ["pilot", undefined, "the app"],
    ["pilot", new UsageError("unknown"), "production"],
    ["pil", new UsageError("unknown"), "unknown"],
    ["pilot", new Error("Metronome is down"), "Metronome is down"],
    ["production/pilot", new Error("Metronome is down"), "production"],
])("%s, after %s among the apps and jobs, gives: %s", async (query, error, expected) => {
    const usual = () => (error === undefined ? Promise.resolve("the app") : Promise.reject(error));
    const found = orBatch(withToken("t"), query, usual, ({ kind }) => Promise.resolve(kind));
    expect(await found.catch((thrown: unknown) => (thrown as Error).message)).toBe(expected);
});

test("a mistyped name and a site from before the tokens get their fixes", async () => {
    await expect(requireBatch(withToken("t"), "pilat")).rejects.toThrow("did you mean production pilot?");
    await expect(requireBatch(withToken(), "pilot")).rejects.toThrow("pulumi-mesos up");
});

test("--follow prints each whole line once, across a new attempt, until the task ends", async () => {
    const logs = ["old\nevent\neve", "old\nevent\nevent\n", "again\nend"];
    const client = {
        listTasks: () => Promise.resolve({ tasks: logs.length > 1 ? [{ task: "job-1" }] : [] }),
        readLog: () => Promise.resolve(logs.shift()),
    };
    const write = jest.spyOn(process.stdout, "write").mockReturnValue(true);
    const request = { lines: 1, follow: true, stderr: false, json: false, signal: new AbortController().signal };
    await showBatchLog({ client } as unknown as Batch, "job-1", request);
    expect(write.mock.calls.join("")).toBe("event\nevent\nagain\nend\n");
});
