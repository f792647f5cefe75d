/**
 * Moves a run's packages into the store, in the layout of aliBuild 1.17 (`RsyncRemoteSync`). Others see a package as soon as its link
 * exists, so links are created last. An interrupted publication can be repeated.
 */
import { existsSync, lstatSync, mkdirSync, symlinkSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { flush, renameDurably, sha256OfFile, writeText } from "../../../programs/service/files";
import { formatJson } from "../../../programs/service/statusServer";
import { readLinkTarget } from "./delivery/files";
import { describeMissing, type Package, type RunResult } from "./runs";

type PackageName = Pick<Package, "name" | "version" | "revision" | "hash">;

const tarballName = ({ name, version, revision }: PackageName, architecture: string): string =>
    `${name}-${version}-${revision}.${architecture}.tar.gz`;

/** Below `TARS/ARCHITECTURE/store`, and below a run's `tars`. */
export const tarballPath = (pkg: PackageName, architecture: string): string =>
    `${pkg.hash.slice(0, 2)}/${pkg.hash}/${tarballName(pkg, architecture)}`;

const linkPath = (pkg: PackageName, architecture: string): string =>
    `TARS/${architecture}/${pkg.name}/${tarballName(pkg, architecture)}`;

const linkTarget = (pkg: PackageName, architecture: string): string =>
    `../../${architecture}/store/${tarballPath(pkg, architecture)}`;

const isFile = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false })?.isFile() === true;

/** Whether a link is one of aliBuild's lists, and leads to a package of its architecture. */
function isListLink([path, target]: readonly [string, string], architecture: string): boolean {
    const top = `TARS/${architecture}/`;
    const [kind = "", ...rest] = path.startsWith(top) ? path.slice(top.length).split("/") : [];
    return (
        /^dist(-direct|-runtime)?$/.test(kind) &&
        rest.length === 3 &&
        [...rest, ...target.split("/")].every((part) => part === ".." || /^[A-Za-z0-9][A-Za-z0-9._+~-]*$/.test(part)) &&
        !rest.includes("..") &&
        posix.join(posix.dirname(path), target).startsWith(`${top}store/`)
    );
}

/** Why a run cannot be published. */
export interface Refusal {
    readonly message: string;
    /** The build may succeed if it is repeated at once: another one was faster. */
    readonly again: boolean;
}

/**
 * Checks everything before anything is changed.
 * @param folder contains the run's `tars`
 */
export async function findRefusal(result: RunResult, folder: string, store: string): Promise<Refusal | undefined> {
    const { architecture, packages, lists } = result;
    const missing = describeMissing(result);
    if (missing !== undefined) return { message: missing, again: false };
    const badLink = Object.entries(lists).find((link) => !isListLink(link, architecture));
    if (badLink !== undefined)
        return { message: `${badLink[0]} is not a valid entry of aliBuild's dependency lists`, again: false };
    for (const pkg of packages) {
        const name = tarballName(pkg, architecture);
        const published = readLinkTarget(join(store, linkPath(pkg, architecture)));
        const isSame = published === linkTarget(pkg, architecture);
        if (isSame && existsSync(join(store, linkPath(pkg, architecture)))) continue;
        if (published !== undefined && !isSame)
            return { message: `another build has published a different ${name} meanwhile`, again: true };
        if (pkg.reused) return { message: `${name} was removed from the store during the build`, again: true };
        const tarball = join(folder, "tars", tarballPath(pkg, architecture));
        if (!isFile(tarball)) return { message: `the tarball ${name} is missing`, again: false };
        if ((await sha256OfFile(tarball)) !== pkg.sha256)
            return { message: `the tarball ${name} has a wrong digest`, again: false };
    }
    return undefined;
}

function createLink(path: string, target: string): void {
    if (readLinkTarget(path) !== undefined) return;
    mkdirSync(dirname(path), { recursive: true });
    symlinkSync(target, path);
}

async function createLinks(store: string, links: readonly (readonly [path: string, target: string])[]): Promise<void> {
    for (const [path, target] of links) createLink(join(store, path), target);
    for (const folder of new Set(links.map(([path]) => dirname(path)))) await flush(join(store, folder));
}

/** aliBuild takes the lowest revision without a link. It must not give the name of a delivered package to different contents. */
export function reserveRevisions(
    releases: readonly { readonly architecture: string; readonly packages: readonly PackageName[] }[],
    store: string,
): Promise<void> {
    const links = releases.flatMap(({ architecture, packages }) =>
        packages.map((pkg) => [linkPath(pkg, architecture), linkTarget(pkg, architecture)] as const),
    );
    return createLinks(store, [...new Map(links)]);
}

/** Publishes a run without {@link Refusal}, whose folder has been flushed. */
export async function publishRun(result: RunResult, folder: string, store: string): Promise<void> {
    const { architecture, packages, lists } = result;
    for (const pkg of packages) {
        const source = join(folder, "tars", tarballPath(pkg, architecture));
        const target = join(store, "TARS", architecture, "store", tarballPath(pkg, architecture));
        if (existsSync(target) || !isFile(source)) continue;
        mkdirSync(dirname(target), { recursive: true });
        renameDurably(source, target);
    }
    await createLinks(store, Object.entries(lists));
    await createLinks(
        store,
        packages.map((pkg) => [linkPath(pkg, architecture), linkTarget(pkg, architecture)]),
    );
    await writeRelease(result, store);
}

async function writeRelease(result: RunResult, store: string): Promise<void> {
    const { build, run, architecture, host, recipes, requested, tag, tags, variables, startedAt, endedAt } = result;
    const folder = join(store, "releases", build);
    const packages = [];
    for (const pkg of result.packages) {
        const { name, version, revision, hash } = pkg;
        const tarball = `TARS/${architecture}/store/${tarballPath(pkg, architecture)}`;
        // Not the builder's digest: another build may have published the same package first.
        packages.push({ name, version, revision, hash, sha256: await sha256OfFile(join(store, tarball)), tarball });
    }
    const text = formatJson({
        build,
        run,
        architecture,
        host,
        recipes,
        requested,
        tag,
        tags,
        variables,
        startedAt,
        endedAt,
        packages,
    });
    mkdirSync(folder, { recursive: true });
    writeText(join(folder, `${run}.json`), text);
}
