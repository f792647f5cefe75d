/** Backups in a folder of this machine, or of another one through SSH. The same shell commands work for both. */
import { UserError } from "../../common/errors";
import { quoteForShell } from "../../common/formats/shell";
import { failureReason, runProcess } from "../../common/process";
import type { Connection } from "../ssh/connection";
import type { BackupStore } from "./backupStore";
import { parseSshLocation, storeKindOf } from "./location";
import { findSshLogin } from "./sshLogin";

export class FolderStore implements BackupStore {
    private readonly folder: string;
    private readonly isRemote: boolean;
    /** Arguments of ssh that have worked. */
    private login: readonly string[] | undefined;

    /**
     * @param location an absolute path or `ssh://[user@]host[:port]/folder`
     * @param connections to the other machine, by the site's settings
     */
    public constructor(
        public readonly location: string,
        private readonly connections: readonly Connection[],
        private readonly timeoutSec: number,
    ) {
        this.isRemote = storeKindOf(location) === "ssh";
        this.folder = this.isRemote ? parseSshLocation(location).folder : location;
    }

    private async runCommand(command: string, input?: Buffer): Promise<Buffer> {
        if (this.isRemote) this.login ??= await findSshLogin(this.location, this.connections, this.timeoutSec);
        const options = { title: this.location, timeoutSec: this.timeoutSec, input };
        const result = await (this.login === undefined
            ? runProcess("sh", ["-c", command], options)
            : runProcess("ssh", [...this.login, command], options));
        if (result.code === 0) return result.stdout;
        throw new UserError(`${this.location}: ${failureReason(result)}`);
    }

    private quotePath(...names: readonly string[]): string {
        return quoteForShell([this.folder, ...names].join("/"));
    }

    public async listFolders(): Promise<string[]> {
        const text = await this.runCommand(`test ! -d ${this.quotePath()} || ls -1 ${this.quotePath()}`);
        return text.toString().split("\n").filter(Boolean);
    }

    public readFile(folder: string, file: string): Promise<Buffer> {
        return this.runCommand(`cat ${this.quotePath(folder, file)}`);
    }

    public async checkWritable(isDryRun: boolean): Promise<void> {
        const folder = this.quotePath();
        const probe = `${this.quotePath(".write-test-")}$$`;
        const findExisting = `d=${folder}; until test -e "$d"; do d=$(dirname "$d"); done`;
        const script = isDryRun
            ? `${findExisting}; test -d "$d" && test -w "$d" || { echo "$d is not a writable folder" >&2; exit 1; }`
            : `umask 077 && mkdir -p ${folder} || exit; echo >${probe}; code=$?; rm -f ${probe}; exit $code`;
        // The login shell of the other machine may have another syntax.
        await this.runCommand(`sh -c ${quoteForShell(script)}`);
        await this.listFolders();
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
