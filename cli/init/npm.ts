/** What npm needs to install the package again, for colleagues and pipelines. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const NPM_SETTINGS_FILE = ".npmrc";

/** npm 12 refuses dependencies from Git and from URLs unless they are allowed. npm 10 ignores these settings. */
function findPermission(source: string): string | undefined {
    if (source.startsWith("file:")) return undefined;
    return /^https?:/.test(source) && !/\.git(#|$)/.test(source) ? "allow-remote" : "allow-git";
}

/** @param source as in package.json @returns texts by file name */
export function renderNpmSettings(source: string): Record<string, string> {
    const permission = findPermission(source);
    if (permission === undefined) return {};
    return {
        [NPM_SETTINGS_FILE]: `# Without this, npm 12 refuses the source of pulumi-mesos in package.json.\n${permission}=root\n`,
    };
}

const PACKED_FILE = "put a file from `npm pack` into this folder, install it from there, and commit it";

/** Why a later `npm ci` may fail; empty if nothing speaks against it. */
export function explainSource(source: string, folder: string, hasPipelines: boolean): string {
    const permission = findPermission(source);
    if (permission === undefined)
        return /^file:(\.\.|node_modules)\//.test(source)
            ? `\npulumi-mesos is installed from a path that exists only on this machine. For colleagues and pipelines,\n${PACKED_FILE}.\n`
            : "";
    const file = join(folder, NPM_SETTINGS_FILE);
    const isAllowed =
        existsSync(file) && new RegExp(`^\\s*${permission}\\s*=\\s*"?(root|all)`, "m").test(readFileSync(file, "utf8"));
    const notes = isAllowed
        ? []
        : [`Add ${permission}=root to ${NPM_SETTINGS_FILE}: npm 12 refuses the source of pulumi-mesos without it.`];
    if (hasPipelines)
        notes.push(
            `Every job of the pipelines fetches pulumi-mesos without credentials, and builds it if it comes from Git.\nIf its source is private, or to save that time, ${PACKED_FILE}.`,
        );
    return notes.map((note) => `\n${note}\n`).join("");
}
