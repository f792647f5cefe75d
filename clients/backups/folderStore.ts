/** Backups in a folder of this machine, or of another one through SSH. The same shell commands work for both. */
import { UserError } from "../errors";
import { quoteForShell } from "../formats/shell";
import { failureReason, runProcess } from "../process";
import { storeKindOf } from "./location";
import type { BackupStore } from "./store";

const TIMEOUT_SEC = 1800;

export class FolderStore implements BackupStore {
    private readonly folder: string;
    /** Runs its last argument as a shell command. */
    private readonly shell: readonly string[];

    /** @param location a path or `ssh://[user@]host[:port]/folder`; ssh uses the administrator's keys, and asks no questions */
    public constructor(public readonly location: string) {
        if (storeKindOf(location) === "folder") {
            this.folder = location;
            this.shell = ["sh", "-c"];
        } else {
            const { username, hostname, port, pathname } = new URL(location);
            const target = username === "" ? hostname : `${username}@${hostname}`;
            const options = ["-o", "BatchMode=yes", "-o", "ConnectTimeout=10", ...(port === "" ? [] : ["-p", port])];
            this.folder = pathname.replace(/\/$/, "");
            this.shell = ["ssh", ...options, target];
        }
    }

    private async runCommand(command: string, input?: Buffer): Promise<Buffer> {
        const [program, ...args] = [...this.shell, command];
        const options = { title: this.location, timeoutSec: TIMEOUT_SEC, input };
        const result = await runProcess(program, args, options);
        if (result.code === 0) return result.stdout;
        throw new UserError(`${this.location}: ${failureReason(result)}`);
    }

    private quotePath(...names: readonly string[]): string {
        return quoteForShell([this.folder, ...names].join("/"));
    }

    public async listFolders(): Promise<string[]> {
        const text = await this.runCommand(`test -d ${this.quotePath()} && ls -1 ${this.quotePath()} || true`);
        return text.toString().split("\n").filter(Boolean);
    }

    public readFile(folder: string, file: string): Promise<Buffer> {
        return this.runCommand(`cat ${this.quotePath(folder, file)}`);
    }

    public async publishFolder(folder: string, files: Readonly<Record<string, Buffer>>): Promise<void> {
        const unfinished = `.${folder}.new`;
        const path = this.quotePath(unfinished);
        await this.runCommand(`umask 077 && rm -rf ${path} && mkdir -p ${path}`);
        for (const [name, content] of Object.entries(files))
            await this.runCommand(`umask 077 && cat >${this.quotePath(unfinished, name)}`, content);
        await this.runCommand(`sync; mv ${path} ${this.quotePath(folder)}`);
    }

    public async removeFolder(folder: string): Promise<void> {
        await this.runCommand(`rm -rf ${this.quotePath(folder)}`);
    }
}
