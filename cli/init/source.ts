/** Where this package came from. Its name in the npm registry is not ours, so a version alone could install somebody else's code. */
import { existsSync } from "node:fs";
import { relative, resolve, sep } from "node:path";
import * as z from "zod";
import { UserError } from "../../common/errors";
import { readJsonFile } from "../../common/source/sourceFile";

const NAME = "pulumi-mesos";

const entries = z.record(z.string(), z.string()).optional();

const manifestSchema = z.looseObject({
    dependencies: entries,
    devDependencies: entries,
    peerDependencies: entries,
    scripts: entries,
});

const lockSchema = z.object({ packages: z.record(z.string(), z.object({ resolved: z.string().optional() })) });

/** @returns an empty one if the folder has no package.json @throws {UserError} if that is invalid */
export function readManifest(folder: string): z.output<typeof manifestSchema> {
    const file = resolve(folder, "package.json");
    const manifest = existsSync(file) ? readJsonFile(file) : {};
    const { error } = manifestSchema.safeParse(manifest);
    if (error !== undefined) throw new UserError(`${file} is invalid:\n${z.prettifyError(error)}`);
    // The parsed value would have its keys in another order.
    return manifest as z.output<typeof manifestSchema>;
}

/** npm records the exact source, with the commit. Of other package managers, only the declared dependency is known. */
function readSource(owner: string, installed: string): string {
    const lockFile = resolve(owner, "node_modules", ".package-lock.json");
    const lock = existsSync(lockFile) ? lockSchema.safeParse(readJsonFile(lockFile)).data : undefined;
    const { dependencies, devDependencies } = readManifest(owner);
    return (
        lock?.packages[relative(owner, installed)]?.resolved ?? dependencies?.[NAME] ?? devDependencies?.[NAME] ?? ""
    );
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
