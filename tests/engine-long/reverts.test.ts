/** A revert brings back the site of the earlier files, whatever has run in between. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ResizeEngine } from "../../operations/autoscale/engine";
import { createDeployment } from "../../stack/deploy/deployment";
import { startPrepared } from "../../stack/engine/start";
import { PulumiStack } from "../../stack/pulumiStack";
import { writeLockSsh } from "../fakes/lockHosts";
import { FakeMarathon } from "../fakes/marathon";
import { cancelWhen, createAgeKey } from "../support/team";
import { changed, planOf } from "../unit/site/sites";
import { Command, GIVEN_SECRETS, HOSTLESS_SITE } from "../engine/command";
import { shared } from "../engine/shared";
import { Stack } from "../engine/stack";

const openStack = (stack: Stack): PulumiStack =>
    new PulumiStack(stack.dir, "test", startPrepared({ pulumi: shared().pulumi, env: stack.env() }));

describe("a field whose default has changed", () => {
    const declare = (seconds?: number) => changed({ pools: {}, "masters registryFetchTimeoutSec": seconds });
    const stack = new Stack(declare());
    afterAll(() => stack.remove());

    function deploy(seconds?: number): string | undefined {
        stack.declare(declare(seconds));
        expect(stack.up()).toMatchObject({ ok: true });
        return /FETCH_TIMEOUT=(\w+)/.exec(stack.readFile("bm1", "/etc/mesos/master.env"))?.[1];
    }

    test("returns to its default when its line is removed", () => {
        expect([deploy(300), deploy()]).toEqual(["5mins", "1mins"]);
    });
});

describe("a killed run on a stack of apps", () => {
    const stack = new Stack({}, { hasOwnProcesses: true });
    const marathon = new FakeMarathon();
    const run = (...args: string[]): Command => new Command(args, stack.dir, stack.env());
    const up = (): Command => run("up", "--yes", "--skip-preview");
    const fileOf = (name: string): string => join(stack.dir, "apps", `${name}.json`);
    const readCommands = () => ["/web", "/added"].map((id) => marathon.marathon.specs.get(id)?.definition["cmd"]);

    function writeApp(name: string, cmd: string, instances = 1): void {
        const labels = cmd === "sick" ? { TEST_NEVER_HEALTHY: "true" } : {};
        const healthChecks = [{ protocol: "COMMAND", command: { value: "true" } }];
        writeFileSync(
            fileOf(name),
            JSON.stringify({ id: `/${name}`, cmd, instances, cpus: 0.1, mem: 32, labels, healthChecks }),
        );
    }

    async function killAndRevert(): Promise<void> {
        for (const name of ["web", "added"]) writeApp(name, "sick");
        await cancelWhen(up(), () => readCommands().every((cmd) => cmd === "sick"));
        expect(readCommands()).toEqual(["sick", "sick"]);
        writeApp("web", "good");
        rmSync(fileOf("added"));
    }

    beforeAll(async () => {
        const url = await marathon.start();
        // No master answers there, so the agents stay unknown.
        const masters = { ...HOSTLESS_SITE.masters, port: Number(new URL(url).port) };
        stack.declare({ ...HOSTLESS_SITE, masters, marathon: { existing: { urls: [url] } }, apps: ["apps"] });
        stack.pulumi("config", "set-all", "-s", "test", ...GIVEN_SECRETS);
        mkdirSync(join(stack.dir, "apps"));
    });
    afterAll(async () => {
        await marathon.stop();
        stack.remove();
    });

    test("is undone if it was the first, and the preview knows of it", async () => {
        await killAndRevert();
        expect(await run("preview").succeed()).toMatch(
            /has begun to change .*added[^]*\/web: is taken over, and restarts/,
        );
        await up().succeed();
        expect(readCommands()).toEqual(["good", undefined]);
    });

    test("leaves a report without dangers, although the stack has no agents", async () => {
        expect(await run("report", "--fail-on", "loss").succeed()).not.toContain("do not fit");
    });

    test.each<[string, () => Promise<unknown>]>([
        ["a refresh of something else", () => run("refresh", "--yes", "--target=**:Stack::*").succeed()],
        ["a step of a restore", () => openStack(stack).repairResources(["**:Stack::*"])],
        [
            "the autoscaler's run",
            () =>
                new ResizeEngine(openStack(stack)).apply(planOf(HOSTLESS_SITE), { add: [], remove: [] }, () =>
                    Promise.resolve(true),
                ),
        ],
    ])("is undone after %s", async (_name, between) => {
        await killAndRevert();
        await between();
        await up().succeed();
        expect(readCommands()).toEqual(["good", undefined]);
    });

    test("is undone by the last step of a restore", async () => {
        await killAndRevert();
        await openStack(stack).deploy(createDeployment(), {});
        expect(readCommands()).toEqual(["good", undefined]);
    });

    test("is undone among a hundred others", async () => {
        for (let number = 0; number < 100; number++) writeApp(`idle${number}`, "good", 0);
        await up().succeed();
        await killAndRevert();
        await up().succeed();
        expect(readCommands()).toEqual(["good", undefined]);
    });
});

test("after plain Pulumi, the run and status ask for a backup of the state", async () => {
    const stack = new Stack({}, { hasOwnProcesses: true });
    const run = async (...args: string[]): Promise<string> =>
        (await new Command(args, stack.dir, stack.env()).ended).text;
    const backup = { recipients: [createAgeKey(join(stack.dir, "age.key"))], to: join(stack.dir, "backups") };
    const site = {
        cluster: "one",
        distribution: { kind: "installed" },
        hosts: { m2: { kind: "bareMetal", address: "192.0.2.2" } },
        // Every request of status ends at the fake ssh.
        ssh: { proxyJump: "gate.invalid" },
        zookeeper: { members: { m2: 1 } },
        masters: { members: ["m2"] },
        backup,
    };
    const [reminder, problem] = ["run pulumi-mesos backup -s test", "backup of pulumi: older than the last deployment"];
    try {
        writeLockSsh(stack.tools);
        stack.declare(site);
        expect(await run("up", "--skip-preview")).not.toContain(reminder);
        stack.declare({ ...site, frameworks: { spark: { roles: ["spark"] } } });
        expect(stack.up()).toEqual({ ok: true, text: expect.stringContaining(reminder) as string });
        expect(await run("status")).toContain(problem);
        expect(await run("up", "--skip-preview")).toContain("the state is backed up");
        expect(await run("status")).not.toContain(problem);
    } finally {
        stack.remove();
    }
});
