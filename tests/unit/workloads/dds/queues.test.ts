/** What a starting agent does with the message queues of others. Their names are those of DDS 3.16. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { specOf } from "../../../../workloads/dds/program/settings";
import { describeAgentTask } from "../../../../workloads/dds/program/task";
import { hostTest } from "../../../support/hostTest";

const LIVE = `DDSAI-${process.pid}-f6c25bc6-bb53-_0`;
const DEAD = "DDSAI-99999999-f6c25bc6-_0";
const OUTPUT = "DDSAO-116029762070996162";

/** Runs the task's script up to the download. @returns the queues that are left */
function startBeside(queues: readonly string[]): string[] {
    const { command } = describeAgentTask("s.a.1", "s", specOf({ agents: 1 }), "dds", {
        digest: "",
        address: "",
        key: "",
    });
    const [start = ""] = command?.arguments?.[2]?.split("fetch()") ?? [];
    const dir = mkdtempSync(join(tmpdir(), "dds-queues-"));
    try {
        mkdirSync(join(dir, "shm"));
        writeFileSync(join(dir, "comm"), "systemd\n");
        for (const queue of queues) writeFileSync(join(dir, "shm", queue), "");
        const script = start.replaceAll("/dev/shm", `${dir}/shm`).replace("/proc/1/comm", `${dir}/comm`);
        execFileSync("bash", ["-c", script], { cwd: dir });
        return readdirSync(join(dir, "shm")).sort();
    } finally {
        rmSync(dir, { recursive: true });
    }
}

hostTest("bash")("the queues of a running agent stay", () => {
    expect(startBeside([LIVE, DEAD, OUTPUT])).toEqual([LIVE, OUTPUT]);
});

hostTest("bash")("the queues of killed agents are removed", () => {
    expect(startBeside([DEAD, OUTPUT])).toEqual([]);
});
