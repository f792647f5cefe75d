/** Delivers to repositories for dnf or apt. Versions are part of the packages' names, so that releases can be installed side by side. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { sha256Of } from "../../../../programs/service/files";
import { formatJson } from "../../../../programs/service/statusServer";
import { listNames, moveDurably, putLink, putText, removeTree } from "./files";
import { BASE_MODULE, findOwnFile, formatBaseModule, installPackage, latestPath, writeReleaseFolder } from "./layout";
import type { PackageFormat, PackageHeader } from "./packageFormat";
import {
    isCandidate,
    type Package,
    platformOf,
    readReleaseFile,
    type Release,
    type ReleaseName,
    type Target,
} from "./release";
import type { PackagesConfig } from "./settings";
import { withSigner } from "./signing";
import type { Workspace } from "./workspace";

interface Part extends Pick<PackageHeader, "name" | "version" | "summary" | "requires"> {
    /** A package of aliBuild, or a function that writes the files. */
    readonly content: Package | ((tree: string, root: string) => void);
}

/** Valid for both formats. */
const joinName = (...words: string[]): string => words.join("-").toLowerCase().replace(/[_~]/g, "-");

/** All packages that a release needs. */
function planParts(prefix: string, release: Release): Part[] {
    const { build, run, packages } = release;
    // The digest keeps apart what differs only in case, punctuation or platform.
    const nameOf = (pkg: Package): string =>
        joinName(prefix, pkg.name, pkg.version, pkg.revision, pkg.sha256.slice(0, 8));
    const base: Part = {
        name: joinName(prefix, "base", platformOf(release)),
        version: "1",
        summary: "The module BASE",
        requires: [],
        content: (tree, root) => putText(join(tree, BASE_MODULE), formatBaseModule(root)),
    };
    const software = packages.map((pkg): Part => ({
        name: nameOf(pkg),
        version: "1",
        summary: `${pkg.name} ${pkg.version}-${pkg.revision}`,
        requires: [base.name, ...packages.filter(({ name }) => pkg.requires.includes(name)).map(nameOf)],
        content: pkg,
    }));
    const whole: Part = {
        name: joinName(prefix, run),
        version: "1",
        summary: `The release ${run}`,
        requires: packages.map(nameOf),
        content: (tree, root) => writeReleaseFolder(release, tree, root),
    };
    const latest: Part = {
        name: joinName(prefix, build),
        version: run.slice(build.length + 1).replaceAll("-", "."),
        summary: `The latest release of ${build}`,
        requires: [whole.name],
        content: (tree) => putLink(join(tree, latestPath(release)), run),
    };
    return [base, ...software, whole, ...(isCandidate(release) ? [] : [latest])];
}

export class PackageTarget implements Target<Release> {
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

    private fileName({ name, version }: Part): string {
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

    public async add(release: Release): Promise<void> {
        const platform = platformOf(release);
        await removeTree(this.statePath(`${platform}.indexed`));
        for (const part of planParts(this.config.name, release)) {
            const file = this.servedPath(platform, this.fileName(part));
            if (!existsSync(file)) await this.packPart(release, part, file);
        }
        // A release counts as delivered only when it can be installed.
        await this.updateIndex(platform, [...(await this.list()), release]);
        const record = join(this.workspace.makeScratch(), "record");
        putText(record, formatJson(release));
        await moveDurably(record, this.statePath(`${release.run}.json`));
    }

    private async packPart(release: Release, { content, ...header }: Part, file: string): Promise<void> {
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

    /** @returns the names of the files in the index */
    private async updateIndex(platform: string, releases: readonly Release[]): Promise<Set<string>> {
        const { signingKeyFile } = this.config;
        const here = releases.filter((release) => platformOf(release) === platform);
        const files = new Set(here.flatMap((release) => this.fileNames(release)).sort());
        const stamp = this.statePath(`${platform}.indexed`);
        const inputs = sha256Of([...files, signingKeyFile && sha256Of(readFileSync(signingKeyFile))].join("\n"));
        if (existsSync(stamp) && readFileSync(stamp, "utf8") === inputs) return files;
        await removeTree(stamp);
        await withSigner(signingKeyFile, async (signer) => {
            await this.packer.index(this.servedPath(platform), [...files], signer);
            if (signer !== undefined)
                putText(this.workspace.pathTo("files", "key.asc"), await signer.runGpg("--export"));
        });
        putText(stamp, inputs);
        return files;
    }

    public async settle(kept: readonly Release[], old: readonly Release[]): Promise<void> {
        for (const platform of new Set([...kept, ...old].map(platformOf))) {
            const indexed = await this.updateIndex(platform, kept);
            for (const name of listNames(this.servedPath(platform))) {
                const file = name.replace(/\.note$/, "");
                if (file.endsWith(`.${this.format}`) && !indexed.has(file))
                    await removeTree(this.servedPath(platform, name));
            }
        }
        for (const { run } of old) await removeTree(this.statePath(`${run}.json`));
    }
}
