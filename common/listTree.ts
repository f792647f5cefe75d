import { readdirSync } from "node:fs";
import { join } from "node:path";

/** The relative paths of all files and folders below a folder. Node.js 20.0 ignores the option `recursive` of `readdirSync`. */
export const listTree = (folder: string): string[] =>
    readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
        const below = entry.isDirectory() ? listTree(join(folder, entry.name)) : [];
        return [entry.name, ...below.map((path) => join(entry.name, path))];
    });
