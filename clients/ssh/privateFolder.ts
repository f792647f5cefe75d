/** A folder for this process's secrets: only root can enter it, and it is kept in memory where the system allows that. */
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isRunning } from "../process";

/** The process id follows, so that a later run can remove what a killed one has left. */
const PREFIX = "pulumi-mesos-plugin-";

let folder: string | undefined;

/** The folder, mode 0700. It is removed when the process exits. */
export function privateFolder(): string {
    if (folder !== undefined) return folder;
    const parent = findMemoryFolder() ?? tmpdir();
    removeAbandonedFolders(parent);
    const created = mkdtempSync(join(parent, `${PREFIX}${process.pid}-`));
    process.on("exit", () => rmSync(created, { recursive: true, force: true }));
    folder = created;
    return created;
}

function findMemoryFolder(): string | undefined {
    const candidates = [process.env["XDG_RUNTIME_DIR"], "/dev/shm"];
    return candidates.find((path) => path !== undefined && statSync(path, { throwIfNoEntry: false })?.isDirectory());
}

function removeAbandonedFolders(parent: string): void {
    for (const name of readdirSync(parent)) {
        const pid = name.startsWith(PREFIX) ? Number(name.slice(PREFIX.length).split("-")[0]) : NaN;
        if (!Number.isNaN(pid) && !isRunning(pid)) rmSync(join(parent, name), { recursive: true, force: true });
    }
}
