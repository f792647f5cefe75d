/** A campaign has moved, and its former host announces the same project to a real catalog. */
import { spawn } from "node:child_process";
import { QueueWatcher } from "../../../../workloads/workQueue/program/queueWatcher";
import type { Manager } from "../../../../workloads/workQueue/program/records";
import { workerArguments } from "../../../../workloads/workQueue/program/task";
import { campaignTest, installations, production } from "../../../support/campaignBed";
import { isListening } from "../../../support/ports";
import { until } from "../../../support/until";
import { createConfig } from "../../../unit/workloads/workQueue/samples";
import { PATIENCE_MS } from "./taskBed";

const SIZE = { name: "small", cores: 1, cpus: 1, memMiB: 4000, diskMiB: 5000, gpus: 0 };

for (const [index, installation] of installations.entries())
    campaignTest(
        `${installation}: only the declared host's manager gets workers, also after it has finished`,
        async (bed) => {
            // A catalog takes two ports and their UDP twins, so `reservePort` cannot serve it.
            const port = 30_000 + 4 * (process.pid % 600) + 2 * index;
            const catalogs = [`127.0.0.1:${port}`];
            const options = { cwd: bed.dir, stdio: "ignore", timeout: 280_000, killSignal: "SIGKILL" } as const;
            const own = [`--port=${port}`, `--update-host=127.0.0.1:${port}`, "--name=localhost", "--history=history"];
            const children = [spawn(`${bed.bin}/catalog_server`, own, options)];
            try {
                await until(() => isListening(port), PATIENCE_MS);
                const former = await bed.createOther();
                await former.start(production(1), { catalogs, address: "127.0.0.2" });
                // The framework and its workers learn from the catalog whether it encrypts.
                await bed.start(production(1), { catalogs, tls: "wanted" });
                const managersFile = bed.write(
                    "managers.json",
                    JSON.stringify({ "production-test": { host: "127.0.0.1", port: bed.port } }),
                );
                const watcher = new QueueWatcher({
                    catalogs,
                    projects: /./,
                    staleSec: 180,
                    password: "secret",
                    managersFile,
                });
                await until(
                    async () => (await watcher.readBacklogs()).length + watcher.managers.length >= 3,
                    PATIENCE_MS,
                );
                const [backlog, ...others] = await watcher.readBacklogs();
                expect([backlog?.manager.declared?.port, others]).toEqual([bed.port, []]);
                expect(watcher.managers[1]?.error).toContain(`:${former.port} gets no workers`);

                const config = createConfig({ catalogs, worker: `${bed.bin}/work_queue_worker` });
                const passwordFileOnAgents = bed.path("password");
                const [worker = "", ...words] = workerArguments(
                    "production-test",
                    SIZE,
                    { ...config, passwordFileOnAgents },
                    backlog?.manager as Manager,
                );
                const env = { ...process.env, BED: bed.dir };
                for (let count = 0; count < 6; count++)
                    children.push(spawn(worker, [...words, "-s", "."], { ...options, env }));
                expect((await bed.ended()).state).toBe("passed");
                await until(async () => (await watcher.readBacklogs()).length === 0, PATIENCE_MS);
                expect([bed.starts().length, (await former.until(() => true)).tasks.done]).toEqual([1, 0]);
            } finally {
                for (const child of children) child.kill("SIGKILL");
            }
        },
        installation,
    );
