/** The parts of the demo that need no engine; tests/engine-long/demo.test.ts runs all of it. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { wantsTour } from "../../cli/demo/command";
import { rollingEdits, withEdits } from "../../cli/demo/edits";
import { STACK_FILE, useOwnBackend, useOwnHome, writeSimulatedProject } from "../../cli/demo/project";
import { describeSite } from "../../cli/demo/tour";
import { renderText } from "../../cli/reportText";
import { planStackFile } from "../../stack/location";

const project = mkdtempSync(join(tmpdir(), "pulumi-mesos-demo-"));
afterAll(() => rmSync(project, { recursive: true }));

test("the site at a glance", () => {
    expect(renderText(describeSite(), { columns: 100, hasColors: false })).toMatchSnapshot();
});

test("the edited copy is a valid site without a cloud, and is restored", async () => {
    writeSimulatedProject(project);
    const file = join(project, STACK_FILE);
    const before = readFileSync(file, "utf8");
    const { result, diff } = await withEdits(project, rollingEdits, () =>
        Promise.resolve(planStackFile(file, project).result),
    );
    expect(result).toMatchObject({ site: { zookeeper: { heapMiB: 4096 } } });
    expect(diff).toMatchSnapshot();
    expect(before).not.toMatch(/openstack|scriptFile/);
    expect(readFileSync(file, "utf8")).toBe(before);
});

test.each([
    [{}, true, true],
    [{}, false, false],
    [{ json: "-" }, true, false],
    [{ markdown: "site.md" }, true, false],
    [{ tour: true }, false, true],
    [{ html: "site.html" }, false, true],
] as const)("options %j, terminal %s: tour %s", (options, isTerminal, expected) => {
    expect(wantsTour(options, isTerminal)).toBe(expected);
});

test("the demo uses none of the user's stacks, keys and clouds", () => {
    const users = { PULUMI_BACKEND_URL: "s3://site", PULUMI_CONFIG_PASSPHRASE_FILE: "/key", PULUMI_STACK: "prod" };
    const kept = { PATH: "/bin", PULUMI_MESOS_ENGINE: "build" };
    const environment = jest.replaceProperty(process, "env", {
        ...users,
        ...kept,
        OS_CLOUD: "site",
        PULUMI_HOME: "/home",
    });
    const home = join(project, "home");
    useOwnBackend(project);
    useOwnHome(home);
    const { env } = process;
    environment.restore();
    expect(env).toEqual({
        ...kept,
        PULUMI_BACKEND_URL: `file://${project}`,
        PULUMI_CONFIG_PASSPHRASE: expect.stringMatching(/^\w{32}$/) as string,
        PULUMI_HOME: home,
        PULUMI_MESOS_STATE: home,
    });
});
