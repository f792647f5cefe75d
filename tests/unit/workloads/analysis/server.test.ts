/** The framework's server with the Python client, and the command that starts Python. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { standbyStatus } from "../../../../programs/service/frameworkStatus";
import { startHttpServer } from "../../../../programs/service/httpServer";
import { ClusterTracker } from "../../../../workloads/analysis/program/clusterTracker";
import { explainExit, launchCommand } from "../../../../workloads/analysis/program/launch";
import { formatReportMetrics } from "../../../../workloads/analysis/program/report";
import { analysisRoutes } from "../../../../workloads/analysis/program/server";
import { softwareSchema } from "../../../../workloads/analysis/program/settings";
import { hostTest } from "../../../support/hostTest";
import { config, leaseOf, sizeOf } from "./samples";

const run = promisify(execFile);
const dir = mkdtempSync(join(tmpdir(), "analysis-"));
const status = () => standbyStatus("analysis", "1", "leader:1");
const servers: Server[] = [];

beforeAll(async () => {
    const tokens = new Map(Object.entries({ alice: "first", bob: "second" }));
    for (const tracker of [undefined, new ClusterTracker(config, 0)])
        servers.push(
            await startHttpServer(
                { host: "127.0.0.1", port: 0 },
                analysisRoutes({ status, tokens, tracker: () => tracker }),
            ),
        );
    const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
    writeFileSync(join(dir, "settings.json"), JSON.stringify({ servers: addresses }));
    for (const user of ["alice", "bob", "eve"]) writeFileSync(join(dir, `${user}.token`), "first");
});

afterAll(() => {
    for (const server of servers) server.close();
    rmSync(dir, { recursive: true });
});

async function send(user: string, lease = leaseOf(), before = ""): Promise<unknown> {
    const program = `import json, time; from pulumi_mesos_dask.account import Account\n${before}
print(json.dumps(Account().send("/lease", ${JSON.stringify(lease)})))`;
    const cwd = join(__dirname, "../../../../workloads/analysis/program/python");
    const env = { ...process.env, MESOS_DASK_USER: user, MESOS_DASK_DIR: dir };
    return JSON.parse((await run("python3", ["-B", "-c", program], { cwd, env })).stdout);
}

hostTest("python3")("the client finds the instance that leads", async () => {
    expect(await send("alice")).toEqual({ maxWorkers: 8, ended: [], problems: [] });
});

hostTest("python3")("another user's token, an old request and a bad size are refused with the reason", async () => {
    for (const user of ["bob", "eve"]) await expect(send(user)).rejects.toThrow("RefusedError: the user is unknown");
    await expect(send("alice", leaseOf(), "time.time = lambda: 1")).rejects.toThrow("RefusedError: the clocks");
    await expect(send("alice", leaseOf({ size: sizeOf(-1) }))).rejects.toThrow("RefusedError: size.cpus");
});

test("a setup script chooses the environment, and a missing one is named", async () => {
    const software = softwareSchema.parse({ setup: join(dir, "setup.sh") });
    const start = () => run("sh", ["-c", launchCommand("worker", software, "/home/$a")]);
    await expect(start()).rejects.toMatchObject({ code: 78 });
    expect(explainExit("Command exited with status 78", software)).toBe(`${dir}/setup.sh is missing or has failed`);
    writeFileSync(join(dir, "setup.sh"), `PATH=${dir} PYTHONPATH=/view`);
    writeFileSync(join(dir, "python3"), '#!/bin/sh\necho "$HOME $PYTHONPATH $*"', { mode: 0o755 });
    expect((await start()).stdout).toBe("/home/$a /usr/lib/mesos-analysis/python:/view -m pulumi_mesos_dask.worker\n");
});

test("metrics add up the clusters of a user", () => {
    const cluster = { user: "alice", id: "", role: "", scheduler: "", size: sizeOf(1), workers: 2, missing: 0 };
    expect(formatReportMetrics({ ...status(), clusters: [cluster, cluster] })).toContain(
        'analysis_workers{user="alice"} 4\n',
    );
});
