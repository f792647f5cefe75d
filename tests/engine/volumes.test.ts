/** Changes that lose persistent volumes, by the real engine: refused before anything is touched, and possible with the printed fix. */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ChangeReport } from "../../operations/report/report";
import { appWithVolume, resourcesWithVolume } from "../fakes/volumes";
import { type Services, startServices } from "./services";
import { labWith, type Result, type Site, Stack } from "./stack";

const VOLUME = "/shop/db: data, 10 MiB, on bm4";
const LESS_MEMORY = { "pools build resources memMiB": 500 };

const stack = Stack.deployedLab();
let services: Services;

function declare(changes: Site = {}): void {
    const marathon = { existing: { urls: [services.marathon] }, role: "services" };
    stack.declare(labWith({ marathon, apps: ["apps"], ...changes }));
}

const appFile = (): string => join(stack.dir, "apps", "db.json");

async function isDeployed(): Promise<boolean> {
    return (await fetch(`${services.marathon}/v2/apps/shop/db`, { headers: { Connection: "close" } })).ok;
}

function expectRefusal({ ok, text }: Result, ...parts: string[]): void {
    for (const part of ["persistent volumes would be lost", ...parts]) expect(text).toContain(part);
    expect(text).not.toContain("unprotect");
    expect(ok).toBe(false);
}

beforeAll(async () => {
    services = await startServices("services");
    declare();
    stack.writeDefinition("apps/db.json", appWithVolume("/shop/db"));
    stack.writeDefinition("apps/web.json", { id: "/web", cmd: "serve", cpus: 0.1 });
    stack.deploy();
    writeFileSync(join(stack.hosts, "bm4.json.resources"), JSON.stringify(resourcesWithVolume("/shop/db")));
});
beforeEach(() => void stack.done());
afterAll(() => {
    services.stop();
    stack.remove();
});

test("a removed host stops an up without a preview before its other changes", () => {
    declare({ "pools build hosts": ["bm5"], "zookeeper heapMiB": 256 });
    const result = stack.up("--continue-on-error");
    expectRefusal(result, "the agent on bm4 is removed", VOLUME, "`confirm: lab:volumes:bm4`");
    expect(result.text.split(VOLUME)).toHaveLength(2);
    expect(stack.done()).toEqual([]);
});

test("the report of less memory names the volume", () => {
    declare(LESS_MEMORY);
    const json = join(stack.dir, "report.json");
    const events = join(stack.dir, "report.events");
    const files = ["--json", json, "--markdown", "/dev/null", "--save-events", events];
    expect(stack.tool("report", "--look", "no", ...files).status).toBe(1);
    expect(readFileSync(events, "utf8")).toMatch(/pulumi-mesos fact: .*volumeLoss/);
    expect((JSON.parse(readFileSync(json, "utf8")) as ChangeReport).dangers).toContainEqual({
        kind: "data",
        text: `persistent volumes would be lost, because the agent on bm4 gets a new id (mem decreases from 512 to 500): ${VOLUME}`,
    });
});

test("deletions that the program does not see are refused at their step", async () => {
    declare();
    const targets = ["--target", "**::shop/db", "--target", "**::agent-bm4", "--continue-on-error"];
    const result = stack.pulumi("destroy", "-s", "test", "--yes", "--skip-preview", ...targets);
    expectRefusal(result, "/shop/db is deleted", VOLUME, "PULUMI_MESOS_CONFIRM=lab");
    expect(stack.done()).toEqual([]);
    expect(await isDeployed()).toBe(true);
});

test("a leaving agent takes no tasks before an app is created, and again when its removal is taken back", async () => {
    const closed = join(stack.hosts, "S-bm5.closed");
    declare({ "pools build hosts": ["bm4"] });
    stack.writeDefinition("apps/new.json", { id: "/new", cmd: "serve", cpus: 0.1 });
    // Like a run that fails before its deletions.
    expect(stack.deploy("--exclude", "**::agent-bm5", "--exclude", "**::firewall-bm5")).toContain(
        "bm5: takes no new tasks",
    );
    const answer = await fetch(`${services.marathon}/v2/apps/new`, { headers: { Connection: "close" } });
    const { app } = (await answer.json()) as { app: { version: string } };
    expect(statSync(closed).mtimeMs).toBeLessThanOrEqual(Date.parse(app.version));
    declare();
    expect(stack.deploy()).toContain("bm5: reactivated");
    expect(existsSync(closed)).toBe(false);
});

