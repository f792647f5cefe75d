/** A folder for this process's sockets and keys: only its user can enter it, and it is kept in memory where the system allows that. */
import { accessSync, constants, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isRunning } from "../../common/process";

/** The process id follows, so that a later run can remove what a killed one has left. */
const PREFIX = "pulumi-mesos-plugin-";

/** The path of a socket has at most 103 bytes on macOS. This folder's name, the socket's and ssh's suffix take up to 63. */
const MAX_PARENT_BYTES = 40;

let folder: string | undefined;

/** The folder, mode 0700. It is removed when the process exits. */
export function privateFolder(): string {
    if (folder !== undefined) return folder;
    const parent = [process.env["XDG_RUNTIME_DIR"], "/dev/shm", tmpdir(), "/tmp"].find(isSuitable) ?? tmpdir();
    removeAbandonedFolders(parent);
    const created = mkdtempSync(join(parent, `${PREFIX}${process.pid}-`));
    process.on("exit", () => rmSync(created, { recursive: true, force: true }));
    folder = created;
    return created;
}

function isSuitable(path: string | undefined): boolean {
    if (path === undefined || Buffer.byteLength(path) > MAX_PARENT_BYTES) return false;
    try {
        accessSync(path, constants.W_OK);
        return statSync(path).isDirectory();
    } catch {
        return false;
    }
}

function removeAbandonedFolders(parent: string): void {
    for (const name of readdirSync(parent)) {
        const pid = name.startsWith(PREFIX) ? Number(name.slice(PREFIX.length).split("-")[0]) : NaN;
        if (Number.isNaN(pid) || isRunning(pid)) continue;
        const path = join(parent, name);
        // Those of other users cannot be removed.
        if (statSync(path, { throwIfNoEntry: false })?.uid === process.getuid?.())
            rmSync(path, { recursive: true, force: true });
    }
}
