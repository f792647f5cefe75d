/** What every place for backups can do. */
export interface BackupStore {
    /** As in the stack file, for messages. */
    readonly location: string;
    /** @returns the names of the backups */
    listFolders(): Promise<string[]>;
    /** @throws {UserError} when there is no such file */
    readFile(folder: string, file: string): Promise<Buffer>;
    /**
     * @param isDryRun writes nothing, and checks only what is possible without
     * @throws {UserError} when no backup could be stored
     */
    checkWritable(isDryRun: boolean): Promise<void>;
    /** Leaves nothing behind if it fails, and first removes what backups of the same cluster left when they were killed. */
    publishFolder(folder: string, files: Readonly<Record<string, Buffer>>): Promise<void>;
    removeFolder(folder: string): Promise<void>;
}
