/** Patch day: `pulumi-mesos reboot` on a site with work. The tests go on from each other. */
import type { HostResult } from "../../operations/reboot/run";
import { ChangingSite } from "../e2e/support/changingSite";
import { agentIds, agents, operatorCall } from "../e2e/support/endpoints";
import { History } from "../e2e/support/history";
import { AGENTS, HOSTS, lab, on, powerOn, QUORUM, tryOn } from "../e2e/support/hosts";
import { healthy } from "../e2e/support/site";
import { declare, failingUp, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually } from "../e2e/support/steps";
import { tryVerb } from "../e2e/support/verbs";

startFrom(asProgram());

const [FIRST, SECOND, THIRD] = AGENTS;
const site = new ChangingSite();

async function reboot(
    ...args: string[]
): Promise<{ code: number | null; text: string; results: Record<string, string> }> {
    const { code, text, stdout } = await tryVerb("reboot", "--json", ...args);
    const { hosts } = JSON.parse(stdout || "{}") as { hosts?: HostResult[] };
    return { code, text, results: Object.fromEntries((hosts ?? []).map(({ host, result }) => [host, result])) };
}

const markBoots = (): Promise<unknown> => Promise.all(HOSTS.map((host) => on(host, "touch /run/this-boot")));

async function listRebooted(): Promise<string[]> {
    const marks = await Promise.all(HOSTS.map((host) => tryOn(host, "test -e /run/this-boot")));
    return HOSTS.filter((_, index) => marks[index]?.code === 1);
}

beforeEach(() => markBoots());

test("a pinned Mesos is held, until the pin is removed", async () => {
    const version = await on(FIRST, "dpkg-query -W -f '${Version}' mesos");
    const listHeld = async (): Promise<string> => (await on(FIRST, "apt-mark showhold")).trim();
    declare((one) => Object.assign(one["distribution"] as object, { version }));
    await up();
    expect(await listHeld()).toBe("mesos");
    await on(FIRST, "apt-mark unhold mesos");
    expect(await up("--refresh")).toContain(`${FIRST}: package mesos is pinned, but not held`);
    expect(await listHeld()).toBe("mesos");
    declare();
    await up();
    expect(await listHeld()).toBe("");
});

test("a package that leaves a pool restarts its agents, as the preview says", async () => {
    declare((one) => Object.assign(one.pools["relval"] ?? {}, { packages: ["sed"] }));
    await up();
    declare();
    expect(await up()).toContain(`${THIRD}: unit mesos-agent.service restarted`);
});

test("up does not wait for the time-out of a program that ends after each start", async () => {
    declare((one) =>
        Object.assign(one.pools["relval"] ?? {}, { healthTimeoutSec: 600 }, { flags: { modules: "file:///missing" } }),
    );
    expect(await failingUp()).toMatch(
        /mesos-agent.service exits after each start, and was restarted \d times[^]*missing/,
    );
    await site.start();
    await site.waitUntilWorking();
});

test("all hosts reboot in turn, the leading master last of the servers; the quorums stand, and no drift is left", async () => {
    const [{ leader }, ids] = [await healthy(), await agentIds()];
    let output = "";
    const history = await History.during(async () => {
        const { code, text } = await reboot("--all", "--run", "echo patched >>/var/tmp/patches");
        expect({ code, text }).toMatchObject({ code: 0 });
        output = text;
    });
    const order = Array.from(output.matchAll(/^(\S+): reboots$/gm), ([, host]) => host);
    expect(order.slice(2)).toEqual([leader, ...AGENTS]);
    expect(await listRebooted()).toEqual([...HOSTS]);
    for (const host of HOSTS) expect(await on(host, "cat /var/tmp/patches; rm /var/tmp/patches")).toBe("patched\n");
    expect(history.fewestServing("mesos-master")).toBeGreaterThanOrEqual(2);
    expect(history.longestWithoutLeader("zookeeper")).toBeLessThan(10_000);
    expect(await agentIds()).toEqual(ids);
    await up("--refresh", "--expect-no-changes");
    await site.expectConverged();
});

test("it stops at a command that fails, and resumes there", async () => {
    const args = [
        "build",
        "relval",
        "--run",
        "echo run >>/var/tmp/runs; test ! -e /var/tmp/broken || { echo no mirror; exit 7; }",
    ];
    await on(SECOND, "touch /var/tmp/broken");
    const first = await reboot(...args);
    expect(first).toMatchObject({
        code: 1,
        results: { [FIRST]: "rebooted", [SECOND]: "failed", [THIRD]: "not begun" },
    });
    expect(first.text).toContain(`${SECOND}: --run: exit status 7\nno mirror`);
    expect((await agents())?.find(({ hostname }) => hostname === SECOND)?.active).toBe(false);

    await on(SECOND, "rm /var/tmp/broken");
    const second = await reboot(...args);
    expect(second).toMatchObject({
        code: 0,
        results: { [FIRST]: "done before", [SECOND]: "rebooted", [THIRD]: "rebooted" },
    });
    const counts = await Promise.all(AGENTS.map((host) => on(host, "wc -l </var/tmp/runs; rm /var/tmp/runs")));
    expect(counts.map(Number)).toEqual([1, 2, 1]);
    await up("--refresh", "--expect-no-changes");
});

