/** The program of a step is killed, as by the plugin `command`. As under sshd, the host's commands outlive their client. */
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { formatSettings, type StepSettings, stepVariables } from "../../../../clients/setup/step";
import { bundlePath } from "../../../support/bundles";
import { hostTest } from "../../../support/hostTest";

const SSH = `#!/bin/sh
[ "$1" != -G ] || exit 0
for command; do :; done
echo $$ >client
echo "$command" >>commands
exec setsid -fw sh -c "$(echo "$command" | sed "s|/var/lib/pulumi-mesos|$PWD|")"
`;
const SCRIPT =
    "echo begin >>log; for i in $(seq 600); do [ -e finish -o ! -e log ] && break; sleep 0.1; done; echo end >>log; [ ! -e fail ]";

jest.setTimeout(120_000);
const withLocks = hostTest("timeout", "flock", "setsid");
let folder: string;
const read = (name: string): string => readFileSync(join(folder, name), "utf8");
const touch = (name: string): void => writeFileSync(join(folder, name), "");

beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "setup-"));
    writeFileSync(join(folder, "ssh"), SSH, { mode: 0o755 });
    touch("log");
});
afterEach(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

async function waitFor(file: string, content: string): Promise<void> {
    for (let round = 0; round < 1000 && !read(file).includes(content); round++) await sleep(50);
    expect(read(file)).toContain(content);
}

function start(action: string, changes: Partial<StepSettings> = {}, script = SCRIPT) {
    const settings = { host: "w1", step: "disk", cluster: "c", version: 1, timeoutSec: 90, secrets: [], undo: script };
    const env = {
        PATH: `${folder}:${process.env["PATH"] ?? ""}`,
        ...formatSettings({ ...settings, ...changes }),
        [stepVariables.connection]: '{"address": "127.0.0.1"}',
    };
    const child = spawn(process.execPath, [bundlePath("setup"), action], { cwd: folder, env });
    child.stdin.end(script);
    return { child, output: text(child.stdout) };
}

async function cancel(action: string): Promise<{ output: Promise<string> }> {
    const run = start(action);
    await waitFor("log", "begin");
    run.child.kill("SIGKILL");
    return run;
}

withLocks.each(["run", "undo"])("a cancelled %s finishes, and is not repeated", async (action) => {
    const { output } = await cancel(action);
    touch("finish");
    expect(await output).toContain("setup step disk has finished");
    expect(statSync(join(folder, "setup/disk")).mode & 0o077).toBe(0);
    expect(await start(action).output).toMatch(action === "run" ? / recorded\n$/ : /^$/);
    expect(read("log")).toBe("begin\nend\n");
    // As with --replace.
    await start("run").output;
    expect(read("log")).toBe("begin\nend\n".repeat(2));
});

withLocks("a cancelled script that fails is reported, and runs again", async () => {
    const { output } = await cancel("run");
    touch("fail");
    touch("finish");
    expect(await output).toContain("exit status 1");
    await start("run").output;
    expect(read("log")).toBe("begin\nend\n".repeat(2));
});

withLocks.each([
    ["the same step takes its result", "run", {}, 1],
    ["a new version waits for it", "run", { version: 2 }, 2],
    ["a renamed step waits for it", "run", { step: "other" }, 2],
    ["undo waits for it", "undo", {}, 2],
])("a script has lost its connection: %s", async (_, action, changes, runs) => {
    const first = await cancel("run");
    process.kill(Number(read("client")), "SIGKILL");
    expect(await start(action, { ...changes, timeoutSec: 1 }).output).toContain("is still running");
    touch("commands");
    const second = start(action, changes);
    await waitFor("commands", "sh -s");
    touch("finish");
    await Promise.all([first.output, second.output]);
    expect(read("log")).toBe("begin\nend\n".repeat(runs));
});

withLocks("a daemon that a script starts does not keep the lock", async () => {
    await start("run", {}, `(${SCRIPT}) &`).output;
    expect(await start("run", {}, "! grep end log").output).toContain("recorded");
    // The daemon must not write to the folder while it is being removed.
    touch("finish");
    await waitFor("log", "end");
});
