/** What `pulumi-mesos up` shows in a pipe. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { writeLockSsh } from "../fakes/lockHosts";
import { type Services, startServices } from "./services";
import { LAB, Stack } from "./stack";

const stack = new Stack({});
let services: Services;

beforeAll(async () => {
    // A real ssh would take the lock of a lab that runs on this machine.
    writeLockSsh(stack.tools);
    services = await startServices();
    stack.declare({ ...LAB, marathon: { existing: { urls: [services.marathon] } }, apps: ["apps"] });
});
afterAll(() => {
    services.stop();
    stack.remove();
});

test("progress is shown as it happens, only warnings stay under Diagnostics, and the end says what has changed", () => {
    const labels = { image: "{{ tag }}" };
    stack.writeDefinition("apps/web.json", { id: "/web", cmd: "serve", instances: 2, cpus: 0.1, mem: 32, labels });
    const { status, stdout: text, stderr } = stack.tool("up", "--yes", "--skip-preview", "--color", "never");
    expect({ status, stderr }).toEqual({ status: 0, stderr });
    for (const host of ["bm4", "bm5", "bm6"]) {
        // The last status is also in the row that reports the end.
        const statuses = text.matchAll(new RegExp(`agent-${host} (\\w+) .*${host}: (installs|registered)`, "g"));
        expect(Array.from(statuses, ([, step = "", status = ""]) => `${step}: ${status}`)).toEqual([
            "creating: installs",
            "creating: registered",
            "created: registered",
        ]);
    }
    expect(text).toMatch(/MarathonApp web creating .*\/web: 2 of 2 healthy/);

    const diagnostics = /^Diagnostics:\n([^]*?)^\w+:$/m.exec(text)?.[1] ?? "";
    expect(diagnostics).toMatch(/^ {4}warning: APP_\w+ in app \/web at /m);
    expect(diagnostics).not.toMatch(/^ {4}(bm\d|\/web): /m);
    expect(text).not.toMatch(/warning: warning|Outputs:/);
    expect(text).toMatch(/\nChanges:\n {4}\d+ created: .*\n$/);
});

test("a run ends after its preview only if there is nothing to do", () => {
    stack.writeDefinition("apps/web.json", { id: "/web", cmd: "serve more", cpus: 0.1, mem: 32 });
    expect(stack.tool("up", "--yes").stdout).toMatch(/1 to update.*\nChanges:\n {4}1 updated: web\n$/s);
    const state = stack.readState();
    const { status, stdout, stderr } = stack.tool("up", "--yes");
    expect(stdout).toMatch(/^Previewing update.*\d+ unchanged\s+Nothing to update\.\n$/s);
    expect(stderr).not.toContain("--plan");
    expect([status, stack.readState()]).toEqual([0, state]);
    // Only the preview can find this change.
    rmSync(join(stack.dir, "apps", "web.json"));
    expect(stack.tool("up", "--yes").stdout).toMatch(/\nChanges:\n {4}\d deleted: .*web/);
});
