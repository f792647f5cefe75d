/** The sources of a program of the user's, in which the plugins that it uses are looked for. */
import { readdirSync, readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join } from "node:path";

const SOURCE = /\.([cm]?[jt]s|py|go)$|^(package\.json|(Pulumi|Main)\.ya?ml)$/;
/** Dependencies, which mention plugins that the program may never use. */
const FOREIGN = /^(\..*|node_modules|sdks|vendor|venv)$/;

/** What cannot be read is no part of the program. */
export function readProgramTexts(folder: string): string[] {
    try {
        return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
            const path = join(folder, entry.name);
            if (entry.isDirectory()) return FOREIGN.test(entry.name) ? [] : readProgramTexts(path);
            return entry.isFile() && SOURCE.test(entry.name) ? [readFileSync(path, "utf8")] : [];
        });
    } catch {
        return [];
    }
}

const IMPORT = /\b(?:from|import|require)\s*\(?\s*["']([^"'\n]+)["']/g;
const KNOWN_MODULE = /^(\.\/|@pulumi\/|pulumi-mesos($|\/))/;

/** Whether a source imports code that may lie outside the program's folder, and declare the site there. */
export const importsOtherCode = (text: string): boolean =>
    Array.from(text.matchAll(IMPORT)).some(([, name = ""]) => !KNOWN_MODULE.test(name) && !isBuiltin(name));
