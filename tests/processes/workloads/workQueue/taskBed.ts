/** Real workers in the scripts of their Mesos task, and real managers that are not campaigns. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type Size, sizeOfJob } from "../../../../workloads/workQueue/program/sizes";
import { describeWorkerTask } from "../../../../workloads/workQueue/program/task";
import type { System } from "../../../../workloads/workQueue/program/versions";
import type { CampaignBed } from "../../../support/campaignBed";
import { until } from "../../../support/until";
import { createConfig, RECORDS, SAME, toManager } from "../../../unit/workloads/workQueue/samples";

const SIZE = { name: "large", cores: 2, cpus: 2, memMiB: 4000, diskMiB: 5000, gpus: 0 };
/** That of a campaign without `resources`. */
export const JOB_SIZE = sizeOfJob({ cores: 1, memMiB: 500, diskMiB: 500, gpus: 0 }, []);
export const PATIENCE_MS = 90_000;

/** The script looks at a worker's age after each `sleep 2`, which lasts until there is a file `age` or a notice. Jobs sleep as usual. */
const SLEEP = `#!/bin/sh
[ "$1" = 2 ] && [ -e sleep ] || exec /bin/sleep "$@"
until [ -e age ] || [ -e .leave ]; do [ -e sleep ] && /bin/sleep 0.2 || exit; done
exec /bin/sleep 0.1
`;

interface WorkerOptions {
    readonly lifeSec?: number;
    readonly isVine?: boolean;
    readonly size?: Size;
}

/** It connects to the bed's port. */
export function startWorker(
    bed: CampaignBed,
    name: string,
    { lifeSec, isVine = false, size = SIZE }: WorkerOptions = {},
) {
    const program = `${bed.bin}/${isVine ? "vine_worker" : "work_queue_worker"}`;
    const options = `--single-shot -t 60 -b 1 --cores ${size.cores} --memory ${size.memMiB} --disk ${size.diskMiB} --gpus 0 -P ${bed.path("password")}`;
    const worker = bed.write(
        `${name}.sh`,
        `#!/bin/sh\n[ $# = 1 ] && exit\nshift $(($# - 2))\nexec ${program} ${options} "$@" 127.0.0.1 ${bed.port}\n`,
    );
    chmodSync(worker, 0o755);
    mkdirSync(bed.path(name));
    writeFileSync(bed.path(name, "sleep"), SLEEP, { mode: 0o755 });
    const config = createConfig({ worker, vineWorker: worker, lifeSec });
    const { command } = describeWorkerTask(
        name,
        "p",
        size,
        config,
        toManager(isVine ? RECORDS.vine716 : { ...SAME, version: "" }),
    );
    const PATH = `${bed.path(name)}:${process.env["PATH"] ?? ""}`;
    const variables = (command?.environment?.variables ?? []).map(({ name: key, value }) => [key, value] as const);
    const env = { ...process.env, ...Object.fromEntries(variables), PATH, MESOS_SANDBOX: bed.path(name), BED: bed.dir };
    const task = spawn("/bin/sh", ["-c", command?.value ?? ""], {
        env,
        stdio: "ignore",
        detached: true,
        timeout: 280_000,
        killSignal: "SIGKILL",
    });
    const log = bed.path(name, "leaving.log");
    return {
        status: once(task, "exit").then(([code]) => code as number),
        /** As Mesos does, to all processes that belong to the task. */
        signal: (signal: NodeJS.Signals) => process.kill(-(task.pid ?? NaN), signal),
        says: (text: string) => until(() => existsSync(log) && readFileSync(log, "utf8").includes(text), PATIENCE_MS),
        hasFile: (file: string) => until(() => existsSync(bed.path(name, file)), PATIENCE_MS),
    };
}

const OPEN_MANAGER = `
import os, sys
if sys.argv[1] == "TaskVine":
    import ndcctools.taskvine as library
    manager, verb = library.Manager(int(sys.argv[2])), "set"
else:
    try:
        from ndcctools import work_queue as library
    except ImportError:
        import work_queue as library
    manager, verb = library.WorkQueue(int(sys.argv[2])), "specify"
getattr(manager, verb + "_password_file")("password")
`;

/** @param script Python that has `library`, `manager` and the `verb` of their setters, and creates the file `ready` */
export async function startManager(bed: CampaignBed, system: System, script: string): Promise<ChildProcess> {
    bed.write("password", "secret");
    const env = { ...process.env, CATALOG_HOST: `127.0.0.1:${bed.port}`, CATALOG_UPDATE_PROTOCOL: "udp" };
    const manager = spawn(`${bed.bin}/python3`, ["-c", OPEN_MANAGER + script, system, String(bed.port)], {
        cwd: bed.dir,
        env,
        stdio: "ignore",
        timeout: 280_000,
    });
    await until(() => existsSync(bed.path("ready")), PATIENCE_MS);
    return manager;
}
