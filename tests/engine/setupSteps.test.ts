/** The site's own scripts, through the real engine and the plugin `command`. A program in place of `ssh` runs them on this machine. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { shared } from "./shared";
import { type Site, siteOf, Stack } from "./stack";

const lab = siteOf("lab/Pulumi.lab.yaml");
const pools = lab["pools"] as Record<string, object>;
const secret = "hunter2-and-more";

/** The last two arguments of ssh are the address and the command. */
const ssh = `#!/bin/sh
for argument; do address=$command; command=$argument; done
ADDRESS=$address exec sh -c "$(echo "$command" | sed "s|/var/lib/pulumi-mesos|$FAKE_HOSTS|")"
`;

/** Notes what runs where the fake hosts note what is done to them. */
const note = (text: string): string => `echo "${text}" >>"$FAKE_HOSTS/log"\n`;
const first = { name: "kernel", script: note("kernel on $ADDRESS") };
const second = {
    name: "cvmfs",
    script: note("cvmfs by $PROXY"),
    undo: note("undo cvmfs"),
    environment: { PROXY: "squid", TOKEN: "${secret:token}" },
};

interface Resource {
    readonly type: string;
    readonly inputs: object;
    readonly outputs: object;
}

const siteWith = (setup: object[], more: object = {}, changes: Site = {}): Site => ({
    ...lab,
    ...changes,
    pools: { ...pools, relval: { ...pools["relval"], ...more, setup } },
});

let stack: Stack;

beforeAll(() => {
    stack = new Stack(siteWith([first, second]));
    mkdirSync(stack.tools);
    writeFileSync(join(stack.tools, "ssh"), ssh);
    chmodSync(join(stack.tools, "ssh"), 0o755);
    expect(stack.pulumi("config", "set", "-s", "test", "--secret", "token", secret).ok).toBe(true);
});
afterAll(() => stack.remove());

const stepsIn = (lines: readonly string[]): string[] => lines.filter((line) => /^(kernel|cvmfs|undo)/.test(line));

test("steps run once, in order, before the services of the host, and their secrets are hidden", () => {
    const up = stack.up("--diff");
    expect([up.ok, up.text]).toEqual([true, expect.any(String)]);
    const done = stack.done();
    expect(stepsIn(done)).toEqual([expect.stringMatching(/^kernel on \d/), "cvmfs by squid"]);
    expect(done.indexOf("cvmfs by squid")).toBeLessThan(done.indexOf("converge pool/relval bm6"));
    const state = stack.pulumi("stack", "export", "-s", "test").text;
    expect(`${up.text}${state}`).not.toContain(secret);
    const { deployment } = JSON.parse(state) as { deployment: { resources: Resource[] } };
    const steps = deployment.resources.filter(({ type }) => type === "command:local:Command");
    expect(steps).toHaveLength(2);
    // A colleague's checkout lies elsewhere.
    for (const { inputs, outputs } of steps)
        expect(JSON.stringify([inputs, outputs])).not.toContain(join(__dirname, "..", ".."));
    expect(stack.up("--expect-no-changes").ok).toBe(true);
    expect(stack.done()).toEqual([]);
});

test("only a step that changes runs again; another connection runs nothing", () => {
    const changed = { ...second, environment: { ...second.environment, PROXY: "other" } };
    const ssh = { ...(lab["ssh"] as object), port: 2222 };
    stack.declare(siteWith([first, changed], {}, { ssh }));
    const report = JSON.parse(stack.tool("report", "--look", "no", "--json", "-").stdout) as { setup: object[] };
    expect(report.setup).toEqual([
        { step: "kernel", hosts: ["bm6"], action: "keep", lines: [] },
        { step: "cvmfs", hosts: ["bm6"], action: "run", lines: ["-PROXY=squid", "+PROXY=other"] },
    ]);
    expect(stack.up().ok).toBe(true);
    expect(stepsIn(stack.done())).toEqual(["cvmfs by other"]);
    stack.declare(siteWith([{ ...first, version: 2 }, changed], {}, { ssh }));
    expect(stack.up().ok).toBe(true);
    expect(stepsIn(stack.done())).toEqual([expect.stringMatching(/^kernel/)]);
});

