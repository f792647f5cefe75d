/** The parts of the demo that need no engine; tests/engine/demo.test.ts runs all of it. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rollingEdits, withEdits } from "../../cli/demo/edits";
import { STACK_FILE, writeExampleProject } from "../../cli/demo/project";
import { describeSite } from "../../cli/demo/story";
import { renderText } from "../../cli/report/renderText";
import { planStackFile } from "../../cli/stack";

const project = mkdtempSync(join(tmpdir(), "pulumi-mesos-demo-"));
afterAll(() => rmSync(project, { recursive: true }));

test("the site at a glance", () => {
    expect(renderText(describeSite(), { columns: 100, hasColors: false })).toMatchSnapshot();
});

test("the edited copy is a valid site without a cloud, and is restored", async () => {
    writeExampleProject(project);
    const file = join(project, STACK_FILE);
    const before = readFileSync(file, "utf8");
    const { result, diff } = await withEdits(project, rollingEdits, () =>
        Promise.resolve(planStackFile(file, undefined, project).result),
    );
    expect(result).toMatchObject({ site: { zookeeper: { heapMiB: 4096 } } });
    expect(diff).toMatchSnapshot();
    expect(before).not.toMatch(/openstack|setup/);
    expect(readFileSync(file, "utf8")).toBe(before);
});
