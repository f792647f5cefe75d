/**
 * Transactions of `cvmfs_server`. They have no owner: CVMFS only creates a flag file (cvmfs/publish/repository_transaction.cc), and
 * anybody can publish or abort. The file's inode and time tell this program's transaction from others, even after a crash.
 */
import { existsSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../../../programs/service/process";
import { putText } from "./files";
import { TargetBusy } from "./release";
import type { CvmfsConfig } from "./settings";
import { runTool } from "./workspace";

export class CvmfsRepository {
    /** @param record file that identifies this program's open transaction */
    public constructor(
        private readonly config: CvmfsConfig,
        private readonly record: string,
    ) {}

    private readSetting(name: string): string {
        const { configDir, repository } = this.config;
        const file = join(configDir, repository, "server.conf");
        if (!existsSync(file))
            throw new Error(`${file} does not exist; create the repository with cvmfs_server mkfs ${repository}`);
        const lines = readFileSync(file, "utf8").matchAll(new RegExp(`^${name}=["']?([^\\s"']+)`, "gm"));
        const value = [...lines].at(-1)?.[1];
        if (value === undefined) throw new Error(`${file} lacks ${name}; this host cannot publish to ${repository}`);
        return value;
    }

    /** `/cvmfs/REPOSITORY`, which is writable during a transaction. */
    public mountPoint(): string {
        return this.readSetting("CVMFS_UNION_DIR");
    }

    private identifyTransaction(): string | undefined {
        const flag = join(this.readSetting("CVMFS_SPOOL_DIR"), "in_transaction.lock");
        const stat = statSync(flag, { bigint: true, throwIfNoEntry: false });
        return stat && `${stat.ino} ${stat.mtimeNs}`;
    }

    private isOwnOpen(): boolean {
        return existsSync(this.record) && readFileSync(this.record, "utf8") === this.identifyTransaction();
    }

    /** Not interrupted when the delivery is stopped: that could leave the repository unmounted. */
    private async runServer(...args: string[]): Promise<void> {
        await runTool("cvmfs_server", [...args, this.config.repository]);
    }

    public async abortOwn(): Promise<void> {
        if (this.isOwnOpen()) await this.runServer("abort", "-f");
        rmSync(this.record, { force: true });
    }

    /** @throws {TargetBusy} */
    public requireIdle(): void {
        if (this.identifyTransaction() !== undefined)
            throw new TargetBusy(`waiting for the end of another transaction on ${this.config.repository}`);
    }

    public requireOwn(): void {
        if (!this.isOwnOpen())
            throw new Error(`another process has ended the transaction on ${this.config.repository}`);
    }

    /** Publishes all changes or none. */
    public async transact(change: () => Promise<void>): Promise<void> {
        this.requireIdle();
        // If the record cannot be written, fail before a transaction is open.
        putText(this.record, "opening");
        await this.runServer("transaction");
        putText(this.record, this.identifyTransaction() ?? "ended");
        try {
            await change();
            this.requireOwn();
            // Without -f, it asks a question if somebody on this host is reading the repository.
            await this.runServer("publish", "-f");
        } catch (error) {
            await this.abortOwn().catch((abortError: unknown) => {
                throw new Error(`${messageOf(error)}; the transaction is still open: ${messageOf(abortError)}`);
            });
            throw error;
        }
        rmSync(this.record);
    }
}
