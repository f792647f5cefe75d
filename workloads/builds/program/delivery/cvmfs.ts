/** Delivers to a CVMFS repository, one transaction for each release. The repository itself records what it has. */
import { copyFileSync, existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { groupBy } from "../../../../common/groupBy";
import { listNames, putLink, putText, readLinkTarget, removeTree, withParent } from "./files";
import {
    BASE_MODULE,
    formatBaseModule,
    installPackage,
    latestPath,
    modulePath,
    packagePath,
    releasePath,
    writeReleaseFolder,
} from "./layout";
import {
    chooseLatest,
    isWithdrawn,
    type Package,
    platformOf,
    readReleaseFile,
    type Release,
    type ReleaseName,
    type StoredRuns,
    type Target,
} from "./release";
import type { CvmfsConfig } from "./settings";
import { CvmfsRepository } from "./transaction";
import type { Workspace } from "./workspace";

/** Marks the packages that a delivery has installed. No others are ever removed. */
const OWN_MARK = ".delivered";
/** Starts a nested catalog, so that clients only load the lists of files of packages that they use. */
const CATALOG_MARK = ".cvmfscatalog";

/** @throws {Error} if another package has this name, version and revision */
function isInstalled(root: string, pkg: Package): boolean {
    const folder = join(root, packagePath(pkg));
    if (!existsSync(folder)) return false;
    const script = join(folder, "etc/profile.d/init.sh");
    if (existsSync(script) && readFileSync(script, "utf8").includes(pkg.hash)) return true;
    throw new Error(`${folder} exists, but is not the build ${pkg.hash}; remove it, or build another version`);
}

export class CvmfsTarget implements Target {
    public readonly format = "cvmfs";
    public readonly takesUnreleased = true;
    private readonly repository: CvmfsRepository;
    /** By folder. A repository may have the releases of years, too many to read in each round. */
    private readonly names = new Map<string, ReleaseName>();

    public constructor(
        private readonly config: CvmfsConfig,
        private readonly workspace: Workspace,
    ) {
        this.repository = new CvmfsRepository(config, workspace.pathTo("state", `${config.repository}.transaction`));
    }

    private rootOf(release: ReleaseName): string {
        return join(this.repository.mountPoint(), platformOf(release));
    }

    private linkOf(release: ReleaseName): string {
        return join(this.rootOf(release), latestPath(release));
    }

    public locate(release: ReleaseName): string {
        return join("/cvmfs", this.config.repository, platformOf(release), releasePath(release));
    }

    /** Includes the releases of other deliveries. */
    private readReleases(): ReleaseName[] {
        const below = (dir: string): string[] => listNames(dir).map((name) => join(dir, name));
        return below(this.repository.mountPoint())
            .flatMap((root) => below(join(root, "Releases")))
            .flatMap(below)
            .filter((folder) => !folder.endsWith("/latest") && existsSync(join(folder, OWN_MARK)))
            .map((folder) => {
                const { build, run, architecture } =
                    this.names.get(folder) ?? readReleaseFile(join(folder, "release.json"));
                const name = { build, run, architecture };
                this.names.set(folder, name);
                return name;
            });
    }

    public async list(): Promise<ReleaseName[]> {
        // The files of an interrupted transaction look as if they were published.
        await this.repository.abortOwn();
        return this.readReleases();
    }

    public async add(release: Release, stored: StoredRuns): Promise<void> {
        this.repository.requireIdle();
        const root = this.rootOf(release);
        const findMissing = (): Package[] => release.packages.filter((pkg) => !isInstalled(root, pkg));
        // Before the transaction, which blocks other publishers.
        const tree = this.workspace.makeScratch();
        for (const pkg of findMissing()) {
            await this.workspace.unpack(release, pkg, tree);
            await installPackage(release, pkg, tree, root);
        }
        await this.repository.transact(async () => {
            for (const pkg of findMissing()) await this.copyPackage(pkg, tree, root);
            if (!existsSync(join(root, BASE_MODULE))) putText(join(root, BASE_MODULE), formatBaseModule(root));
            writeReleaseFolder(release, root, root);
            putText(join(root, releasePath(release), OWN_MARK), "");
            const link = this.linkOf(release);
            const present = this.readReleases().filter((other) => this.linkOf(other) === link);
            if (chooseLatest(present, readLinkTarget(link), stored) === release.run) putLink(link, release.run);
        });
    }

    private async copyPackage(pkg: Package, tree: string, root: string): Promise<void> {
        const source = join(tree, packagePath(pkg));
        const target = withParent(join(root, packagePath(pkg)));
        for (const mark of [OWN_MARK, CATALOG_MARK]) {
            await removeTree(join(source, mark));
            writeFileSync(join(source, mark), "");
        }
        // If somebody publishes this transaction by hand, half a package must not pass for a whole one.
        const partial = join(root, "Packages", pkg.name, ".partial");
        await removeTree(partial);
        // Hard links become copies: CVMFS has none across folders.
        await this.workspace.run("cp", ["-RP", "--preserve=mode,timestamps", source, partial]);
        this.repository.requireOwn();
        const modulefile = join(tree, modulePath(pkg));
        if (existsSync(modulefile)) copyFileSync(modulefile, withParent(join(root, modulePath(pkg))));
        renameSync(partial, target);
    }

    /** Between deliveries, `latest` moves only for a verdict or a withdrawal. Otherwise, the repository's owner may have set it. */
    private findMoves(
        releases: readonly ReleaseName[],
        stored: StoredRuns,
    ): { link: string; run: string | undefined }[] {
        const byLink = groupBy(releases, (release) => join(platformOf(release), release.build));
        return [...byLink.values()].flatMap((present) => {
            const link = this.linkOf(present[0]);
            const current = readLinkTarget(link);
            const run = chooseLatest(present, current, stored);
            const wasHeld = stored.get(run ?? "")?.wasHeld === true;
            return run !== current && (wasHeld || isWithdrawn(current, stored)) ? { link, run } : [];
        });
    }

    public async settle(
        kept: readonly ReleaseName[],
        unwanted: readonly ReleaseName[],
        stored: StoredRuns,
    ): Promise<void> {
        const old = unwanted.filter(({ run }) => this.config.prune || isWithdrawn(run, stored));
        const moves = this.findMoves([...kept, ...unwanted], stored);
        if (old.length === 0 && moves.length === 0) return;
        await this.repository.transact(async () => {
            for (const { link, run } of moves) {
                if (run === undefined) await removeTree(link);
                else putLink(link, run);
            }
            const oldPackages = this.listPackages(old);
            for (const release of old) await removeTree(join(this.rootOf(release), releasePath(release)));
            const used = new Set(this.listPackages(this.readReleases()).map(({ folder }) => folder));
            for (const { folder, modulefile } of oldPackages) {
                if (used.has(folder) || !existsSync(join(folder, OWN_MARK))) continue;
                this.repository.requireOwn();
                await removeTree(modulefile);
                await removeTree(folder);
            }
        });
    }

    private listPackages(releases: readonly ReleaseName[]): { folder: string; modulefile: string }[] {
        return releases.flatMap((release) => {
            const root = this.rootOf(release);
            const { packages } = readReleaseFile(join(root, releasePath(release), "release.json"));
            return packages.map((pkg) => ({
                folder: join(root, packagePath(pkg)),
                modulefile: join(root, modulePath(pkg)),
            }));
        });
    }
}
