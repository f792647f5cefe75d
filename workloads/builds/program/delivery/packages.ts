/** Delivers to repositories for dnf or apt. Versions are part of the packages' names, so that releases can be installed side by side. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod";
import { groupBy } from "../../../../common/groupBy";
import { sha256Of, tryReadJson } from "../../../../programs/service/files";
import { formatJson } from "../../../../programs/service/statusServer";
import { listNames, moveDurably, putLink, putText, removeTree } from "./files";
import { BASE_MODULE, findOwnFile, formatBaseModule, installPackage, latestPath, writeReleaseFolder } from "./layout";
import type { Orders } from "./orders";
import type { PackageFormat, PackageHeader } from "./packageFormat";
import { type Package, platformOf, readReleaseFile, type Release, type ReleaseName, type Target } from "./release";
import type { PackagesConfig } from "./settings";
import { readKey, withSigner } from "./signing";
import type { Workspace } from "./workspace";

/** The package that follows a build's latest run. Package managers take its highest version, so that grows even when `latest` goes back. */
const pointerSchema = z.object({
    /** @default - the build has no latest run */
    run: z.string().optional(),
    version: z.string(),
});

type Pointer = z.output<typeof pointerSchema>;

/** `DATE.TIME.SUFFIX` */
const versionOfRun = ({ build, run }: Pick<ReleaseName, "build" | "run">): string =>
    run.slice(build.length + 1).replaceAll("-", ".");

/** `DATE.TIME.SUFFIX.COUNT`. It comes from the ledger, so it also grows for a delivery that has lost its folder. */
function nextVersion(release: ReleaseName, previous: string | undefined, orders: Orders): string {
    const { newestRun = release.run, changes } = orders.stampOf(release.build);
    const stamp = versionOfRun({ ...release, run: newestRun });
    const [, formerStamp = "", formerCount = "0"] = /^(\d+\.\d+\.\w+)(?:\.(\d+))?$/.exec(previous ?? "") ?? [];
    if (stamp > formerStamp) return `${stamp}.${changes}`;
    return `${formerStamp}.${Math.max(changes, Number(formerCount) + 1)}`;
}

interface PackagePart extends Pick<PackageHeader, "name" | "version" | "summary" | "requires"> {
    /** A package of aliBuild, or a function that writes the files. */
    readonly content: Package | ((tree: string, root: string) => void);
}

/** Valid for both formats. */
const joinName = (...words: string[]): string => words.join("-").toLowerCase().replace(/[_~]/g, "-");

/** All packages that a release needs. */
function planParts(prefix: string, release: Release): PackagePart[] {
    const { run, packages } = release;
    // The digest keeps apart what differs only in case, punctuation or platform.
    const nameOf = (pkg: Package): string =>
        joinName(prefix, pkg.name, pkg.version, pkg.revision, pkg.sha256.slice(0, 8));
    const base: PackagePart = {
        name: joinName(prefix, "base", platformOf(release)),
        version: "1",
        summary: "The module BASE",
        requires: [],
        content: (tree, root) => putText(join(tree, BASE_MODULE), formatBaseModule(root)),
    };
    const software = packages.map((pkg): PackagePart => ({
        name: nameOf(pkg),
        version: "1",
        summary: `${pkg.name} ${pkg.version}-${pkg.revision}`,
        requires: [base.name, ...packages.filter(({ name }) => pkg.requires.includes(name)).map(nameOf)],
        content: pkg,
    }));
    const whole: PackagePart = {
        name: joinName(prefix, run),
        version: "1",
        summary: `The release ${run}`,
        requires: packages.map(nameOf),
        content: (tree, root) => writeReleaseFolder(release, tree, root),
    };
    return [base, ...software, whole];
}

const planLatest = (prefix: string, release: ReleaseName, version: string): PackagePart => ({
    name: joinName(prefix, release.build),
    version,
    summary: `The latest release of ${release.build}`,
    requires: [joinName(prefix, release.run)],
    content: (tree) => putLink(join(tree, latestPath(release)), release.run),
});

export class PackageTarget implements Target {
    public readonly format: PackageFormat["extension"];
    public readonly takesUnreleased = false;

    public constructor(
        private readonly config: PackagesConfig,
        private readonly packer: PackageFormat,
        private readonly workspace: Workspace,
    ) {
        this.format = packer.extension;
    }

    public locate({ run }: ReleaseName): string {
        return joinName(this.config.name, run);
    }

    private fileName({ name, version }: PackagePart): string {
        return `${name}_${version}.${this.format}`;
    }

    private fileNames(release: Release): string[] {
        return planParts(this.config.name, release).map((part) => this.fileName(part));
    }

    private servedPath(...names: string[]): string {
        return this.workspace.pathTo("files", this.format, ...names);
    }

    private statePath(...names: string[]): string {
        return this.workspace.pathTo("state", this.format, ...names);
    }

    public list(): Promise<Release[]> {
        const isComplete = (release: Release): boolean =>
            this.fileNames(release).every((name) => existsSync(this.servedPath(platformOf(release), name)));
        const records = listNames(this.statePath()).filter((name) => name.endsWith(".json"));
        return Promise.resolve(records.map((name) => readReleaseFile(this.statePath(name))).filter(isComplete));
    }

    private pointerFile(release: ReleaseName): string {
        return this.statePath(`${platformOf(release)}.${release.build}.latest`);
    }

