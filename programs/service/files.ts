import { createHash } from "node:crypto";
import { createReadStream, existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { pipeline } from "node:stream/promises";

/** Replaces a file's text atomically. A file that has this text already is left alone. */
export function writeText(path: string, text: string, mode?: number): void {
    if (existsSync(path) && readFileSync(path, "utf8") === text) return;
    writeFileSync(`${path}.new`, text, { mode });
    renameSync(`${path}.new`, path);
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
