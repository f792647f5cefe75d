/** Updates that fail half-way are recorded as begun: the next run compares with what is really there, whatever the stack file declares. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Report } from "../../operations/report/report";
import { type Services, startServices } from "./services";
import { type Site, siteOf, Stack } from "./stack";

const lab = siteOf("lab/Pulumi.lab.yaml");
const pools = lab["pools"] as Record<string, { readonly attributes?: object }>;

let stack: Stack;
let services: Services;

const app = { id: "/shop/web", cmd: "serve", cpus: 0.1, mem: 32 };

/** The site with these attributes for the agents on bm6. */
const siteWith = (attributes: object): Site => ({
    ...lab,
    pools: { ...pools, relval: { ...pools["relval"], attributes, healthTimeoutSec: 1 } },
    marathon: { existing: { urls: [services.marathon] }, timeoutSec: 2, onFailure: "keep" },
    apps: ["apps"],
});

const good = { rack: "r2", type: "relval" };

function writeApp(definition: object): void {
    writeFileSync(join(stack.dir, "apps", "web.json"), JSON.stringify(definition));
}

/** This process is blocked while the engine runs: no connection survives that. */
const fresh = { headers: { Connection: "close" } };

beforeAll(async () => {
    services = await startServices();
    stack = new Stack({});
    stack.declare(siteWith(good));
    mkdirSync(join(stack.dir, "apps"));
    writeApp(app);
    expect(stack.up()).toEqual({ ok: true, text: expect.any(String) as string });
    stack.done();
});
afterAll(() => {
    services.stop();
    stack.remove();
});

const envOf = (host: string): string => stack.readFile(host, "/etc/mesos/agent.env");

describe("a host", () => {
    test("that did not get healthy after a change is changed back when the old file is restored", () => {
        const before = envOf("bm6");
        stack.declare(siteWith({ ...good, tags: "gpu" }));
        stack.setIll("bm6", true);
        expect(stack.up().text).toContain("did not register with the leading master within 1 s");
        expect(envOf("bm6")).not.toBe(before);

        stack.setIll("bm6", false);
        stack.done();
        stack.declare(siteWith(good));
        const preview = stack.preview();
        expect(preview.text).toContain("the last change has failed half-way, the next up continues it: bm6: health:");
        expect(preview.text).toContain("restarts mesos-agent.service");
        const { dangers, drift } = JSON.parse(stack.tool("report", "--look", "no", "--json").stdout) as Report;
        expect(drift).toBeUndefined();
        expect(dangers).toEqual([
            {
                kind: "unfinished",
                text: expect.stringMatching(
                    /^the last change failed half-way, and this run continues it: agent-bm6 \(bm6: health: /,
                ) as string,
            },
        ]);
        expect(stack.up().text).toContain("1 updated");
        expect(envOf("bm6")).toBe(before);
        expect(stack.done()).toEqual(["converge pool/relval bm6"]);
        expect(stack.up("--expect-no-changes").ok).toBe(true);
    });
});

describe("an app", () => {
    const live = async (): Promise<unknown> => {
        const answer = await fetch(`${services.marathon}/v2/apps${app.id}`, fresh);
        return ((await answer.json()) as { app: { cmd: string } }).app.cmd;
    };

    test("whose new version never runs gets its old definition back when the old file is restored", async () => {
        writeApp({ ...app, cmd: "false", labels: { TEST_CRASHES: "yes" } });
        expect(stack.up().ok).toBe(false);
        expect(await live()).toBe("false");

        writeApp(app);
        expect(stack.preview().text).toMatch(/cmd *: "false" *=> *"serve"/);
        expect(stack.up().text).toContain("1 updated");
        expect(await live()).toBe("serve");
        expect(stack.up("--expect-no-changes").ok).toBe(true);
    });
});
