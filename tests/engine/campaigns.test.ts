/** A campaign's token, and previews of its changes. The fake plugin's campaigns always run two jobs. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createReport, type Report } from "../../operations/report/report";
import type { EngineEvent } from "../../stack/preview/events";
import { readPreview } from "../../stack/preview/steps";
import "../../workloads";
import { type Site, siteOf, Stack } from "./stack";

const lab = siteOf("lab/Pulumi.lab.yaml");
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
    ...lab,
    frameworks: { ...(lab["frameworks"] as object), workqueue: { roles: ["workqueue"] } },
    workloads: { workQueue, productions },
});

let stack: Stack;

beforeAll(() => {
    stack = new Stack(siteWith({ mc }));
    const { ok, text } = stack.up();
    if (!ok) throw new Error(text);
});
afterAll(() => stack.remove());

function report(productions: object): Report {
    stack.declare(siteWith(productions));
    const file = join(stack.dir, "events.jsonl");
    stack.tool("report", "--save-events", file);
    const lines = readFileSync(file, "utf8").trim().split("\n");
    return createReport(readPreview(lines.map((line) => JSON.parse(line) as EngineEvent)));
}

test("the token is a secret output", () => {
    const { text } = stack.pulumi("stack", "output", "-s", "test", "--show-secrets", "--json", "workloads");
    const token = (JSON.parse(text) as { campaignTokens: Record<string, string> }).campaignTokens["production/mc"];
    expect(token).toHaveLength(32);
    expect(stack.pulumi("stack", "export", "-s", "test").text).not.toContain(token);
});

test("more jobs restart nothing, and a mixture of CCTools is reported", () => {
    const { hosts, dangers, warnings } = report({ mc: { ...mc, jobs: 6 } });
    expect({ hosts, dangers }).toMatchObject({ hosts: [{ restarts: [] }], dangers: [] });
    expect(warnings.join()).toContain("CCTOOLS_MIXED");
});

test.each([
    [{ seed: 9 }, /mc starts a new run.*the restart of production mc loses 2 running jobs/],
    [{ host: "bm3" }, /the removal of production mc loses 2 running jobs.*starts from the beginning/],
])("the report names the jobs that %j costs", (changes, expected) => {
    const { dangers, warnings } = report({ mc: { ...mc, ...changes } });
    expect(dangers.flatMap(({ kind, text }) => (kind === "tasks" ? text : [])).join()).toMatch(expected);
    expect(warnings.join()).not.toContain("running jobs");
});
