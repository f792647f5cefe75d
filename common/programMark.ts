/** Plans, previews and the state have a mark with the digest of a program in place of its text. The plugin copies the text. */
import { createHash } from "node:crypto";
import { readPackageFile } from "./packageFile";
import { parsePackedFile, unpackFile } from "./packedFile";

const MARK = /^@@program:((?:[\w-][\w.-]*\/)+[\w.-]+) sha256:([0-9a-f]{64})@@\n$/;

const sha256Of = (data: string | Buffer): string => createHash("sha256").update(data).digest("hex");

const digests = new Map<string, string>();

/** SHA-256 of a file of the installed version, in hex. @param path relative to the package's folder */
export function programDigest(path: string): string {
    const digest = digests.get(path) ?? sha256Of(readPackageFile(path));
    digests.set(path, digest);
    return digest;
}

/** @param path relative to the package's folder */
export const programMark = (path: string): string => `@@program:${path} sha256:${programDigest(path)}@@\n`;

/** @returns undefined for the content of any other file */
export function parseProgramMark(content: string): { readonly path: string; readonly sha256: string } | undefined {
    const [, path, sha256] = MARK.exec(content) ?? [];
    return path === undefined || sha256 === undefined ? undefined : { path, sha256 };
}

/** For a content that stands for other bytes: a program or a packed file. @returns undefined for a plain text */
export const parseMark = (content: string): { readonly sha256: string } | undefined =>
    parseProgramMark(content) ?? parsePackedFile(content);

/** SHA-256 of the file that a planned content becomes on the host, in hex. */
export const contentDigest = (content: string): string => parseMark(content)?.sha256 ?? sha256Of(content);

/** Older states have the text of a program instead of its mark. With the same digest, nothing has changed. */
export function isSameContent(before: unknown, after: unknown): boolean {
    if (before === after) return true;
    if (typeof before !== "string" || typeof after !== "string") return false;
    return parseMark(after)?.sha256 === contentDigest(before);
}

/** The file that a planned content becomes on the host. @returns undefined for a program of another version than the installed one */
export function readContent(content: string): Buffer | undefined {
    const mark = parseProgramMark(content);
    if (mark === undefined) return unpackFile(content);
    try {
        return programDigest(mark.path) === mark.sha256 ? readPackageFile(mark.path) : undefined;
    } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
        throw error;
    }
}