test("a run with other names does not resume an unfinished one", async () => {
    const command = ["--if-needed", "--run", "test ! -e /var/tmp/broken"];
    await on(SECOND, "touch /var/tmp/broken");
    expect(await reboot("build", ...command)).toMatchObject({ code: 1 });
    expect((await reboot("build", ...command)).text).toMatch(/done before, at \d{4}-/);
    // The host that may still be drained goes first, and fails again.
    expect((await reboot("build", "--afresh", ...command)).results).toEqual({
        [FIRST]: "not begun",
        [SECOND]: "failed",
    });
    expect((await reboot(FIRST, ...command)).results[FIRST]).toBe("no reboot needed");
    await on(SECOND, "rm /var/tmp/broken");
    expect(await reboot("build", ...command)).toMatchObject({ code: 0 });
});

test("of two reboots that start together, one is refused", async () => {
    const runs = await Promise.all([reboot(QUORUM[0], "--run", "sleep 15"), reboot(QUORUM[1], "--run", "sleep 15")]);
    expect(runs.map(({ code }) => code).sort()).toEqual([0, 1]);
    expect(runs.find(({ code }) => code === 1)?.text).toContain('locked by "reboot"');
    expect(await listRebooted()).toHaveLength(1);
});

/** @returns once the command runs on the drained host, where it waits until /run/waiting is removed */
async function startWaitingReboot(): Promise<{ ended: ReturnType<typeof reboot> }> {
    const ended = reboot(FIRST, "--run", "touch /run/waiting; while test -e /run/waiting; do sleep 1; done");
    await eventually(
        "the command runs",
        async () => (await tryOn(FIRST, "test -e /run/waiting")).code === 0 || undefined,
        { timeoutSec: 300, everyMs: 1000 },
    );
    return { ended };
}

test("up is refused during a reboot, also in plain Pulumi, until the lock is taken away", async () => {
    const { ended } = await startWaitingReboot();
    expect((await tryVerb("up", "--refresh", "--yes")).text).toContain('locked by "reboot"');
    expect(await failingUp("--refresh")).toContain('locked by "reboot"');
    expect((await agents())?.find(({ hostname }) => hostname === FIRST)?.active).toBe(false);
    expect(await tryVerb("unlock")).toMatchObject({ code: 1 });
    expect(await tryVerb("unlock", "--force")).toMatchObject({ code: 0 });
    expect((await ended).text).toContain('was taken by "unlock --force"');
    await on(FIRST, "rm /run/waiting");
    expect(await tryVerb("up", "--refresh", "--yes", "--skip-preview")).toMatchObject({ code: 0 });
    expect(await listRebooted()).toEqual([]);
});

test("an agent that is reactivated during the command is drained again", async () => {
    const { ended } = await startWaitingReboot();
    const id = (await agents())?.find(({ hostname }) => hostname === FIRST)?.id;
    await operatorCall("REACTIVATE_AGENT", { reactivate_agent: { agent_id: { value: id } } });
    await on(FIRST, "rm /run/waiting");
    const { code, text } = await ended;
    expect(text).toMatch(/runs the command[^]*drained[^]*: reboots/);
    expect(code).toBe(0);
});

test("--if-needed reboots only the hosts that ask for it, or whose services have new packages", async () => {
    await on(FIRST, "touch /run/reboot-required");
    // As after an upgrade of one of its packages.
    await on(THIRD, "echo older >/var/lib/pulumi-mesos/units/mesos-agent.service");
    expect(await reboot("--all", "--if-needed")).toMatchObject({ code: 0, results: { [SECOND]: "no reboot needed" } });
    expect(await listRebooted()).toEqual([FIRST, THIRD]);
    expect(await reboot(SECOND, "--if-needed", "--run", "true")).toMatchObject({ code: 0 });
    expect(await listRebooted()).toEqual([FIRST, THIRD]);
    await up("--refresh", "--expect-no-changes");
});

test("while a server is down, no other one is rebooted", async () => {
    await lab("power-cut", QUORUM[2]);
    const { code, text } = await reboot(QUORUM[1]);
    await powerOn(QUORUM[2]);
    expect(text).toContain(`without ${QUORUM[1]} the quorum would be lost`);
    expect([code, await listRebooted()]).toEqual([1, [QUORUM[2]]]);
});
