/** The sources of one run: which copy on the builder stands for each package's repository, and at which tag. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import pLimit from "p-limit";
import { maskPasswords } from "../../../common/masking";
import { findNearest } from "../../../common/nearest";
import type { CommandResult } from "../../../programs/service/command";
import { BuildFailure } from "./failure";
import { describeGitError, listRefs, markUsed, updateCopy } from "./git";
import { fetchFromMirror } from "./mirror";
import { isUnavailable, retryCommand } from "./retry";
import type { Build } from "./settings";
import { isMirrorable, type MirrorAnswer, type MirrorRequest } from "./sourceMirror";
import { automaticName, bareUrl } from "./sourceUrls";
import type { StoreClient } from "./storeClient";

/** What aliBuild learns about a package's source. */
export interface SourceRefs {
    /** As `git ls-remote` prints them. */
    readonly refs: string;
    /** Replaces the recipe's tag. */
    readonly tag?: string;
}

/** A repository on the builder that takes the place of a declared source. */
export interface Replacement {
    readonly source: string;
    readonly path: string;
    readonly branch: string;
}

export interface SourcesOptions {
    readonly build: Build;
    readonly store: Pick<StoreClient, "ask">;
    /** For git, where it contacts a source's own server. */
    readonly environment: Readonly<Record<string, string>>;
    readonly signal: AbortSignal;
    readonly log: (line: string) => void;
}

/** After this, a build goes on with what the mirror has. */
const REFRESH_SEC = 120;
const PARALLEL_REQUESTS = 4;

const hasRef = (refs: string, tag: string): boolean =>
    /^[0-9a-f]{7,64}$/.test(tag) || ["heads", "tags"].some((kind) => refs.includes(`\trefs/${kind}/${tag}\n`));

export class BuildSources {
    /** By package: provides the copy, and returns its path. */
    private readonly providers = new Map<string, () => Promise<string> | string>();
    private replacement: Replacement | undefined;

    public constructor(private readonly options: SourcesOptions) {}

    public pathOf(name: string): string {
        return join(this.options.build.mirror.dir, name);
    }

    public replace(replacement: Replacement): void {
        this.replacement = replacement;
    }

    /** Updates the copies of all declared sources, first on the store: a tag may be only seconds old. */
    public async fetchDeclared(): Promise<void> {
        const names = Object.keys(this.options.build.mirror.sources);
        await Promise.all(names.map((name) => this.askMirror("refresh", name, REFRESH_SEC)));
        for (const name of names) {
            const result = await this.fetchFromStore(name);
            if (result.code !== 0)
                throw new BuildFailure(`cannot fetch ${name} from the mirror: ${describeGitError(result)}`);
        }
    }

    /** @param sources the URLs in the recipes, by package */
    public async readRefs(sources: Readonly<Record<string, string>>): Promise<Record<string, SourceRefs>> {
        const entries = Object.entries(sources);
        const replaced = this.replacement?.source;
        if (replaced !== undefined && entries.every(([name, url]) => !this.isReplaced(name, url)))
            throw new BuildFailure(
                `no package of this build comes from the source ${replaced}: add its package to the check's \`packages\``,
            );
        const tags = this.assignTags(Object.keys(sources));
        const limit = pLimit(PARALLEL_REQUESTS);
        const readSource = async (name: string, url: string): Promise<[string, SourceRefs]> => {
            const { refs, tag = tags.get(name) } = await this.openSource(name, url);
            if (tag !== undefined && !hasRef(refs, tag))
                throw new BuildFailure(`the repository of ${name} has no tag or branch ${tag}`);
            return [name, { refs, tag }];
        };
        return Object.fromEntries(await Promise.all(entries.map(([name, url]) => limit(() => readSource(name, url)))));
    }

    /** The path of a complete copy, for a package that {@link readRefs} has seen. */
    public async provideCopy(name: string): Promise<string> {
        const provide = this.providers.get(name);
        if (provide === undefined) throw new Error(`the source of ${name} is unknown`);
        return provide();
    }

    /** A tag that applies to nothing would publish the wrong candidate. Case is ignored, as in aliBuild's `overrides`. */
    private assignTags(packages: readonly string[]): Map<string, string> {
        const tags = new Map<string, string>();
        for (const [given, tag] of Object.entries(this.options.build.tags ?? {})) {
            const name = packages.find((candidate) => candidate.toLowerCase() === given.toLowerCase());
            if (name === undefined) {
                const similar = findNearest(given, packages);
                const hint = similar === undefined ? "" : `: did you mean ${similar}?`;
                throw new BuildFailure(
                    `cannot build ${given} at ${tag}, as this build has no such package with a source${hint}`,
                );
            }
            tags.set(name, tag);
        }
        return tags;
    }

