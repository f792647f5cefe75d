/** What `status` says of old data, of errors that pass the health checks, and of a lost zone. */
import type { DiscoveryReport } from "../../../../clients/discoveryReport";
import { summarizeApp } from "../../../../clients/marathon/status";
import type { SiteStatus } from "../../../../operations/observe/status/model";
import { addProblems } from "../../../../operations/observe/status/problems";
import { readRecovery } from "../../../../operations/observe/status/recovery";
import { describeInstances } from "../../../../operations/observe/work/states";
import { liveAgents, liveApp } from "../../../fakes/completeAnswers";

const errors = (count: number, total: number): DiscoveryReport => ({
    isOutdated: false,
    responses: [{ app: "/web", total, errors: count }],
});

test.each<[DiscoveryReport[], string[]]>([
    [[{ isOutdated: true }], ["load balancer on lb0 serves old data"]],
    [[errors(3, 10), errors(3, 10)], ["app /web: 6 of 20 requests in the last minute got a server error (HTTP 5xx)"]],
    [[errors(4, 4)], []],
    [[errors(9, 1000)], []],
])("balancers that report %j", (reports, problems) => {
    const hosts = reports.map((report, index) => ({
        name: `lb${index}`,
        services: [{ what: "load balancer", state: "serving", report }],
    }));
    expect(addProblems({ zones: [{ hosts }], expiries: [], backups: [] } as unknown as SiteStatus).problems).toEqual(
        problems,
    );
});

test.each([
    ["20%", "Set masters.recoveryAgentRemovalLimitPercent: 100"],
    ["100%", "replaced only 10 minutes after the election"],
])("a third of the agents is missing, with a limit of %s", async (limit, text) => {
    const flags = { recovery_agent_removal_limit: limit, agent_reregister_timeout: "10mins" };
    const list = { agents: liveAgents({}, {}), awaited: [{ id: "S2", hostname: "a" }] };
    const recovery = await readRecovery(list, { readPath: () => Promise.resolve({ flags }) });
    expect(recovery?.text).toContain(text);
});

test.each([
    ["a", ", but all on a"],
    ["b", ""],
])("instances on a and %s", (second, remark) => {
    const tasks = ["a", second].map((host) => ({ host, state: "TASK_RUNNING" }));
    expect(describeInstances(summarizeApp(liveApp({ instances: 2, tasksRunning: 2, tasks }))).text).toBe(
        `2 of 2 instances healthy${remark}`,
    );
});
