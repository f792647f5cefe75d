/** Reads results for pages: short texts and small plots. */
import { closeSync, lstatSync, openSync, readFileSync, readSync } from "node:fs";
import { basename, extname, join } from "node:path";
import type { Comparison } from "../../../clients/releases/comparison";
import { tryReadJson } from "../../../programs/service/files";
import type { Summary } from "./api";

const MAX_FILES = 50;
const MAX_TEXT_BYTES = 8 * 1024;
/** Of all plots together. The build store, which shows them, has little memory. */
const MAX_IMAGE_BYTES = 2 * 1024 * 1024;

const IMAGE_TYPES: Readonly<Record<string, string>> = {
    ".png": "image/png",
    ".jpg": "image/jpeg",
    ".jpeg": "image/jpeg",
    ".gif": "image/gif",
    ".svg": "image/svg+xml",
};

/** @returns the beginning of a file; undefined unless it is text in UTF-8 */
export function readTextHead(file: string): string | undefined {
    const [descriptor, buffer] = [openSync(file, "r"), Buffer.alloc(MAX_TEXT_BYTES)];
    try {
        const head = buffer.subarray(0, readSync(descriptor, buffer));
        // As a stream, because the last character may be cut.
        return head.includes(0) ? undefined : new TextDecoder("utf-8", { fatal: true }).decode(head, { stream: true });
    } catch {
        return undefined;
    } finally {
        closeSync(descriptor);
    }
}

/** The results of the tasks that have found a difference: paths below the run's folder, or URLs. */
export function listDifferences(folder: string): string[] {
    const summary = tryReadJson(join(folder, "summary.json")) as Summary | undefined;
    return summary?.differences?.flatMap(({ files }) => files) ?? [];
}

export function readComparison(folder: string): Comparison {
    const paths = listDifferences(folder);
    let imageBytes = 0;
    const files = paths.slice(0, MAX_FILES).map((path) => {
        const name = basename(path);
        if (path.includes("://")) return { name, url: path };
        const file = join(folder, "results", name);
        // A link could lead to a credential.
        const found = lstatSync(file, { throwIfNoEntry: false });
        if (found?.isFile() !== true) return { name };
        const [bytes, type] = [found.size, IMAGE_TYPES[extname(name).toLowerCase()]];
        if (type === undefined) return { name, bytes, text: readTextHead(file) };
        if (imageBytes + bytes > MAX_IMAGE_BYTES) return { name, bytes };
        imageBytes += bytes;
        return { name, bytes, image: `data:${type};base64,${readFileSync(file, "base64")}` };
    });
    return { files, more: paths.length - files.length };
}
