/**
 * Paths that a stack file names on the machine that runs Pulumi. They stay as written in the state, which colleagues share, so each
 * process resolves them when it opens the file.
 */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { readRunContext } from "../common/runContext";

/** As Pulumi itself looks for them (`sdk/go/common/workspace/paths.go`). */
export const PROJECT_FILES = ["Pulumi.yaml", "Pulumi.yml", "Pulumi.json"];

function findUpwards(folder: string): string | undefined {
    if (PROJECT_FILES.some((name) => existsSync(join(folder, name)))) return folder;
    return dirname(folder) === folder ? undefined : findUpwards(dirname(folder));
}

/**
 * The folder of the user's Pulumi.yaml. Plain `pulumi` does not tell it to plugins, and starts them in the folder of `main`: for most
 * sites that is in the installed package, which has a Pulumi.yaml of its own.
 */
export const findProjectFolder = (cwd = process.cwd()): string =>
    readRunContext().projectFolder ?? findUpwards(cwd.replace(/\/node_modules\/.*/, "") || "/") ?? cwd;

/** ssh gives `none`, `~USER`, `%d` and `${VARIABLE}` a meaning of their own. */
export const isRelativePath = (path: string): boolean => !/^([/~]|%d|\$\{|none$|$)/.test(path);

/** @param root where a relative path starts. @default - the project's folder */
export function resolveLocalPath(path: string, root?: string): string {
    // ssh itself would take the home directory from the user database, not from HOME.
    if (!isRelativePath(path)) return path.replace(/^~(?=\/)/, () => homedir());
    return resolve(root ?? findProjectFolder(), path);
}

/** The fields of a connection that name a file. */
export const isSshFile = (key: string): boolean => key === "privateKeyFile" || key === "knownHostsFile";

/** For advice, which must work in any folder. */
export const showLocalPath = (path: string): string => (isRelativePath(path) ? resolveLocalPath(path) : path);
