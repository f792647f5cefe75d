import { createHash } from "node:crypto";
import {
    closeSync,
    createReadStream,
    existsSync,
    fsyncSync,
    openSync,
    readFileSync,
    renameSync,
    writeFileSync,
} from "node:fs";
import { open, readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";

/** Waits until a file's content, or the names in a folder, are on the disk. */
export async function flush(path: string): Promise<void> {
    const file = await open(path);
    await file.sync().finally(() => file.close());
}

/** Like {@link flush}, for what is small. */
export function flushSync(path: string): void {
    const file = openSync(path, "r");
    try {
        fsyncSync(file);
    } finally {
        closeSync(file);
    }
}

/** Flushes a folder with everything in it, without following links. */
export async function flushTree(folder: string): Promise<void> {
    for (const entry of await readdir(folder, { withFileTypes: true })) {
        const path = join(folder, entry.name);
        try {
            if (entry.isDirectory()) await flushTree(path);
            else if (entry.isFile()) await flush(path);
        } catch (error) {
            // A temporary file, such as rsync's, may be gone by now.
            if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
        }
    }
    await flush(folder);
}

/** The new name survives a power cut. The content must have been flushed before. */
export function renameDurably(source: string, target: string): void {
    renameSync(source, target);
    flushSync(dirname(target));
}

/** Replaces a file's text atomically and durably. A file that has this text already is left alone. */
export function writeText(path: string, text: string, mode?: number): void {
    if (existsSync(path) && readFileSync(path, "utf8") === text) return;
    writeFileSync(`${path}.new`, text, { mode });
    flushSync(`${path}.new`);
    renameDurably(`${path}.new`, path);
}

/**
 * Reads a record. One that cannot be read is not an empty one.
 * @returns undefined only if the file does not exist
 * @throws {Error} without quoting the file, which may have a secret
 */
export function readJson(path: string): unknown {
    try {
        return JSON.parse(readFileSync(path, "utf8")) as unknown;
    } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        if (code === "ENOENT") return undefined;
        const fault =
            code === undefined
                ? "is damaged; restore it from a backup, or delete it to continue without its data"
                : `cannot be read (${code})`;
        throw new Error(`${path} ${fault}`);
    }
}

/** For an upload that may be incomplete, or a file whose content can be found out again. @returns undefined if it cannot be read */
export function tryReadJson(path: string): unknown {
    try {
        return readJson(path);
    } catch {
        return undefined;
    }
}

/** In hexadecimal digits. */
export const sha256Of = (data: string | Buffer): string => createHash("sha256").update(data).digest("hex");

export async function sha256OfFile(path: string): Promise<string> {
    const hash = createHash("sha256");
    await pipeline(createReadStream(path), hash);
    return hash.digest("hex");
}
