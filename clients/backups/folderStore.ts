/** Backups in a folder of this machine, or of another one through SSH. The same shell commands work for both. */
import { UserError } from "../../common/errors";
import { quoteForShell } from "../../common/formats/shell";
import { failureReason, runProcess } from "../../common/process";
import type { Connection } from "../ssh/connection";
import type { BackupStore } from "./backupStore";
import { parseSshLocation, seriesOf, storeKindOf } from "./location";
import { findSshLogin, runOnStore } from "./sshLogin";

/** No backup that is still being written leaves its folder unchanged for so long. */
const ABANDONED_MIN = 60;
const TIME_PATTERN = "????????T??????Z";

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
        const { location, login, timeoutSec } = this;
        const result = await (login === undefined
            ? runProcess("sh", ["-c", command], { title: location, timeoutSec, input })
            : runOnStore(location, login, command, timeoutSec, input));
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
        await this.runCommand(script);
        await this.listFolders();
    }

    public async publishFolder(folder: string, files: Readonly<Record<string, Buffer>>): Promise<void> {
        const unfinished = `.${folder}.new`;
        const [path, target, series] = [this.quotePath(unfinished), this.quotePath(folder), seriesOf(folder)];
        const abandoned = `${this.quotePath(`.${series ?? ""}`)}${TIME_PATTERN}*.new`;
        const sweep =
            series === undefined
                ? ""
                : `find ${abandoned} -prune -mmin +${ABANDONED_MIN} -exec rm -rf {} + 2>/dev/null; `;
        // Each step cleans up by itself: this process, or the connection, may be gone by then.
        const runStep = (command: string, input?: Buffer): Promise<Buffer> =>
            this.runCommand(`trap : INT TERM PIPE; umask 077; ${command} || { rm -rf ${path}; exit 1; }`, input);
        try {
            await runStep(`${sweep}rm -rf ${path} && mkdir -p ${path}`);
            for (const [name, content] of Object.entries(files)) {
                const file = this.quotePath(unfinished, name);
                await runStep(`cat >${file} && test $(wc -c <${file}) -eq ${content.length}`, content);
            }
            const isNew = `{ test ! -e ${target} || ! echo ${quoteForShell(`${folder} exists already`)} >&2; }`;
            await runStep(`sync; ${isNew} && mv ${path} ${target} && sync`);
        } catch (error) {
            await this.removeFolder(unfinished).catch(() => undefined);
            throw error;
        }
    }

    public async removeFolder(folder: string): Promise<void> {
        await this.runCommand(`rm -rf ${this.quotePath(folder)}`);
    }
}
