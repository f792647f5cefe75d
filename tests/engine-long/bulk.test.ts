/** A pool's flag on a large site, where the engine writes the state only at its end. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { writeLockSsh } from "../fakes/lockHosts";
import { hostTest } from "../support/hostTest";
import { Team } from "../support/team";
import { Command, COMMAND_FILE, type Outcome } from "../engine/command";
import { type Site, Stack } from "../engine/stack";

const AGENTS = Array.from({ length: 100 }, (_, index) => `w${index + 1}`);
const FLAGS_FILE = "/etc/mesos/agent.env";

const siteWith = (gcDiskHeadroom: number, agents = AGENTS.length): Site => ({
    cluster: "large",
    distribution: { kind: "apt", package: "mesos" },
    hosts: {
        "m[1-3]": { kind: "bareMetal", address: "10.29.0.[1-3]" },
        [`w[1-${agents}]`]: { kind: "bareMetal", address: `10.30.0.[1-${agents}]` },
    },
    zookeeper: { members: { m1: 1, m2: 2, m3: 3 } },
    masters: { members: ["m[1-3]"] },
    pools: {
        all: {
            hosts: [`w[1-${agents}]`],
            resources: { cpus: 4, memMiB: 8000, diskMiB: 50_000 },
            maxUnavailable: 20,
            gcDiskHeadroom,
        },
    },
});

const stack = new Stack(siteWith(0.11), { hasOwnProcesses: true });
const startUp = (...args: string[]): Command => new Command(["up", "--yes", ...args], stack.dir, stack.env());
const readState = (): string => readFileSync(join(stack.dir, "state/.pulumi/stacks/pulumi-mesos/test.json"), "utf8");
const countMarks = (): number => readState().split('"refreshBeforeUpdate":').length - 1;
const listHostsWith = (value: number): string[] =>
    AGENTS.filter((host) => stack.readFile(host, FLAGS_FILE).includes(`GC_DISK_HEADROOM=${value}\n`));

/** @param answer is called when the question is shown */
async function upInTerminal(answer: () => string): Promise<Outcome> {
    const line = `"${process.execPath}" "${COMMAND_FILE}" up -s test --diff`;
    const child = spawn("script", ["-qec", line, "/dev/null"], { cwd: stack.dir, env: stack.env(), timeout: 300_000 });
    let text = "";
    child.stdout.on("data", (data: Buffer) => {
        text += data.toString();
        if (text.endsWith("[y/N/details] ")) child.stdin.write(`${answer()}\n`);
    });
    await once(child, "close");
    return { status: child.exitCode, text };
}

beforeAll(() => writeLockSsh(stack.tools));
beforeAll(() =>
    new Command(["up", "--skip-preview"], stack.dir, { ...stack.env(), PULUMI_SKIP_CHECKPOINTS: "true" }).succeed(),
);
afterAll(() => stack.remove());

test("a run that ends records every host, and leaves no mark", async () => {
    stack.declare(siteWith(0.12));
    expect(await startUp().succeed()).toContain("100 updated: agent-w");
    expect(listHostsWith(0.12)).toEqual(AGENTS);
    expect(countMarks()).toBe(0);
    expect(readState()).not.toMatch(/headroom\W+0\.11|__unfinished/i);
});

test("a killed run has written only its marks", async () => {
    const hold = join(stack.hosts, "w50.json.hangs");
    writeFileSync(hold, "");
    stack.done();
    writeFileSync(join(stack.hosts, "log"), "");
    stack.declare(siteWith(0.13));
    const up = startUp();
    const isHeld = (): boolean => readFileSync(join(stack.hosts, "log"), "utf8").includes(" w50\n");
    for (let round = 0; round < 1500 && !isHeld(); round++) await sleep(200);
    up.kill();
    await up.ended;
    rmSync(hold);
    expect(listHostsWith(0.13)).toContain("w50");
    expect(readState()).not.toContain("HEADROOM=0.13");
    expect(countMarks()).toBe(AGENTS.length);
});

test("a revert changes back exactly the hosts that the killed run has changed", async () => {
    const changed = listHostsWith(0.13).filter((host) => host !== "w50");
    stack.setDead("w50", true);
    stack.declare(siteWith(0.12));
    stack.done();
    expect(await startUp().succeed()).toContain("1 pending: agent-w50");
    expect(
        stack
            .done()
            .map((line) => line.split(" ").at(-1))
            .sort(),
    ).toEqual(changed.sort());
    expect(listHostsWith(0.13)).toEqual(["w50"]);
});

test("a host that was down meanwhile follows, even with plain Pulumi", () => {
    stack.setDead("w50", false);
    expect(stack.up()).toMatchObject({ ok: true });
    expect(listHostsWith(0.12)).toEqual(AGENTS);
    expect(countMarks()).toBe(0);
});

hostTest("script")("a declined update changes nothing", async () => {
    const before = readState();
    stack.declare(siteWith(0.14));
    const { status, text } = await upInTerminal(() => "n");
    expect([status, text]).toEqual([1, expect.stringContaining("confirmation declined")]);
    expect(readState()).toBe(before);
});

hostTest("script")("a warning names the change that makes the run slow", async () => {
    stack.declare(siteWith(0.14, 101));
    const { text } = await upInTerminal(() => "n");
    const manual = readFileSync(join(__dirname, "../../docs/large-sites.md"), "utf8");
    const [warning = "no warning"] = /warning: the whole state.*\r\n.*/.exec(text) ?? [];
    expect(manual).toContain(warning.replace("\r", ""));
});

hostTest("script")("a host that is declared after the preview is not created without a record", async () => {
    stack.declare(siteWith(0.14));
    const { text } = await upInTerminal(() => {
        stack.declare(siteWith(0.14, 101));
        return "y";
    });
    // Its agent waits for its certificate and for the rules of all hosts.
    expect(text).toMatch(/(mesos-w101|firewall-\w+) was not changed, because the preview did not show this change/);
    expect(stack.done().join()).not.toContain("w101");
    expect(countMarks()).toBe(0);
});

test("a pipeline updates in bulk too, and still repairs a host that was changed by hand", async () => {
    stack.declare(siteWith(0.15));
    stack.editFile("w7", "/etc/systemd/system/mesos-agent.service.d/reconnect.conf", "tampered");
    const team = new Team({ folder: stack.dir, stack: "test", env: stack.env() });
    await team.start();
    try {
        expect(await team.accept(await team.startJob(["deploy"]).ended).succeed()).toContain("## Deployed test");
    } finally {
        await team.stop();
    }
    expect(listHostsWith(0.15)).toEqual(AGENTS);
    expect(readFileSync(join(stack.hosts, "w7.json"), "utf8")).not.toContain("tampered");
    const { text } = stack.pulumi("stack", "history", "-s", "test", "--json", "--page-size=1");
    expect(text).toContain('PULUMI_SKIP_CHECKPOINTS": "true"');
    expect(countMarks()).toBe(0);
});
