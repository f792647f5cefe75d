/** A team's stack beside a site's, on the real engine. The tests go on from each other. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { writeLockSsh } from "../fakes/lockHosts";
import { type Services, startServices } from "./services";
import { LAB, type Site, Stack } from "./stack";

let stack: Stack;
let services: Services;
let site: Site;

const web = { id: "/web", cmd: "serve", cpus: 0.1, mem: 32, healthChecks: [{ protocol: "MESOS_TCP", portIndex: 0 }] };

function run(...args: string[]): { status: number | null; text: string } {
    const line = [join(__dirname, "../../cli/pulumi-mesos.mjs"), ...args];
    const { status, stdout, stderr } = spawnSync(process.execPath, line, {
        cwd: stack.dir,
        env: stack.env(),
        encoding: "utf8",
    });
    return { status, text: stdout + stderr };
}

async function listTasks(): Promise<string[]> {
    const { tasks } = (await (
        await fetch(`${services.marathon}/v2/tasks`, { headers: { Connection: "close" } })
    ).json()) as { tasks: { id: string }[] };
    return tasks.map(({ id }) => id);
}

beforeAll(async () => {
    stack = Stack.deployedLab();
    writeLockSsh(stack.tools);
    services = await startServices();
    site = { ...LAB, marathon: { existing: { urls: [services.marathon] } }, apps: ["apps"] };
    stack.declare(site);
    stack.writeDefinition("apps/web.json", web);
    stack.deploy();
});
afterAll(() => {
    services.stop();
    stack.remove();
});

test("init writes a stack that needs no secret of the site, and that stack cannot take another's app", () => {
    expect(run("init", "shop", "--apps-of", "test")).toMatchObject({
        status: 0,
        text: expect.stringContaining("readers: {shop: {sandboxes: [") as unknown,
    });
    // The lab's masters are not there.
    const file = join(stack.dir, "Pulumi.shop.yaml");
    const text = readFileSync(file, "utf8");
    expect(text).toContain(services.marathon);
    writeFileSync(file, text.replace(/\b10\.\d+\.\d+\.\d+/g, "127.0.0.1").replace("port: 5050", "port: 1"));
    stack.writeDefinition("shop-apps/web.json", web);
    const { status, text: refusal } = run("up", "-s", "shop", "--yes");
    expect(refusal).toContain("/web belongs to the stack test of the project pulumi-mesos");
    // The engine would print the whole definition before the reason, in Go's notation.
    expect(refusal).not.toContain("{map[");
    expect(status).not.toBe(0);
});

test("an app moves in three edits and keeps its tasks; meanwhile its former stack can no longer change it", async () => {
    const tasks = await listTasks();
    const handingOver = { ...site, marathon: { ...(site["marathon"] as Site), handOver: ["/web"] } };
    stack.declare(handingOver);
    stack.deploy();
    const taken = run("up", "-s", "shop", "--yes");
    expect(taken.text).toMatch(/\/web runs already, and this stack becomes its owner/);
    expect(taken.status).toBe(0);
    expect(stack.preview().text).toContain(
        "/web belongs to the stack shop of the project pulumi-mesos, but this stack declares it too",
    );
    stack.writeDefinition("apps/web.json", { ...web, cmd: "other" });
    expect(stack.up()).toMatchObject({
        ok: false,
        text: expect.stringContaining("/web belongs to the stack shop") as unknown,
    });
    rmSync(join(stack.dir, "apps/web.json"));
    expect(run("check", "-s", "test").text).toContain("HAND_OVER_UNKNOWN");
    stack.declare(site);
    expect(stack.tool("report", "--look", "no").stdout).toMatch(
        /No dangers found.*leaves this stack, and keeps running/s,
    );
    stack.deploy();
    expect(await listTasks()).toEqual(tasks);
    expect(tasks).toHaveLength(1);
});

test("status and why work in the team's stack, and its destruction removes app and record", async () => {
    expect(run("why", "/web", "-s", "shop")).toMatchObject({
        status: 0,
        text: expect.stringContaining("as declared") as unknown,
    });
    expect(run("status", "-s", "shop")).toMatchObject({
        status: 0,
        text: expect.stringMatching(/\/web.*1 of 1/) as unknown,
    });
    expect(run("destroy", "-s", "shop", "--yes")).toMatchObject({ status: 0 });
    expect(await (await fetch(`${services.marathon}/v2/groups`)).json()).toMatchObject({ apps: [], groups: [] });
});
