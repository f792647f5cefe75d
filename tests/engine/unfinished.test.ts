/** Steps that fail half-way are recorded as begun: the next run compares with what is really there, whatever the stack file declares. */
import type { ChangeReport } from "../../operations/report/report";
import { type Services, startServices } from "./services";
import { LAB, labWith, type Site, Stack } from "./stack";

const app = { id: "/shop/web", cmd: "serve", cpus: 0.1, mem: 32 };
const stack = Stack.deployedLab();
let services: Services;

function declare(changes: Site = {}): void {
    const marathon = { existing: { urls: [services.marathon] }, onFailure: "keep" };
    stack.declare(labWith({ marathon, apps: ["apps"], ...changes }));
}

const readAgentSettings = (): string => stack.readFile("bm6", "/etc/mesos/agent.env");

async function readCommand(): Promise<string> {
    // This process is blocked while the engine runs: no connection survives that.
    const answer = await fetch(`${services.marathon}/v2/apps${app.id}`, { headers: { Connection: "close" } });
    return ((await answer.json()) as { app: { cmd: string } }).app.cmd;
}

beforeAll(async () => {
    services = await startServices();
    declare();
    stack.writeDefinition("apps/web.json", app);
    stack.deploy();
});
afterAll(() => {
    services.stop();
    stack.remove();
});

test("an app, a changed host and a new host that do not get healthy are undone when the old files are restored", async () => {
    const before = readAgentSettings();
    // Only a run that fails has short time limits.
    declare({ "marathon timeoutSec": 2 });
    stack.writeDefinition("apps/web.json", { ...app, cmd: "false", labels: { TEST_CRASHES: "yes" } });
    expect(stack.up().ok).toBe(false);
    expect(await readCommand()).toBe("false");

    const relval = { ...(LAB["pools"] as Record<string, object>)["relval"], healthTimeoutSec: 1 };
    declare({
        "marathon timeoutSec": 2,
        "hosts bm7": { kind: "bareMetal", address: "10.213.0.17", zone: "zone-a" },
        "pools spare": { ...relval, hosts: ["bm7"] },
        "pools relval": { ...relval, attributes: { rack: "r2", type: "relval", tags: "gpu" } },
    });
    for (const host of ["bm6", "bm7"]) stack.setIll(host, true);
    const { ok, text } = stack.up("--continue-on-error");
    for (const host of ["bm6", "bm7"]) {
        expect(text).toContain(`${host}: health: the agent did not register with the leading master within 1 s`);
        stack.setIll(host, false);
    }
    expect(text).toContain("the last line of its log");
    expect(ok).toBe(false);
    expect(readAgentSettings()).not.toBe(before);

    stack.done();
    declare();
    stack.writeDefinition("apps/web.json", app);
    const { dangers } = JSON.parse(stack.tool("report", "--look", "no", "--json").stdout) as ChangeReport;
    expect(dangers.flatMap(({ kind, text }) => (kind === "unfinished" ? text : [])).join()).toMatch(
        /the last change failed half-way, and this run continues it: .*agent-bm6 \(bm6: health: /,
    );
    // The app, the agent, and the rules of six hosts.
    expect(stack.deploy()).toContain("8 updated");
    expect([readAgentSettings(), await readCommand()]).toEqual([before, "serve"]);
    expect(stack.done().filter((line) => line.includes("pool/"))).toEqual([
        "converge pool/relval bm6",
        "remove pool/spare bm7",
    ]);
    expect(stack.readState()).not.toContain("health: the agent");
});
