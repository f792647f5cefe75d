/** Campaigns in files of their own. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import type { PlanResult } from "../../../../site";
import { planStackFile } from "../../../../stack/location";
import type { Tree } from "../../site/sites";
import { siteWith } from "./sites";

function plan(files: Readonly<Record<string, string>>, changes: Tree = { "workloads campaigns": ["mc"] }): PlanResult {
    const root = mkdtempSync(join(tmpdir(), "pulumi-mesos-campaigns-"));
    try {
        mkdirSync(join(root, "mc"));
        for (const [name, text] of Object.entries(files)) writeFileSync(join(root, "mc", name), text);
        const file = join(root, "Pulumi.x.yaml");
        writeFileSync(file, stringify({ config: { "pulumi-mesos:site": siteWith(changes) } }));
        return planStackFile(file, root).result;
    } finally {
        rmSync(root, { recursive: true });
    }
}

const fields = { host: "store1", jobs: 2, eventsPerJob: 1, seed: 800_000_000, command: "sim {seed} {output}" };
const text = (more: object = {}): string => stringify({ kind: "production", ...fields, ...more });

test.each([
    ["jets.yaml", text()],
    ["other.json", JSON.stringify({ kind: "production", name: "jets", ...fields })],
])("%s gives the same plan as an entry in the stack file", (name, content) => {
    const expected = plan({}, { "workloads productions jets": fields });
    expect(expected).toHaveProperty("plan.workloads.campaigns.length", 3);
    expect(plan({ [name]: content })).toEqual(expected);
});

test.each<[string, string, number | undefined, string]>([
    ["a.yaml", text({ jobs: 0 }), 3, "workloads.productions.a.jobs"],
    ["a.yaml", text({ host: "stor1" }), 2, "store1"],
    ["a.yaml", text({ command: "sim {seed}" }), 6, "does not use {output}"],
    ["a.yaml", text({ files: ["sim.C"] }), 8, "no such file"],
    ["a.yaml", text({ kind: "prodution" }), 1, "production"],
    ["a.yaml", text({ kind: undefined }), 1, "is missing"],
    ["a.yaml", `${text()}jobs: 3\n`, 7, "jobs"],
    ["a.yaml", `${text()}---\n${text()}`, undefined, "must hold one"],
    ["a.yaml", "# later\n", undefined, "holds no definition"],
    ["a.json", '{\n"kind": "production",\n}', 3, "comma"],
    ["pilot.yaml", text(), 1, "is also in the stack file"],
    ["A b.yaml", text(), 1, "CAMPAIGN_NAME"],
])("a fault in %s is named with its place: %#", (name, content, line, expected) => {
    const result = plan({ [name]: content });
    const issues = "issues" in result ? result.issues : [];
    expect(issues.map((issue) => [issue.file, issue.line])).toEqual([[`mc/${name}`, line]]);
    expect(JSON.stringify(issues)).toContain(expected);
});

test("a folder that is missing removes no campaign", () => {
    expect(plan({}, { "workloads campaigns": ["gone"] })).toMatchObject({ issues: [{ code: "FOLDER_MISSING" }] });
});