    /**
     * By the URL: several packages may share a repository.
     * @throws {BuildFailure} if the package's own entry has another URL. Its recipe may have moved to a fork.
     */
    private findDeclared(name: string, url: string): string | undefined {
        const { sources, replaces = {} } = this.options.build.mirror;
        const own = name.toLowerCase();
        const matches = Object.entries(sources).flatMap(([source, declared]) =>
            [declared, ...(replaces[source] ?? [])].some((other) => bareUrl(other) === bareUrl(url)) ? source : [],
        );
        if (!Object.hasOwn(sources, own)) return matches[0];
        if (matches.includes(own)) return own;
        throw new BuildFailure(
            `the recipe of ${name} has the source ${maskPasswords(url)}, but mirror.sources.${own} is another repository: ` +
                `change that entry, or add the recipe's URL to mirror.replaces.${own} if the entry is meant to replace that URL`,
        );
    }

    private isReplaced(name: string, url: string): boolean {
        return this.findDeclared(name, url) === this.replacement?.source;
    }

    private async openSource(name: string, url: string): Promise<SourceRefs> {
        const declared = this.findDeclared(name, url);
        if (declared === undefined) return { refs: await this.openAutomatic(name, url) };
        const replacement = this.isReplaced(name, url) ? this.replacement : undefined;
        return {
            refs: await this.openCopy(name, replacement?.path ?? this.pathOf(declared)),
            tag: replacement?.branch,
        };
    }

    private async openCopy(name: string, path: string): Promise<string> {
        const result = await listRefs(path, this.options.build.mirror.dir);
        if (result.code !== 0) throw new BuildFailure(`cannot read ${path}: ${describeGitError(result)}`);
        this.providers.set(name, () => path);
        return result.text;
    }

    /** Tries the store, the source's own server, and an earlier copy on this builder. */
    private async openAutomatic(name: string, url: string): Promise<string> {
        const { build, environment, signal, log } = this.options;
        markUsed(build.mirror.dir, automaticName(url));
        const answer = isMirrorable(url) ? await this.askMirror("refs", url) : undefined;
        this.providers.set(name, () => this.copyAutomatic(name, url, answer?.isAvailable === true));
        if (answer?.refs !== undefined) return answer.refs;
        const result = await listRefs(url, build.mirror.dir, { environment, signal });
        if (result.code === 0) return result.text;
        const message = `cannot read the source of ${name}: ${describeGitError(result)}`;
        const path = this.pathOf(automaticName(url));
        if (!existsSync(path)) throw new BuildFailure(message);
        log(`${message}; using this builder's copy`);
        return this.openCopy(name, path);
    }

    private async copyAutomatic(name: string, url: string, isOnStore: boolean): Promise<string> {
        const { build, environment, signal } = this.options;
        const copy = automaticName(url);
        const answer = isOnStore ? await this.askMirror("copy", url) : undefined;
        const isFetched = answer?.isAvailable === true && (await this.fetchFromStore(copy)).code === 0;
        if (isFetched && answer.trouble === undefined) return this.pathOf(copy);
        const result = await updateCopy(url, build.mirror.dir, copy, {
            environment,
            signal,
            branchesAndTagsOnly: true,
        });
        // An earlier copy will do if it has the commit, which the checkout shows.
        if (existsSync(this.pathOf(copy))) return this.pathOf(copy);
        throw new BuildFailure(`cannot fetch the source of ${name}: ${describeGitError(result)}`);
    }

    private async askMirror(
        verb: MirrorRequest["verb"],
        source: string,
        patienceSec?: number,
    ): Promise<MirrorAnswer | undefined> {
        const answer = (await this.options.store.ask("/mirror", { verb, source }, patienceSec)) as
            MirrorAnswer | undefined;
        if (answer?.trouble !== undefined) this.options.log(`the store cannot fetch ${source}: ${answer.trouble}`);
        return answer;
    }

    private fetchFromStore(name: string): Promise<CommandResult> {
        const { build, signal, log } = this.options;
        const { store, patienceSec } = build;
        return retryCommand(
            () => fetchFromMirror(build, name, signal),
            () => isUnavailable(store.url),
            { patienceSec, signal, log },
        );
    }
}
