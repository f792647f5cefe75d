/** The script of a worker's task in a real shell, around scripts that stand for workers. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Manager } from "../../../../workloads/workQueue/program/records";
import type { Size } from "../../../../workloads/workQueue/program/sizes";
import { describeWorkerTask } from "../../../../workloads/workQueue/program/task";
import { createWorkerId } from "../../../../workloads/workQueue/program/workers";
import { until } from "../../../support/until";
import { createConfig, RECORDS, SAME, toManager, VERSION_TEXTS } from "../../../unit/workloads/workQueue/samples";

const CONNECTED = "echo connected to manager m:9123 via local address h:1";
const top = mkdtempSync(join(tmpdir(), "workers-"));
afterAll(() => rmSync(top, { recursive: true, maxRetries: 3 }));

interface TaskOptions {
    readonly id?: string;
    readonly lifeSec?: number;
    readonly manager?: Manager;
    readonly path?: string;
    readonly hostCache?: string;
}

/** @param body of the worker's script */
function startTask(
    body: string,
    {
        id = "small.1.p",
        lifeSec,
        manager = toManager({ ...SAME, version: "" }),
        hostCache,
        path = process.env["PATH"],
    }: TaskOptions = {},
) {
    const dir = mkdtempSync(join(top, "sandbox-"));
    const worker = join(dir, "worker");
    writeFileSync(worker, `#!/bin/sh\n${body}\n`, { mode: 0o755 });
    const config = createConfig({ [manager.system === "TaskVine" ? "vineWorker" : "worker"]: worker, lifeSec });
    const { command } = describeWorkerTask(id, "p", config.sizes[0] as Size, config, manager);
    // A file, as in a sandbox: the supervisor's loops would keep a pipe open for some seconds after the task's end.
    const stderr = openSync(join(dir, "stderr"), "w");
    const child = spawn("/bin/sh", ["-c", command?.value ?? ""], {
        env: { PATH: path, MESOS_SANDBOX: dir, WORKER_HOST_CACHE: hostCache },
        stdio: ["ignore", "ignore", stderr],
    });
    closeSync(stderr);
    return {
        child,
        status: once(child, "exit").then(([code]) => code as number),
        read: (name: string): string => (existsSync(join(dir, name)) ? readFileSync(join(dir, name), "utf8") : ""),
    };
}

test.concurrent.each([
    ["has reached its manager", 0, CONNECTED],
    ["has never reached its manager", 75, "echo using workspace"],
    ["fails after reaching its manager", 3, `${CONNECTED}; exit 3`],
    ["fails before", 127, "exit 127"],
])("the task of a worker that %s ends with %d", async (_, expected, body) => {
    expect(await startTask(body).status).toBe(expected);
});

test.concurrent.each([
    ["debian", "debian", 0],
    ["debian", "workQueue716", 76],
    ["workQueue716", "debian", 76],
    ["workQueue716", "workQueue716", 0],
    ["vine710", "vine716", 76],
    ["vine716", "vine710", 76],
    ["vine716", "vine716", 0],
] as const)("the task of a worker %s for a manager %s ends with %d", async (release, manager, expected) => {
    const body = `[ "$1" != --version ] || exec echo '${VERSION_TEXTS[release]}'; echo connected to manager "$@"`;
    const { status, read } = startTask(body, { manager: toManager(RECORDS[manager]) });
    expect(await status).toBe(expected);
    // vine_worker would delete the sandbox.
    if (expected === 0) expect(read("worker.log")).toContain(manager.startsWith("vine") ? "-s workspace" : "-s .");
});

test.concurrent.each([
    [true, 78, "setsid is missing"],
    [false, 3, "the worker's last words"],
])("without setsid, a task that must finish its jobs (%p) ends with %d and says why", async (canFinish, code, text) => {
    const path = mkdtempSync(join(top, "bin-"));
    spawnSync("/bin/sh", ["-c", 'for name in sleep tail grep; do ln -s "$(command -v $name)" .; done'], { cwd: path });
    const id = createWorkerId("small", "1", "p", Date.now(), canFinish);
    const { status, read } = startTask(`echo "the worker's last words"; exit 3`, { id, path });
    expect([await status, read("stderr")]).toEqual([code, expect.stringContaining(text)]);
});

test.concurrent.each([
    [top, top],
    [join(top, "missing"), "unset"],
])("jobs get the host's cache only if the agent has the folder", async (hostCache, expected) => {
    const { status, read } = startTask(`${CONNECTED}; echo "\${WORKER_HOST_CACHE-unset}" >cache`, { hostCache });
    expect([await status, read("cache")]).toEqual([0, `${expected}\n`]);
});

test.concurrent("the task ends an idle worker on SIGTERM, and waits for it", async () => {
    const { child, status, read } = startTask(
        `trap 'kill $!; echo bye >said; exit 9' TERM\nsleep 50 &\n${CONNECTED}\nwait`,
    );
    await until(() => read("worker.log") !== "");
    child.kill("SIGTERM");
    expect([await status, read("said")]).toEqual([0, "bye\n"]);
});

// The script looks at the worker's age every two seconds.
test.concurrent.each([undefined, 600])("with lifeSec %p, the task lets its worker end by itself", async (lifeSec) => {
    const { status, read } = startTask(`${CONNECTED}; sleep 2.5; echo done >events`, { lifeSec });
    expect([await status, read("events"), read("leaving.log")]).toEqual([0, "done\n", ""]);
});
