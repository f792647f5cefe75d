/**
 * The store's files in the form that aliBuild 1.17 reads over HTTP (`HttpRemoteSync` in its sync.py): a folder is a JSON list, a
 * link is a text with its target, and `PACKAGE.manifest` has all links of a package.
 */
import { lstat, readdir, readlink } from "node:fs/promises";
import { join } from "node:path";
import { type HttpContext, readPath, say } from "../../../programs/service/routes";
import { sendFile } from "../../../programs/service/sendFile";

async function listFolder(folder: string): Promise<object[]> {
    return (await readdir(folder, { withFileTypes: true }))
        .map((entry) => ({ name: entry.name, type: entry.isDirectory() ? "directory" : "file" }))
        .sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function formatManifest(folder: string): Promise<string> {
    const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
    const links = entries.filter((entry) => entry.isSymbolicLink());
    const lines = await Promise.all(links.map(async ({ name }) => `${name}\t${await readlink(join(folder, name))}\n`));
    return lines.join("");
}

/** Answers `/store/PATH` with what is at PATH below `root`. */
export async function answerStorePath(c: HttpContext, root: string): Promise<Response> {
    const [, ...names] = readPath(c)
        .split("/")
        .filter((name) => name !== "");
    if (names.some((name) => name.startsWith("."))) return c.notFound();
    const file = join(root, ...names);
    const stat = await lstat(file).catch(() => undefined);
    if (stat?.isSymbolicLink() === true) return say(200, await readlink(file));
    if (stat?.isDirectory() === true) return c.json(await listFolder(file));
    if (stat?.isFile() === true) return sendFile(c, file);
    const isPackage = names.length === 3 && names[0] === "TARS";
    if (!isPackage) return c.notFound();
    if (file.endsWith(".manifest")) return c.text(await formatManifest(file.slice(0, -".manifest".length)));
    // aliBuild crashes on a 404 for a package of which the store has no version.
    return c.json([]);
}
