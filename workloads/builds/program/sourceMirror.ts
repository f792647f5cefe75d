/** The store's copies of sources: the declared ones, and those that builders find in recipes. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import pLimit from "p-limit";
import * as z from "zod";
import type { CommandResult } from "../../../programs/service/command";
import { writeText } from "../../../programs/service/files";
import { isPrivate, markPrivate, writeRsyncConfig } from "./access";
import { describeGitError, listRefs, markUsed, tidyCopies, updateCopy } from "./git";
import { isPublicSource, MirrorLinks } from "./mirror";
import { nameSchema, type StoreConfig, urlSchema } from "./settings";
import { automaticName } from "./sourceUrls";

export interface SourceState {
    readonly name: string;
    /** When the source was last fetched, milliseconds since 1970. */
    readonly freshAt?: number;
    /** Why the last attempt failed. */
    readonly trouble?: string;
    /** It comes from a recipe. Builds do not depend on the store's copy. */
    readonly isAutomatic?: boolean;
}

export const mirrorRequestSchema = z.object({
    run: nameSchema,
    /** `refresh` a declared source; read the `refs` of another one, or `copy` it. */
    verb: z.enum(["refresh", "refs", "copy"]),
    /** The name of a declared source, or the URL of another one. */
    source: z.string(),
});

export type MirrorRequest = z.output<typeof mirrorRequestSchema>;

export interface MirrorAnswer {
    /** The store has what was asked for. With a trouble, it is from an earlier time. */
    readonly isAvailable: boolean;
    readonly refs?: string;
    readonly trouble?: string;
}

export interface MirrorOptions {
    readonly config: StoreConfig;
    readonly log: (line: string) => void;
    readonly now: () => number;
    readonly freeMiB: () => number;
    /** Memory of the store's task. @default no limit */
    readonly memMiB?: number;
}

/** How long a request waits for its answer before the builder has to ask again. */
const WAIT_MS = 20_000;
const KEEP_ANSWER_MS = 60_000;

/** Whether the store may fetch a URL from a recipe. It must not hand out its own host's files. */
export const isMirrorable = (url: string): boolean =>
    /^(https?|git|ssh):/.test(url) && urlSchema.safeParse(url).success;

export class SourceMirror {
    public readonly links: MirrorLinks;
    private readonly dir: string;
    private readonly states = new Map<string, SourceState>();
    private readonly requests = new Map<string, Promise<MirrorAnswer>>();
    /** Fetches of declared sources that have not begun yet, which further callers can share. */
    private readonly waitingFetches = new Map<string, Promise<MirrorAnswer>>();
    /** The store has little memory. */
    private readonly turns = {
        refresh: pLimit(2),
        refs: pLimit(4),
        copy: pLimit(1),
    };

    public constructor(private readonly options: MirrorOptions) {
        this.links = new MirrorLinks(options.config);
        this.dir = join(options.config.dir, "mirror");
        for (const name of Object.keys(options.config.mirror.sources)) this.states.set(name, { name });
    }

    public status(): SourceState[] {
        return [...this.states.values()];
    }

    public async fetchDeclared(signal?: AbortSignal): Promise<void> {
        for (const [name, url] of Object.entries(this.options.config.mirror.sources))
            await this.refresh(name, url, signal);
    }

    /** Asks the source itself, which is cheaper than a fetch. @throws {Error} with git's message */
    public async readDeclaredRefs(name: string): Promise<string> {
        const { sources, credentialFile } = this.options.config.mirror;
        const result = await this.turns.refs(() => listRefs(sources[name] ?? "", this.dir, { credentialFile }));
        if (result.code !== 0) throw new Error(describeGitError(result));
        return result.text;
    }

    /** Keeps the mirror from growing for ever. */
    public async tidy(signal?: AbortSignal): Promise<void> {
        const { config, log } = this.options;
        for (const name of Object.keys(config.mirror.sources)) markUsed(this.dir, name);
        const options = { memMiB: this.gitMemMiB(1 / 2), turnFile: join(this.dir, ".packing"), signal };
        await this.turns.copy(() => tidyCopies(this.dir, log, options));
        for (const { name, isAutomatic } of this.status())
            if (isAutomatic === true && !existsSync(join(this.dir, name))) this.states.delete(name);
    }

    /** Packing a repository, to serve or to tidy it, takes more memory than fetching it. */
    private gitMemMiB(share: number): number | undefined {
        const { memMiB } = this.options;
        return memMiB && Math.max(64, Math.floor(memMiB * share));
    }