test("a failed step stops the host's services and shows its output; the next up tries again", () => {
    const script = `${note("cvmfs tries")}echo "no proxy for $TOKEN"\ntest -e "$FAKE_HOSTS/ready"\n`;
    stack.declare(siteWith([first, { ...second, script }], { attributes: { rack: "r9" } }));
    const { ok, text } = stack.up();
    expect(ok).toBe(false);
    expect(text).toContain("bm6: setup step cvmfs: exit status 1\n");
    expect(text).toContain("no proxy for [secret]");
    expect(text).not.toContain(secret);
    expect(stack.done().filter((line) => /cvmfs|bm6/.test(line))).toEqual(["cvmfs tries"]);
    writeFileSync(join(stack.hosts, "ready"), "");
    expect(stack.up().ok).toBe(true);
    const done = stack.done();
    expect(done.indexOf("cvmfs tries")).toBeGreaterThanOrEqual(0);
    expect(done.indexOf("cvmfs tries")).toBeLessThan(done.indexOf("converge pool/relval bm6"));
});

test("a step that is removed runs its undo script", () => {
    stack.declare(siteWith([first], { attributes: { rack: "r9" } }));
    expect(stack.up().ok).toBe(true);
    expect(stepsIn(stack.done())).toEqual(["undo cvmfs"]);
    stack.declare(siteWith([], { attributes: { rack: "r9" } }));
    expect(stack.up().ok).toBe(true);
    expect(stack.done()).toEqual([]);
});

test("a step whose host does not answer stays pending with the host's services, and runs in the next up that reaches it", () => {
    const useSsh = (program: string): void => writeFileSync(join(stack.tools, "ssh"), program);
    stack.declare(siteWith([first]));
    expect(stack.up().ok).toBe(true);
    stack.done();

    useSsh("#!/bin/sh\necho 'ssh: connect to host port 22: No route to host' >&2\nexit 255\n");
    stack.declare(siteWith([first, second], { gcDelayHours: 48, maxUnreachable: 0 }));
    expect(stack.up()).toEqual({
        ok: false,
        text: expect.stringContaining("maxUnreachable of pool/relval is 0") as string,
    });
    stack.declare(siteWith([first, second], { gcDelayHours: 48 }));
    const { ok, text } = stack.up();
    expect(text).toMatch(/warning: bm6: setup step cvmfs stays pending: cannot reach/);
    expect(text).toContain("bm6: the change of pool/relval stays pending: one of its setup steps is pending");
    expect([ok, stack.done()]).toEqual([true, []]);

    useSsh(ssh);
    expect(stack.up().ok).toBe(true);
    expect(stack.done()).toEqual(["cvmfs by squid", "converge pool/relval bm6"]);
    expect(stack.up("--expect-no-changes").ok).toBe(true);
});

test("after Ctrl-C the run waits for a script, and the next one records it; ssh finds a file of the project", async () => {
    // The script goes on until the plugin has killed its child, whose id is the last argument of the parent of ssh.
    const child = "export CHILD=$(ps -o args= -p $PPID | awk '{print $NF}')";
    const keys = 'for argument; do case $argument in UserKnownHostsFile=*) export KEYS="${argument#*=}";; esac; done';
    writeFileSync(
        join(stack.tools, "ssh"),
        ssh.replace("\n", () => `\n${child}\n${keys}\n`),
    );
    writeFileSync(join(stack.dir, "known_hosts"), "ours");
    const wait = 'touch "$FAKE_HOSTS/begun"; for i in $(seq 600); do kill -0 $CHILD || break; sleep 0.1; done\n';
    const slow = { ...first, script: wait + note("kernel with $(eval cat $KEYS)") };
    stack.declare(siteWith([slow, second], { gcDelayHours: 48 }, { ssh: { knownHostsFile: "known_hosts" } }));
    const engine = spawn(shared().pulumi, ["up", "-s", "test", "--yes", "--skip-preview"], {
        cwd: stack.dir,
        env: stack.env(),
    });
    const ended = once(engine, "close");
    let text = "";
    engine.stdout.on("data", (data) => (text += String(data)));
    while (engine.exitCode === null && !existsSync(join(stack.hosts, "begun"))) await sleep(100);
    engine.kill("SIGINT");
    await ended;
    expect(text).toContain("bm6: setup step kernel has finished");
    expect(stepsIn(stack.done())).toEqual(["kernel with ours"]);
    expect(stack.up().ok).toBe(true);
    expect(stepsIn(stack.done())).toEqual([]);
});
