/** The site's own scripts, through the real engine and the plugin `command`. A program in place of `ssh` runs them on this machine. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { shared } from "./shared";
import { LAB, type Site, Stack, TOKEN } from "./stack";

const pools = LAB["pools"] as Record<string, object>;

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
    ...LAB,
    ...changes,
    pools: { ...pools, relval: { ...pools["relval"], ...more, setup } },
});

const stack = Stack.deployedLab();
const useSsh = (program: string): void => writeFileSync(join(stack.tools, "ssh"), program, { mode: 0o755 });

beforeAll(() => {
    mkdirSync(stack.tools);
    useSsh(ssh);
});
afterAll(() => stack.remove());

/** The hosts' rules follow the port of SSH, which these tests change. */
const readDone = (): string[] => stack.done().filter((line) => !line.startsWith("converge firewall"));
const stepsIn = (lines: readonly string[]): string[] => lines.filter((line) => /^(kernel|cvmfs|undo)/.test(line));

test("steps run once, in order, before the services of the host, and their secrets are hidden", () => {
    stack.declare(siteWith([first, second], { gcDelayHours: 24 }));
    const text = stack.deploy("--diff");
    const done = readDone();
    expect(stepsIn(done)).toEqual([expect.stringMatching(/^kernel on \d/), "cvmfs by squid"]);
    expect(done.indexOf("cvmfs by squid")).toBeLessThan(done.indexOf("converge pool/relval bm6"));
    expect(text + stack.readState()).not.toContain(TOKEN);
    const { checkpoint } = JSON.parse(stack.readState()) as { checkpoint: { latest: { resources: Resource[] } } };
    const steps = checkpoint.latest.resources.filter(({ type }) => type === "command:local:Command");
    expect(steps).toHaveLength(2);
    // A colleague's checkout lies elsewhere.
    for (const { inputs, outputs } of steps)
        expect(JSON.stringify([inputs, outputs])).not.toContain(join(__dirname, "..", ".."));
});

test("a step that fails stops the host's services and shows its output; another connection runs no other step", () => {
    const script = `${note("cvmfs tries")}echo "no proxy for $TOKEN"\nfalse\n`;
    const connection = { ssh: { ...(LAB["ssh"] as object), port: 2222 } };
    stack.declare(siteWith([first, { ...second, script }], { gcDelayHours: 48 }, connection));
    const { ok, text } = stack.up();
    expect(text).toContain("bm6: setup step cvmfs: exit status 1\n");
    expect(text).toContain("no proxy for [secret]");
    expect(text).not.toContain(TOKEN);
    expect([ok, readDone()]).toEqual([false, ["cvmfs tries"]]);
});

test("a step whose host does not answer stays pending with the host's services, and runs in the next up that reaches it", () => {
    const changed = { ...second, environment: { ...second.environment, PROXY: "other" } };
    useSsh("#!/bin/sh\necho 'ssh: connect to host port 22: No route to host' >&2\nexit 255\n");
    stack.declare(siteWith([first, changed], { gcDelayHours: 48, maxUnreachable: 0 }));
    expect(stack.up()).toEqual({
        ok: false,
        text: expect.stringContaining("maxUnreachable of pool/relval is 0") as string,
    });
    stack.declare(siteWith([first, changed], { gcDelayHours: 48 }));
    const text = stack.deploy();
    expect(text).toMatch(/warning: bm6: setup step cvmfs stays pending: cannot reach/);
    expect(text).toContain("bm6: the change of pool/relval stays pending: one of its setup steps is pending");
    expect(readDone()).toEqual([]);

    useSsh(ssh);
    stack.deploy();
    expect(readDone()).toEqual(["cvmfs by other", "converge pool/relval bm6"]);
});

test("after Ctrl-C the run waits for a script, and the next one records it and undoes a removed step; ssh finds a file of the project", async () => {
    // The script goes on until the plugin has killed its child, whose id is the last argument of the parent of ssh.
    const child = "export CHILD=$(ps -o args= -p $PPID | awk '{print $NF}')";
    const keys = 'for argument; do case $argument in UserKnownHostsFile=*) export KEYS="${argument#*=}";; esac; done';
    useSsh(ssh.replace("\n", () => `\n${child}\n${keys}\n`));
    writeFileSync(join(stack.dir, "known_hosts"), "ours");
    const wait = 'touch "$FAKE_HOSTS/begun"; for i in $(seq 600); do kill -0 $CHILD || break; sleep 0.1; done\n';
    const slow = { ...first, script: wait + note("kernel with $(eval cat $KEYS)") };
    const declare = (...steps: object[]): void =>
        stack.declare(siteWith(steps, { gcDelayHours: 48 }, { ssh: { knownHostsFile: "known_hosts" } }));
    declare(slow, second);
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
    expect(stepsIn(readDone())).toEqual(["kernel with ours"]);
    declare(slow);
    stack.deploy();
    expect(stepsIn(readDone())).toEqual(["undo cvmfs"]);
});
