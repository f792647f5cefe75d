/** Files of a campaign that come from the site's repository. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readContent } from "../../../../common/programMark";
import { planSite } from "../../../../site";
import { loadStack } from "../../../../site/load";
import { changed, type Tree } from "../../site/sites";

const root = mkdtempSync(join(tmpdir(), "pulumi-mesos-files-"));
beforeAll(() => mkdirSync(join(root, "mc")));
afterAll(() => rmSync(root, { recursive: true }));

function plan(files: Readonly<Record<string, string | Buffer | undefined>>) {
    for (const [name, content] of Object.entries(files))
        if (content !== undefined) writeFileSync(join(root, name), content);
    const site = loadStack(join(__dirname, "../../../sites/Pulumi.workloads.yaml")).config as Tree;
    return planSite(changed({ "workloads productions pilot files": Object.keys(files) }, site), undefined, root);
}

test("they are copied to the host, and a change restarts the campaign", () => {
    const result = plan({
        "mc/sim.sh": "\uFEFF#!/bin/sh\r\necho\r\n",
        "cards.txt": "pp\n",
        "/data/geometry.root": undefined,
    });
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    const { files = {}, units = {} } =
        result.plan.workloads.campaigns.find(({ name }) => name === "pilot")?.member ?? {};
    const [script, cards] = ["sim.sh", "cards.txt"].map(
        (name) => `/etc/mesos-campaign/production-pilot.files/${name}`,
    ) as [string, string];
    expect(files[script]).toMatchObject({ content: "#!/bin/sh\necho\n", mode: "0750" });
    expect(files[cards]).toMatchObject({ content: "pp\n", mode: "0640", group: "workqueue" });
    expect(JSON.parse(files["/etc/mesos-campaign/production-pilot.json"]?.content ?? "")).toMatchObject({
        work: { files: [script, cards, "/data/geometry.root"] },
    });
    expect(units["mesos-campaign-production-pilot.service"]?.restartOn).toEqual(
        expect.arrayContaining([script, cards]),
    );
});

test.each([
    ["sim.sh", "# M\xFCller\r\nA=b\r\n", "# M\xFCller\nA=b\n"],
    ["sim", "#!/bin/sh\r\n# \xFC\r\n", "#!/bin/sh\n# \xFC\n"],
    ["installer.sh", "#!/bin/sh\n\0\xFC\r\n", "#!/bin/sh\n\0\xFC\r\n"],
    ["sim.C", "{\r\n}\r\n", "{\n}\n"],
    ["table.txt", "\xFC\n", "\xFC\n"],
    ["card", "\xFC\r\n", "\xFC\r\n"],
    ["reference.csv", "pt,n\r\n", "pt,n\r\n"],
    ["marked.csv", "\xEF\xBB\xBFpt\n", "\xEF\xBB\xBFpt\n"],
    ["wide.csv", "\xFF\xFEp\0\n\0", "\xFF\xFEp\0\n\0"],
])("%s with the bytes %j arrives as %j", (name, written, delivered) => {
    const result = plan({ [name]: Buffer.from(written, "latin1") });
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    const { workloads } = result.plan;
    const { files } = workloads.campaigns.find((campaign) => campaign.name === "pilot")?.member ?? {};
    const content = files?.[`/etc/mesos-campaign/production-pilot.files/${name}`]?.content ?? "";
    expect(readContent(content)?.toString("latin1")).toBe(delivered);
});

test.each<[string, string | Buffer | undefined, string]>([
    ["missing.sh", undefined, "there is no such file"],
    ["mc", undefined, "there is no such file"],
    ["large.txt", "x".repeat(2 ** 20 + 1), "too large"],
    ["marked.sh", "echo @@secret:principal-operator@@", "would be replaced"],
])("%s is refused", (name, content, message) => {
    expect(plan({ [name]: content })).toMatchObject({
        issues: [{ path: "workloads.productions.pilot.files[0]", message: expect.stringContaining(message) as string }],
    });
});