test("an agent is not removed in the run that renews the agents' credential", () => {
    declare({ "pools build hosts": ["bm4"], secrets: { generations: { "principal-agent": 2 } } });
    expect(stack.up()).toEqual({
        ok: false,
        text: expect.stringMatching(/bm5: an agent cannot be removed while principal-agent is renewed/) as unknown,
    });
    expect(stack.done()).toEqual([]);
    declare();
});

test("a confirmed change names the volume, and does not confirm the next run; an agent without volumes leaves unasked", async () => {
    const smaller = { ...LESS_MEMORY, "pools build hosts": ["bm4"] };
    declare({ ...smaller, confirm: "lab:volumes:bm4" });
    expect(stack.up()).toEqual({ ok: true, text: expect.stringContaining(VOLUME) as unknown });
    expect(stack.done()).toEqual(expect.arrayContaining(["drain S-bm4", "gone S-bm5"]));
    declare(smaller);
    rmSync(appFile());
    expectRefusal(stack.up(), "the app /shop/db is removed or renamed", VOLUME);
    expect(await isDeployed()).toBe(true);
});

describe("in a program", () => {
    /** Only an `up` knows the values that `later` returns. */
    const useApps = (code: string): void =>
        stack.useProgram(`const site = new mesos.MesosSite();
            const token = new mesos.GeneratedSecret("token", { length: 32 });
            const later = (value) => pulumi.unsecret(token.value).apply(() => value);
            const task = { cmd: "serve", cpus: 0.1, mem: 32 };
            const app = (name, definition, opts) => new mesos.MarathonApp(name, { server: site.marathon, definition }, opts);
            ${code}`);
    const db = `const db = app("db", later(${JSON.stringify(appWithVolume("/shop/db"))}));`;

    test("an app is checked as far as a preview knows it", () => {
        useApps(`${db} app("big", { id: "/big", ...task, mem: 64000, env: { TOKEN: token.value } });`);
        const { ok, text } = stack.preview();
        expect(text.match(/error [A-Z_]+ .*?:/g)).toEqual(['error APP_FIT at MarathonApp "big":']);
        expect(ok).toBe(false);
    });

    test("the app keeps its volume and its guard, and others may wait for it and for the site", async () => {
        useApps(
            `${db} app("last", { id: "/last", ...task, env: { DB: db.appId, SITE: site.cluster } }, { dependsOn: site });`,
        );
        stack.deploy();
        expect(await isDeployed()).toBe(true);
        expect(stack.readState()).toMatch(/::last",[^]*?"onFailure": *"rollBack"/);
        useApps("");
        expectRefusal(stack.preview(), "the app /shop/db is removed or renamed", VOLUME);
    });

    test("an app that crashes is rolled back, and that is the only error", () => {
        const useWeb = (labels: object): void =>
            useApps(`${db} Object.assign(exports, site.outputs);
                const definition = { id: "/front", ...task, labels: ${JSON.stringify(labels)} };
                new mesos.MarathonApp("front", { server: site.marathon, definition, timeoutSec: 3 });`);
        useWeb({});
        stack.deploy();
        useWeb({ TEST_CRASHES: "yes" });
        const { text } = stack.up();
        expect(text).toContain("rolled back to the previous version");
        expect(text).not.toContain("is part of a dependency cycle");
    });

    test("apps that wait for each other end the run with an error", () => {
        useApps(
            `${db} const a = app("a", { id: "/a", ...task, dependencies: ["/b"] }); app("b", { id: "/b", ...task }, { dependsOn: a });`,
        );
        expect(stack.preview()).toEqual({
            ok: false,
            text: expect.stringContaining('MarathonApp "a" is part of a dependency cycle') as unknown,
        });
        useApps("");
    });
});

test("one run with `confirm` removes app and host", async () => {
    rmSync(appFile(), { force: true });
    declare({ "pools build": undefined, confirm: "lab:volumes:bm4,lab:volumes:/shop/db" });
    expect(stack.up()).toMatchObject({ ok: true });
    expect(stack.done()).toContain("gone S-bm4");
    expect(await isDeployed()).toBe(false);
});
