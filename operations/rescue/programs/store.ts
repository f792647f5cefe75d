/** Programs in a store. Each has a folder beside the backups, which all backups with that program share. */
import { decryptWith, encryptFor } from "../../../clients/age";
import type { BackupStore } from "../../../clients/backups/backupStore";
import { manifestName } from "../../../clients/backups/location";
import { firstLine, UserError } from "../../../common/errors";
import { findExpired, findLatest, type KeptProgram, parseManifest, sha256 } from "../manifest";

const FILE = "program.age";

/** Other recipients need a copy of their own. @param digest of the program's file */
export const programFolder = (cluster: string, recipients: readonly string[], digest: string): string =>
    `${cluster}-program-${digest}-${sha256(recipients.toSorted().join("\n")).slice(0, 8)}`;

export function describeProgram({ name, version, artifact, system }: Omit<KeptProgram, "sha256" | "folder">): string {
    return `${name} ${version ?? artifact?.slice(0, 12) ?? ""} for ${system}`;
}

const renderManifest = (file: Buffer): Buffer => Buffer.from(`${JSON.stringify({ sha256: sha256(file) })}\n`);

function explainDamage({ location }: BackupStore, folder: string, reason: string): UserError {
    return new UserError(
        `${location}/${folder} is damaged (${reason}): delete it, and the next backup stores it again`,
    );
}

/** Needs no key. @throws {UserError} when the copy is missing or damaged */
export async function readEncryptedProgram(store: BackupStore, folder: string): Promise<Buffer> {
    const file = await store.readFile(folder, FILE);
    if (renderManifest(file).equals(await store.readFile(folder, manifestName))) return file;
    throw explainDamage(store, folder, "its checksum is wrong");
}

/** @throws {UserError} when the copy is missing or damaged, or the key does not fit */
export async function readProgram(store: BackupStore, kept: KeptProgram, identityFile: string): Promise<Buffer> {
    const file = await decryptWith(identityFile, await readEncryptedProgram(store, kept.folder), kept.folder);
    if (sha256(file) === kept.sha256) return file;
    throw explainDamage(store, kept.folder, "it contains a different program");
}

/** Stores a program unless it is there, and reads it back. */
export async function writeProgram(
    store: BackupStore,
    folder: string,
    recipients: readonly string[],
    program: Buffer,
): Promise<void> {
    if (!(await store.listFolders()).includes(folder)) {
        const file = await encryptFor(recipients, program);
        await store.publishFolder(folder, { [FILE]: file, [manifestName]: renderManifest(file) });
    }
    await readEncryptedProgram(store, folder);
}

export interface ProgramIndex {
    /** The programs that each backup names and the store has, the latest backup first. */
    readonly backups: ReadonlyMap<string, readonly KeptProgram[]>;
    /** Folders of programs that no backup names. Empty while a backup cannot be read. */
    readonly unused: readonly string[];
    readonly errors: readonly string[];
}

export async function readProgramIndex(store: BackupStore, cluster: string): Promise<ProgramIndex> {
    const names = await store.listFolders();
    const folders = names.filter((name) => /^(.+)-program-[\da-f]{64}-[\da-f]{8}$/.exec(name)?.[1] === cluster);
    const backups = new Map<string, KeptProgram[]>();
    const errors: string[] = [];
    // With none to keep, these are all of the cluster's full backups. A later deployment may have added programs.
    const readers = new Set(
        [findLatest(names, cluster, "pulumi") ?? [], findExpired(names, cluster, 0).reverse()].flat(),
    );
    for (const name of folders.length === 0 ? [] : readers) {
        try {
            const text = String(await store.readFile(name, manifestName));
            const { programs = [] } = parseManifest(text, `${name}/${manifestName}`);
            backups.set(
                name,
                programs.filter(({ folder }) => folders.includes(folder)),
            );
        } catch (error) {
            errors.push(firstLine(error));
        }
    }
    const used = new Set([...backups.values()].flat().map(({ folder }) => folder));
    return { backups, errors, unused: errors.length > 0 ? [] : folders.filter((folder) => !used.has(folder)) };
}
