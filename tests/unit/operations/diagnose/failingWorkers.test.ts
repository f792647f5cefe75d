/** What `why` says of workers that keep failing, with their output from the agent. */
import { makeAnswer } from "../../../../operations/diagnose/answer";
import { addFailingWorkers } from "../../../../operations/diagnose/failingWorkers";
import { connectServers, openSite } from "../../../../operations/observe/connect";
import type { SiteServers } from "../../../../operations/observe/servers";
import { TaskReader } from "../../../../operations/observe/tasks/siteTasks";
import type { SitePlan } from "../../../../site";
import { OnCallProject, OLD_WEB, withoutSecrets } from "../../cli/onCall/project";

const mockSecrets = withoutSecrets;
jest.mock("../../../../stack/stackSecrets", () => ({
    readStackSecrets: (plan: SitePlan) => mockSecrets(plan),
}));

const site = new OnCallProject();
let servers: SiteServers;
beforeAll(() => site.start());
beforeEach(async () => {
    site.reset();
    servers = await connectServers(await openSite(site.options, ""));
});
afterAll(() => site.stop());

const failures = { project: "sim", count: 3, taskId: OLD_WEB, agentId: "f00d-w1", message: "status 127" };
const TEXT = "3 workers of sim have failed in a row: status 127";
const healthy = makeAnswer({ kind: "project", name: "sim", summary: "sim runs." });

test("the evidence is the worker's last five lines of errors, without Mesos' own", async () => {
    const lines = [
        ...["one", "two", "three", "Marked '/' as rslave", "four", " "],
        "Overwriting environment variable 'PATH'",
        "W0104 02:00:00.000001 12 logging.cpp:95] RAW: Received signal SIGTERM",
        "E0104 02:00:00.000002 12 fetcher.cpp:613] Failed to fetch",
        "sh: work_queue_worker: not found",
        "I20270104 02:00:01.123456 12 executor.cpp:1041] Command exited with status 127",
    ];
    site.agent.files.set(`${OLD_WEB}/stderr`, `${lines.join("\n")}\n`);
    const { state, reasons } = await addFailingWorkers(servers, healthy, [failures]);
    expect(state).toBe("wrong");
    expect(reasons).toMatchObject([
        { code: "failure", text: `${TEXT}.`, evidence: ["two", "three", "four", lines[8], lines[9]] },
    ]);
    expect(reasons[0]?.fix).toContain("`pulumi-mesos logs 6f42aa48.1 --stderr`");
});

test("the failures come first, and replace the framework's report of them and the advice to wait for offers", async () => {
    const reasons = [
        { code: "quota", text: "The quota is used up." },
        { code: "offers", text: "It waits for offers." },
        { code: "trouble", text: `It reports: ${TEXT}.` },
    ];
    const answer = await addFailingWorkers(servers, { ...healthy, reasons }, [failures]);
    expect(answer.reasons.map(({ code }) => code)).toEqual(["failure", "quota"]);
    expect(await addFailingWorkers(servers, { ...healthy, reasons }, [])).toEqual({ ...healthy, reasons });
});

test.each([
    ["an agent that is down", () => (site.agent.isDown = true)],
    [
        "an error while the tasks are read",
        () => jest.spyOn(TaskReader.prototype, "readTasksOfAgents").mockRejectedValueOnce(new Error("HTTP 503")),
    ],
])("%s costs only the evidence", async (_, fail) => {
    fail();
    expect(await addFailingWorkers(servers, healthy, [failures])).toMatchObject({
        state: "wrong",
        reasons: [{ text: `${TEXT}.`, evidence: [] }],
    });
});
