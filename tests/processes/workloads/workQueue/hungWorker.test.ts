/** The script of a worker's task in a real shell, around programs that hang. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TaskStatus } from "../../../../clients/scheduler";
import { describeWorkerTask } from "../../../../workloads/workQueue/program/task";
import { WorkerTracker } from "../../../../workloads/workQueue/program/workerTracker";
import { hostTest } from "../../../support/hostTest";
import { until } from "../../../support/until";
import { createConfig, SAME, parseQueue, toManager } from "../../../unit/workloads/workQueue/samples";

const SIZE = { name: "small", cores: 1, cpus: 1, memMiB: 200, diskMiB: 100, gpus: 0 };
const folders: string[] = [];
const children: ChildProcess[] = [];

afterEach(() => {
    // The supervisor and its worker have a process group of their own.
    const supervisors = folders.map((folder) => Number(readFileSync(join(folder, ".supervisor"), "utf8")));
    for (const pid of [...children.splice(0).map((child) => child.pid), ...supervisors])
        try {
            if (pid) process.kill(-pid, "SIGKILL");
        } catch {
            // It has ended with all its processes.
        }
    for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, maxRetries: 3 });
});

/** Long pauses pass at once as soon as there is a file `hurry`. Each process notes them in a file of its own. */
const SLEEP = `#!/bin/sh
[ "$1" = 5 ] || [ "$1" = 30 ] || exec /bin/sleep "$@"
until [ -e hurry ]; do [ -e worker ] && /bin/sleep 0.2 || exit; done
echo >>ticks.$PPID
exec /bin/sleep 0.1
`;

/** @param body of a shell script that stands for the worker */
function startTask(body: string) {
    const dir = mkdtempSync(join(tmpdir(), "worker-"));
    folders.push(dir);
    const worker = join(dir, "worker");
    writeFileSync(worker, `#!/bin/sh\necho connected to manager\n${body}\n`, { mode: 0o755 });
    writeFileSync(join(dir, "sleep"), SLEEP, { mode: 0o755 });
    const { command } = describeWorkerTask(
        "small.1.p",
        "p",
        SIZE,
        createConfig({ worker, idleSec: 1 }),
        toManager({ ...SAME, version: "" }),
    );
    const child = spawn("/bin/sh", ["-c", command?.value ?? ""], {
        env: { ...process.env, MESOS_SANDBOX: dir, PATH: `${dir}:${process.env["PATH"] ?? ""}` },
        stdio: "ignore",
        detached: true,
    });
    children.push(child);
    const read = (name: string): string => (existsSync(join(dir, name)) ? readFileSync(join(dir, name), "utf8") : "");
    return {
        child,
        status: once(child, "exit").then(([code]) => code as number),
        hurry: () => writeFileSync(join(dir, "hurry"), ""),
        /** Seconds that each of the script's loops has counted, at least. */
        listTimes: () => readdirSync(dir).flatMap((name) => (name.startsWith("ticks.") ? 5 * read(name).length : [])),
    };
}

hostTest("python3")("a worker that hangs is ended, and one whose manager is only silent is not", async () => {
    const connections: Socket[] = [];
    const silent = createServer((socket) => connections.push(socket)).listen(0, "127.0.0.1");
    const leaving = createServer((socket) => connections.push(socket.destroy())).listen(0, "127.0.0.1");
    await Promise.all([once(silent, "listening"), once(leaving, "listening")]);
    const connectTo = (manager: typeof silent, then = "time.sleep(100)"): string =>
        `python3 -c "import os, socket, time; link = socket.create_connection(('127.0.0.1', ${(manager.address() as AddressInfo).port})); ${then}"`;
    try {
        const sound = [startTask(`exec ${connectTo(silent)}`), startTask(`${connectTo(silent)}; exit`)];
        const hung = [
            startTask(`exec ${connectTo(leaving)}`),
            startTask(`exec ${connectTo(silent, "os.kill(os.getpid(), 19)")}`),
            startTask("exec sleep 100"),
        ];
        await until(() => connections.length === 4);
        for (const task of [...sound, ...hung]) task.hurry();
        expect(await Promise.all(hung.map(({ status }) => status))).toEqual([77, 77, 77]);
        // The limit is 21 s.
        await until(() => sound.every(({ listTimes }) => listTimes().filter((sec) => sec > 40).length === 2));
        expect(sound.map(({ child }) => child.exitCode)).toEqual([null, null]);
    } finally {
        connections.forEach((socket) => socket.destroy());
        [silent, leaving].forEach((server) => server.close());
    }
});

test("the framework reports a hung worker, and one that Mesos has ended for its memory while its project runs", () => {
    const tracker = new WorkerTracker(createConfig());
    const backlogs = [{ project: "a", manager: toManager(SAME), queue: parseQueue({}), groups: [] }];
    const fail = (value: string, cause: Partial<TaskStatus>): void => {
        tracker.updateTask({ task_id: { value }, state: "TASK_RUNNING" }, 0);
        tracker.updateTask({ task_id: { value }, state: "TASK_FAILED", ...cause }, 1000);
    };
    fail("small.1-1.a", { reason: "REASON_CONTAINER_LIMITATION_MEMORY" });
    fail("small.2-1.a", { message: "Command exited with status 77" });
    tracker.setBacklogs(backlogs, 2000);
    expect(tracker.describeMemoryKills()).toEqual([expect.stringMatching(/^a: a worker of the size small has run/)]);
    expect(tracker.lastError).toBe("small.2-1.a: the worker hung and was ended");
    tracker.setBacklogs([], 3000);
    expect(tracker.describeMemoryKills()).toEqual([]);
});
