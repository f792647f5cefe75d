/** Where this package came from. Its name in the npm registry is not ours, so a version alone could install somebody else's code. */
import { existsSync } from "node:fs";
import { relative, resolve, sep } from "node:path";
import { asObject, asString, type JsonObject } from "../../common/json";
import { readJsonFile } from "../../common/source/sourceFile";

const NAME = "pulumi-mesos";

export const readObject = (file: string): JsonObject => (existsSync(file) ? asObject(readJsonFile(file)) : {});

/** npm records the exact source, with the commit. Of other package managers, only the declared dependency is known. */
function readSource(owner: string, installed: string): string {
    const { packages } = readObject(resolve(owner, "node_modules", ".package-lock.json"));
    const { dependencies, devDependencies } = readObject(resolve(owner, "package.json"));
    const { resolved } = asObject(asObject(packages)[relative(owner, installed)]);
    return asString(resolved ?? asObject(dependencies)[NAME] ?? asObject(devDependencies)[NAME]);
}

/** package.json will be committed. SSH needs its user name; over HTTP that may be a token. */
const removeCredentials = (url: string): string =>
    url
        .replace(/^((?:git\+)?https?:\/\/)[^/]*@/, "$1")
        .replace(/^([\w+]+:\/\/[^/:@]*):[^/]*@/, "$1@")
        .replace(/\?[^#]*/, "");

/**
 * The dependency on this package for a new package.json: the URL or the file that it was installed from. For a checkout or a global
 * installation, which record neither, it is the package's own folder.
 *
 * @param installed the package's folder
 * @param folder that of the new package.json
 */
export function findPackageSource(installed: string, folder: string): string {
    const [owner = installed] = installed.split(`${sep}node_modules${sep}`);
    const source = owner === installed ? "" : readSource(owner, installed);
    if (/^(git(\+\w+)?|https?|github|gitlab|bitbucket):/.test(source)) return removeCredentials(source);
    const path = source.startsWith("file:") ? resolve(owner, source.slice("file:".length)) : installed;
    return `file:${relative(folder, existsSync(path) ? path : installed)}`;
}
