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

/** The parsed file; undefined when it is missing or incomplete. */
export function readJson(path: string): unknown {
    try {
        return JSON.parse(readFileSync(path, "utf8")) as unknown;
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
