/** Anybody can announce a campaign's project in the catalog. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { markOfHost } from "../../../../programs/service/managerMark";
import { QueueWatcher } from "../../../../workloads/workQueue/program/queueWatcher";
import type { Manager } from "../../../../workloads/workQueue/program/records";
import { describeWorkerTask } from "../../../../workloads/workQueue/program/task";
import { FakeCatalog, FakeManager } from "../../../fakes/workqueue";
import { until } from "../../../support/until";
import { createConfig, SAME } from "./samples";

const PROJECT = "production-mc";
const SIZE = { name: "small", cores: 1, cpus: 1, memMiB: 4000, diskMiB: 5000, gpus: 0 };
const folder = mkdtempSync(join(tmpdir(), "declared-managers-"));
const own = {
    user: "task-campaign-7",
    passwordFile: join(folder, "password"),
    passwordFileOnAgents: "/etc/mesos-workers/production-mc.password",
    hostCache: "/var/cache/mesos-workers.d/production-mc",
};
const servers: { stop(): Promise<void> }[] = [];
afterEach(() => Promise.all(servers.splice(0).map((server) => server.stop())));
afterAll(() => rmSync(folder, { recursive: true }));

async function startManager(password: string): Promise<FakeManager> {
    const manager = await FakeManager.start(password);
    manager.queue = [{ ...SAME, project: PROJECT }];
    servers.push(manager);
    return manager;
}

/** With the mark of the campaign's host, which is no secret. */
const announce = (port: number, more: object = {}): object => ({
    ...{ ...SAME, project: PROJECT, port, priority: markOfHost("127.0.0.1") },
    ...{ lastheardfrom: Math.floor(Date.now() / 1000) + 60, ...more },
});

async function watch(port: number, ...records: object[]): Promise<QueueWatcher> {
    const catalog = await FakeCatalog.start();
    servers.push(catalog);
    catalog.records = records;
    const managersFile = join(folder, "managers.json");
    writeFileSync(managersFile, JSON.stringify({ [PROJECT]: { host: "127.0.0.1", port, own } }));
    writeFileSync(own.passwordFile, "own");
    return new QueueWatcher({
        catalogs: [catalog.address],
        projects: /./,
        staleSec: 180,
        password: "site",
        managersFile,
    });
}

const isServed = async (watcher: QueueWatcher): Promise<boolean> => (await watcher.readBacklogs()).length > 0;

test("only the declared port is asked, and its workers get the campaign's user and password, also in Docker", async () => {
    const [real, other] = [await startManager("own"), await startManager("site")];
    const records = [announce(other.port), announce(real.port, { address: "127.0.0.2" }), announce(real.port)];
    const watcher = await watch(real.port, ...records);
    await until(() => isServed(watcher));
    const backlogs = await watcher.readBacklogs();
    expect([backlogs.map(({ manager }) => manager.addresses), other.connections]).toEqual([[[real.address]], 0]);

    const config = createConfig({
        passwordFile: "/etc/password",
        passwordFileOnAgents: "/etc/mesos-workers/password",
        hostCache: "/var/cache/mesos-workers",
        container: { image: "worker" },
        setsDockerUser: true,
    });
    const task = describeWorkerTask("id", PROJECT, SIZE, config, backlogs[0]?.manager as Manager);
    expect(task.command?.user).toBe(own.user);
    expect(task.command?.value).toMatch(new RegExp(`-P ${own.passwordFileOnAgents} 127.0.0.1 ${real.port}$`));
    expect(task.container).toMatchObject({
        docker: { parameters: expect.arrayContaining([{ key: "user", value: "mesos-task-user" }]) as unknown },
        volumes: [{ host_path: own.passwordFileOnAgents, mode: "RO" }, { host_path: own.hostCache }],
    });
    expect(JSON.stringify(task)).not.toContain("/etc/mesos-workers/password");
});

test.each<[string, (manager: FakeManager) => unknown]>([
    ["has the site's password", () => undefined],
    ["says nothing", (manager) => (manager.mute = true)],
    ["has closed", (manager) => manager.stop()],
])("a program at the declared port that %s gets no workers, whatever the catalog says", async (_, prepare) => {
    const manager = await startManager("site");
    const watcher = await watch(manager.port, announce(manager.port));
    await prepare(manager);
    expect(await isServed(watcher)).toBe(false);
    expect(watcher.managers).toMatchObject([{ waiting: 0, error: expect.any(String) as string }]);
});

test("the framework does not answer a challenge that it could have set", async () => {
    const manager = await startManager("own");
    manager.challenge = "framework-0123";
    const watcher = await watch(manager.port, announce(manager.port));
    await until(
        async () =>
            !(await isServed(watcher)) &&
            /replayed one of the framework's own authentication challenges/.test(watcher.managers[0]?.error ?? ""),
    );
    expect(manager.questions).toEqual([]);
});

test("a new password takes effect without a restart", async () => {
    const manager = await startManager("new");
    const watcher = await watch(manager.port, announce(manager.port));
    expect(await isServed(watcher)).toBe(false);
    writeFileSync(own.passwordFile, "new");
    await until(() => isServed(watcher));
});
