/** A campaign's token, and previews of its changes. The fake plugin's campaigns always run two jobs. */
import { parseExport } from "../../clients/pulumiState";
import type { Report } from "../../operations/report/report";
import { toUserUrl } from "../../programs/pages/settings";
import { locateStack, requirePlan } from "../../stack/location";
import { LAB, type Site, Stack } from "./stack";

const workQueue = {
    catalog: { hosts: ["bm3"] },
    members: ["bm2"],
    healthTimeoutSec: 10,
    worker: "/sw/worker",
    sizes: [{ name: "small", cores: 1, memMiB: 100, diskMiB: 100 }],
};
const mc = {
    host: "bm2",
    jobs: 5,
    eventsPerJob: 1,
    seed: 1,
    command: "sim {seed} {output}",
    resources: { memMiB: 50, diskMiB: 50 },
};
const siteWith = (productions: object): Site => ({
    ...LAB,
    frameworks: { ...(LAB["frameworks"] as object), workqueue: { roles: ["workqueue"] } },
    workloads: { workQueue, productions },
});

const stack = Stack.deployedLab();

beforeAll(() => {
    stack.declare(siteWith({ mc }));
    stack.deploy();
});
afterAll(() => stack.remove());

function report(productions: object): Report {
    stack.declare(siteWith(productions));
    return JSON.parse(stack.tool("report", "--json").stdout) as Report;
}

test("the token is a secret output", () => {
    const { text } = stack.pulumi("stack", "output", "-s", "test", "--show-secrets", "--json", "workloads");
    const token = (JSON.parse(text) as { campaignTokens: Record<string, string> }).campaignTokens["production/mc"];
    expect(token).toHaveLength(32);
    expect(stack.readState()).not.toContain(token);
});

test.each([
    [{ seed: 9 }, /mc starts a new run.*the restart of production mc loses 2 running jobs/],
    [{ host: "bm3" }, /the removal of production mc loses 2 running jobs/],
])("the report names the jobs that %j costs, and a mixture of CCTools", (changes, expected) => {
    const { dangers, warnings } = report({ mc: { ...mc, ...changes } });
    expect(dangers.flatMap(({ kind, text }) => (kind === "tasks" ? text : [])).join()).toMatch(expected);
    expect(warnings.join()).not.toContain("running jobs");
    expect(warnings.join()).toContain("CCTOOLS_MIXED");
});

test("a campaign in a file of its own gets free ports, and the verbs find them in the state", () => {
    const readPages = (): Record<string, string> => {
        const { text } = stack.pulumi("stack", "output", "-s", "test", "--json", "workloads");
        return (JSON.parse(text) as { campaigns: Record<string, string> }).campaigns;
    };
    const before = readPages();
    stack.writeDefinition("campaigns/first.json", { kind: "production", ...mc, seed: 100 });
    stack.declare({ ...siteWith({}), workloads: { workQueue, productions: { mc }, campaigns: ["campaigns"] } });
    expect(stack.deploy()).not.toContain("restart of production mc");
    const { "production/first": page = "", ...others } = readPages();
    expect([others, page]).toEqual([before, expect.stringMatching(/:9[7-9]\d\d\/$/)]);
    const resources = parseExport(stack.pulumi("stack", "export", "-s", "test").text);
    const { plan } = requirePlan(locateStack({ stack: "test", cwd: stack.dir }), { resources });
    expect(plan.workloads.campaigns.map(({ url }) => toUserUrl(url, plan.pages?.userUrls))).toEqual([
        page,
        before["production/mc"],
    ]);
});