    /**
     * @param mayAdd whether the caller may have the store contact a repository that it does not know yet
     * @returns undefined while the work goes on: the same request gets the answer later
     */
    public answer(request: MirrorRequest, mayAdd: boolean): Promise<MirrorAnswer | undefined> {
        const key = JSON.stringify([request, mayAdd]);
        const forgetLater = (): unknown => setTimeout(() => this.requests.delete(key), KEEP_ANSWER_MS).unref();
        const work = this.requests.get(key) ?? this.handle(request, mayAdd).finally(forgetLater);
        this.requests.set(key, work);
        return Promise.race([work, sleep(WAIT_MS, undefined, { ref: false })]);
    }

    private async handle({ verb, source }: MirrorRequest, mayAdd: boolean): Promise<MirrorAnswer> {
        const { sources, automatic } = this.options.config.mirror;
        if (verb === "refresh") {
            const url = new Map(Object.entries(sources)).get(source);
            return url === undefined ? { isAvailable: false } : this.refresh(source, url);
        }
        const isAllowed = automatic && isMirrorable(source) && (mayAdd || existsSync(this.refsFile(source)));
        if (!isAllowed) return { isAvailable: false };
        return this.turns[verb](() => (verb === "refs" ? this.readRefs(source) : this.copy(source)));
    }

    private refresh(name: string, url: string, signal?: AbortSignal): Promise<MirrorAnswer> {
        const { credentialFile } = this.options.config.mirror;
        const fetchSource = async (): Promise<MirrorAnswer> => {
            const isPublic = await isPublicSource(url, credentialFile, signal);
            this.waitingFetches.delete(name);
            if (!isPublic) this.links.withdraw(name);
            const result = await updateCopy(url, this.dir, name, { credentialFile, signal });
            // Not earlier: the copy may be from a time when the store had credentials.
            if (result.code === 0 && isPublic) this.links.publish(name);
            if (result.code === 0 && !isPublic) await this.closeIfPrivate(name, url);
            return this.recordFetch({ name }, result);
        };
        const work = this.waitingFetches.get(name) ?? this.turns.refresh(fetchSource);
        this.waitingFetches.set(name, work);
        return work;
    }

    /** For a source that the store has just read. Its server is asked twice, because a single failure must not close the store for good. */
    private async closeIfPrivate(name: string, url: string): Promise<void> {
        const { config, log } = this.options;
        const isPublic = (): Promise<boolean> => isPublicSource(url, config.mirror.credentialFile);
        if (isPrivate(config) || (await isPublic()) || (await isPublic())) return;
        markPrivate(config, `the source ${name} needs a login`);
        writeRsyncConfig(config);
        log(`${name} needs a login, so packages and logs are private from now on`);
    }

    private refsFile(url: string): string {
        return join(this.dir, `${automaticName(url)}.refs`);
    }

    /** Hashes depend on the refs only, so a source is not copied before a build has to compile it. */
    private async readRefs(url: string): Promise<MirrorAnswer> {
        const file = this.refsFile(url);
        markUsed(this.dir, automaticName(url));
        const result = await listRefs(url, this.dir, { credentialFile: this.options.config.mirror.credentialFile });
        if (result.code === 0) await this.closeIfPrivate(automaticName(url), url);
        if (result.code === 0) writeText(file, result.text);
        const trouble = result.code === 0 ? undefined : describeGitError(result);
        return existsSync(file)
            ? { isAvailable: true, refs: readFileSync(file, "utf8"), trouble }
            : { isAvailable: false, trouble };
    }

    private async copy(url: string): Promise<MirrorAnswer> {
        const { config, freeMiB } = this.options;
        const name = automaticName(url);
        if (!existsSync(join(this.dir, name)) && freeMiB() < 2 * config.freeMiB)
            return { isAvailable: false, trouble: "the store's remaining disk space is reserved for packages" };
        const result = await updateCopy(url, this.dir, name, {
            credentialFile: config.mirror.credentialFile,
            branchesAndTagsOnly: true,
            memMiB: this.gitMemMiB(1 / 4),
        });
        return this.recordFetch({ name, isAutomatic: true }, result);
    }

    private recordFetch(source: SourceState, result: CommandResult): MirrorAnswer {
        const { name } = source;
        const { log, now } = this.options;
        const freshAt = this.states.get(name)?.freshAt;
        if (result.code === 0) {
            this.states.set(name, { ...source, freshAt: now() });
            if (freshAt === undefined) log(`${name} fetched`);
            return { isAvailable: true };
        }
        const fix = /out of memory|cannot allocate/i.test(result.text) ? "; raise store.memMiB" : "";
        const trouble = `${describeGitError(result)}${fix}`;
        this.states.set(name, { ...source, freshAt, trouble });
        log(`cannot fetch ${name}: ${result.text.trim()}`);
        return { isAvailable: existsSync(join(this.dir, name)), trouble };
    }
}
