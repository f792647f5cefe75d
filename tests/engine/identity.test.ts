/** Servers and machines are known by what they are, on the real engine. The tests of each part go on from each other. */
import { execFile } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Entrance } from "../fakes/entrance";
import { FakeMarathon } from "../fakes/marathon";
import { FakeMaster } from "../fakes/master";
import { FakeMetronome } from "../fakes/metronome";
import { shared } from "./shared";
import { LAB, labWith, type Result, Stack } from "./stack";

const SUCCESS = { ok: true, text: expect.any(String) as unknown };

/** Without blocking this process, which has the servers. */
const up = (stack: Stack, ...args: string[]): Promise<Result> =>
    new Promise((resolve) => {
        const all = ["-C", stack.dir, "up", "-s", "test", "--yes", "--skip-preview", "--color", "never", ...args];
        execFile(shared().pulumi, all, { env: stack.env() }, (error, stdout, stderr) =>
            resolve({ ok: error === null, text: stdout + stderr }),
        );
    });

describe("work on servers that change", () => {
    const stack = new Stack({});
    const [former, marathon, metronome] = [new FakeMarathon(), new FakeMarathon(), new FakeMetronome()];
    const entrance = new Entrance(marathon.server, "the-first-password");
    let master: FakeMaster;
    let urls: Record<"former" | "marathon" | "metronome", string>;

    function setPasswords(password: string): void {
        entrance.password = password;
        master.mesos.operator = { principal: "operator", secret: password };
        for (const name of ["marathon-password", "principal-operator"])
            stack.pulumi("config", "set", "-s", "test", "--secret", name, password);
    }

    const siteOn = (url: string) => ({
        cluster: "team",
        distribution: { kind: "installed" },
        zookeeper: { existing: { servers: ["127.0.0.1:1"] } },
        masters: { existing: { addresses: { m1: "127.0.0.1" } }, port: master.port },
        marathon: { existing: { urls: [url], user: "ops", passwordSecret: "marathon-password" } },
        metronome: { existing: { urls: [urls.metronome] } },
    });
    const declare = (url: string, more = {}): void => stack.declare({ ...siteOn(url), ...more });

    const work = { apps: ["apps"], weights: { web: 2 }, quotas: { web: { limits: { cpus: 2 } } } };

    beforeAll(async () => {
        master = await FakeMaster.start();
        await marathon.start();
        urls = { former: await former.start(), marathon: await entrance.start(), metronome: await metronome.start() };
        setPasswords(entrance.password);
        stack.writeDefinition("apps/web.json", { id: "/web", cmd: "serve", cpus: 0.1, mem: 32 });
    });
    afterAll(async () => {
        await Promise.all([entrance, former, marathon, metronome, master].map((server) => server.stop()));
        stack.remove();
    });

    test("a team's stack that is pointed at another Marathon deploys there, and says what stays behind", async () => {
        declare(urls.former, work);
        expect(await up(stack)).toEqual(SUCCESS);
        declare(urls.marathon, work);
        const text = expect.stringContaining(`It stays on ${urls.former}`) as unknown;
        expect(await up(stack)).toEqual({ ok: true, text });
        expect([former, marathon].map((one) => [...one.marathon.specs.keys()])).toEqual([["/web"], ["/web"]]);
    });

    test("it removes all its work in the run that changes the passwords, even with a refresh", async () => {
        expect(master.mesos.quotas.get("web")?.["limits"]).toHaveProperty("cpus");
        setPasswords("the-second-password");
        declare(urls.marathon);
        const result = await up(stack, "--refresh");
        expect(result).toEqual(SUCCESS);
        expect([marathon.marathon.specs.size, master.mesos.quotas.get("web")?.["limits"]]).toEqual([0, {}]);
        expect(result.text + stack.readState()).not.toContain("the-second-password");
    });

    test("a program removes its last app after a run that has failed with the new password", async () => {
        const program = new Stack({});
        program.setValue("site", undefined);
        const run = (password: string, code: string): Promise<Result> => {
            entrance.password = password;
            program.pulumi("config", "set", "-s", "test", "--secret", "marathon-password", password);
            const args = { ...siteOn(urls.marathon), metronome: undefined };
            program.useProgram(
                `const { marathon: server } = new mesos.MesosSite("team", ${JSON.stringify({ site: args })});\n${code}`,
            );
            return up(program);
        };
        const declareApp = (id: string, more = ""): string =>
            `new mesos.MarathonApp("${id}", { server, definition: { id: "/${id}", cmd: "serve", ${more} } });`;
        try {
            expect(await run("the-third-password", declareApp("old"))).toEqual(SUCCESS);
            expect(await run("the-fourth-password", declareApp("bad", "instances: -1"))).toMatchObject({ ok: false });
            expect([...marathon.marathon.specs.keys()]).toEqual(["/old"]);
            expect(await run("the-fourth-password", "")).toEqual(SUCCESS);
            expect(marathon.marathon.specs.size).toBe(0);
        } finally {
            program.remove();
        }
    });
});

describe("a second address of a machine", () => {
    const stack = Stack.deployedLab();
    const machines = join(stack.hosts, "machines");
    const withTwin = labWith({
        "hosts twin": { kind: "bareMetal", address: "10.213.5.16", zone: "zone-c" },
        "pools relval hosts": ["bm6", "twin"],
    });
    afterAll(() => stack.remove());

    test("is refused before any host is changed", () => {
        writeFileSync(machines, "10.213.0.16 10.213.5.16");
        stack.declare(withTwin);
        const text = expect.stringContaining(
            "bm6 (10.213.0.16) and twin (10.213.5.16) are the same machine",
        ) as unknown;
        expect(stack.up()).toEqual({ ok: false, text });
        expect(stack.done()).toEqual([]);
    });

    test("that the state has already is forgotten without removing the services", () => {
        rmSync(machines);
        stack.deploy();
        writeFileSync(machines, "10.213.0.16 10.213.5.16");
        stack.declare(LAB);
        expect(stack.deploy()).toContain("twin: its service stays, because it is declared under another name");
        expect(stack.done().filter((line) => /^(remove|drain)/.test(line))).toEqual([]);
    });
});