    private latestFile(release: ReleaseName, version: string): string {
        return this.servedPath(platformOf(release), this.fileName(planLatest(this.config.name, release, version)));
    }

    private readPointer(release: ReleaseName, present: readonly Release[]): Pointer | undefined {
        const recorded = pointerSchema.safeParse(tryReadJson(this.pointerFile(release))).data;
        if (recorded !== undefined)
            return existsSync(this.latestFile(release, recorded.version)) ? recorded : { version: recorded.version };
        // Up to version 1.3, each run had such a package, and the newest counted.
        return present
            .filter((other) => this.pointerFile(other) === this.pointerFile(release))
            .map((other) => ({ run: other.run, version: versionOfRun(other) }))
            .sort((a, b) => (a.run < b.run ? 1 : -1))
            .find(({ version }) => existsSync(this.latestFile(release, version)));
    }

    public readLatest(release: ReleaseName, present: readonly Release[]): string | undefined {
        return this.readPointer(release, present)?.run;
    }

    /**
     * Makes a platform's repository offer exactly the `kept` releases, and each build's latest.
     * @returns the names of the files in its index
     */
    private async publish(
        platform: string,
        kept: readonly Release[],
        old: readonly Release[],
        orders: Orders,
    ): Promise<Set<string>> {
        const isHere = (release: Release): boolean => platformOf(release) === platform;
        const files = kept.filter(isHere).flatMap((release) => this.fileNames(release));
        const pointers = new Map<string, Pointer>();
        for (const present of groupBy([...kept, ...old].filter(isHere), ({ build }) => build).values()) {
            const before = this.readPointer(present[0], present);
            const run = orders.chooseLatest(present, before?.run);
            const release = kept.find((one) => one.run === run);
            if (release === undefined) {
                if (before !== undefined) pointers.set(this.pointerFile(present[0]), { version: before.version });
                continue;
            }
            const version =
                before?.run === release.run ? before.version : nextVersion(release, before?.version, orders);
            const part = planLatest(this.config.name, release, version);
            if (before?.run !== run) {
                await removeTree(this.statePath(`${platform}.indexed`));
                await this.packPart(release, part, this.latestFile(release, version));
            }
            files.push(this.fileName(part));
            pointers.set(this.pointerFile(release), { run, version });
        }
        const indexed = new Set(files.sort());
        await this.updateIndex(platform, [...indexed]);
        for (const [file, pointer] of pointers) putText(file, formatJson(pointer));
        return indexed;
    }

    public async add(release: Release, orders: Orders): Promise<void> {
        const platform = platformOf(release);
        await removeTree(this.statePath(`${platform}.indexed`));
        for (const part of planParts(this.config.name, release)) {
            const file = this.servedPath(platform, this.fileName(part));
            if (!existsSync(file)) await this.packPart(release, part, file);
        }
        // A release counts as delivered only when it can be installed.
        await this.publish(platform, [...(await this.list()), release], [], orders);
        const record = join(this.workspace.makeScratch(), "record");
        putText(record, formatJson(release));
        await moveDurably(record, this.statePath(`${release.run}.json`));
    }

    private async packPart(release: Release, { content, ...header }: PackagePart, file: string): Promise<void> {
        const scratch = this.workspace.makeScratch();
        const platform = platformOf(release);
        const prefix = `/opt/${this.config.name}`;
        const root = join(prefix, platform);
        const tree = join(scratch, "tree", root);
        let rpmRequires: string | undefined;
        if (typeof content === "function") {
            content(tree, root);
        } else {
            await this.workspace.unpack(release, content, tree);
            await installPackage(release, content, tree, root);
            const extra = findOwnFile(tree, content, ".rpm-extra-deps");
            rpmRequires = extra && readFileSync(extra, "utf8");
        }
        const packed = join(scratch, `package.${this.format}`);
        await this.packer.pack({ ...header, platform, prefix, rpmRequires }, join(scratch, "tree"), packed);
        await removeTree(`${file}.note`);
        await moveDurably(packed, file);
        await removeTree(scratch);
    }

    private async updateIndex(platform: string, files: readonly string[]): Promise<void> {
        const [stamp, index] = [
            this.statePath(`${platform}.indexed`),
            this.servedPath(platform, this.packer.indexFile),
        ];
        const key = await readKey(this.workspace.config);
        const digest = (): string =>
            sha256Of([...files, sha256Of(key), existsSync(index) && sha256Of(readFileSync(index))].join("\n"));
        if (existsSync(stamp) && readFileSync(stamp, "utf8") === digest()) return;
        await removeTree(stamp);
        await withSigner(key, async (signer) => {
            await this.packer.index(this.servedPath(platform), files, signer);
            putText(this.workspace.pathTo("files", "key.asc"), await signer.runGpg("--export"));
        });
        putText(stamp, digest());
    }

    public async settle(kept: readonly Release[], old: readonly Release[], orders: Orders): Promise<void> {
        for (const platform of new Set([...kept, ...old].map(platformOf))) {
            const indexed = await this.publish(platform, kept, old, orders);
            for (const name of listNames(this.servedPath(platform))) {
                const file = name.replace(/\.note$/, "");
                if (file.endsWith(`.${this.format}`) && !indexed.has(file))
                    await removeTree(this.servedPath(platform, name));
            }
        }
        for (const { run } of old) await removeTree(this.statePath(`${run}.json`));
    }
}
