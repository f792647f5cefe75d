/**
 * The store's files in the form that aliBuild 1.17 reads over HTTP (`HttpRemoteSync` in its sync.py): a folder is a JSON list, a
 * link is a text with its target, and `PACKAGE.manifest` has all links of a package.
 */
import { lstat, readdir, readlink } from "node:fs/promises";
import { join } from "node:path";
import type { Answer, FileAnswer } from "../../../programs/service/httpServer";

export const NOT_FOUND: Answer = [404, "text/plain", "not found\n"];

async function listFolder(folder: string): Promise<Answer> {
    const entries = (await readdir(folder, { withFileTypes: true }))
        .map((entry) => ({ name: entry.name, type: entry.isDirectory() ? "directory" : "file" }))
        .sort((a, b) => (a.name < b.name ? -1 : 1));
    return [200, "application/json", JSON.stringify(entries)];
}

async function formatManifest(folder: string): Promise<Answer> {
    const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
    const links = entries.filter((entry) => entry.isSymbolicLink());
    const lines = await Promise.all(links.map(async ({ name }) => `${name}\t${await readlink(join(folder, name))}\n`));
    return [200, "text/plain", lines.join("")];
}

/** @param path below `root`, decoded */
export async function answerStorePath(root: string, path: string): Promise<Answer | FileAnswer> {
    const names = path.split("/").filter((name) => name !== "");
    if (names.some((name) => name.startsWith("."))) return NOT_FOUND;
    const file = join(root, ...names);
    const stat = await lstat(file).catch(() => undefined);
    if (stat?.isSymbolicLink() === true) return [200, "text/plain", `${await readlink(file)}\n`];
    if (stat?.isDirectory() === true) return listFolder(file);
    if (stat?.isFile() === true) return { file, isDownload: true };
    const isPackage = names.length === 3 && names[0] === "TARS";
    if (!isPackage) return NOT_FOUND;
    if (file.endsWith(".manifest")) return formatManifest(file.slice(0, -".manifest".length));
    // aliBuild crashes on a 404 for a package of which the store has no version.
    return [200, "application/json", "[]"];
}
