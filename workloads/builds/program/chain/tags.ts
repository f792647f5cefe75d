/** Builds each new tag that matches a release's pattern, one after the other. */
import { escapePattern } from "../../../../common/formats/pattern";
import { readJson } from "../../../../programs/service/files";
import { messageOf } from "../../../../programs/service/process";
import { formatJson } from "../../../../programs/service/statusServer";
import { Runners } from "../checks/runners";
import { putText } from "../delivery/files";
import type { Launcher } from "../launcher/launcher";
import type { RunRecord } from "../runs";
import { type FollowConfig, refSchema } from "../settings";

/** A tag that waits for its build, or is being built. */
export interface QueuedTag {
    readonly build: string;
    readonly tag: string;
    readonly attempts: number;
    readonly run?: string | undefined;
}

interface Saved {
    /** The source and pattern that `seen` belongs to. */
    readonly followed: string;
    readonly seen: readonly string[];
    readonly queue: readonly QueuedTag[];
    /** The tag that was queued last. */
    readonly last?: string | undefined;
}

export interface FollowerOptions {
    readonly config: FollowConfig;
    readonly file: string;
    readonly lostSec: number;
    /** As `git ls-remote` prints them. */
    readonly readRefs: () => Promise<string>;
    readonly runs: {
        findRun(name: string): RunRecord | undefined;
        findLaunchedRun(build: string, id: string): RunRecord | undefined;
    };
    readonly now: () => number;
    readonly log: (line: string) => void;
}

const MAX_ATTEMPTS = 3;

/** Numbers count as numbers, and a candidate such as `v2-rc1` comes before `v2`. */
function compareVersions(a: string, b: string): number {
    const toKey = (tag: string): string =>
        `${tag.replace(/[-.]?(?=(alpha|beta|pre|rc)(?![a-z]))/gi, " ").replace(/\d+/g, (digits) => digits.padStart(20, "0"))}!`;
    return toKey(a) < toKey(b) ? -1 : 1;
}

/** @returns the lowest version first */
export function matchTags(refs: string, pattern: string): string[] {
    const parts = pattern.split("*").map((part) => part.split("?").map(escapePattern).join("."));
    const matcher = new RegExp(`^${parts.join(".*")}$`);
    return Array.from(refs.matchAll(/\trefs\/tags\/([^\s^]+)$/gm), ([, tag = ""]) => tag)
        .filter((tag) => matcher.test(tag))
        .sort(compareVersions);
}

export class TagFollower {
    private saved: Saved;
    private readonly runners: Runners;
    private readonly problems = new Map<string, string>();
    private nextPollMs = 0;
    /** When the first tag was handed out, or this process began. */
    private claimMs: number;

    public constructor(private readonly options: FollowerOptions) {
        const { config, file, runs, now } = options;
        this.saved = (readJson(file) as Saved | undefined) ?? { followed: "", seen: [], queue: [] };
        this.claimMs = now();
        this.runners = new Runners(config.job, (id) => {
            const record = runs.findLaunchedRun(config.build, id);
            if (record === undefined) return "unknown";
            return record.state === "running" ? "checking" : "ended";
        });
    }

    public get build(): string {
        return this.options.config.build;
    }

    public get queue(): readonly QueuedTag[] {
        return this.saved.queue;
    }

    public get troubles(): string[] {
        return Array.from(this.problems, ([step, text]) => `${this.build}: cannot ${step}: ${text}`);
    }

    private save(changes: Partial<Saved>): void {
        const saved = { ...this.saved, ...changes };
        putText(this.options.file, formatJson(saved));
        this.saved = saved;
    }

    private async attempt(step: string, action: () => Promise<void>): Promise<void> {
        try {
            await action();
            this.problems.delete(step);
        } catch (error) {
            this.problems.set(step, messageOf(error));
        }
    }

    /** Failures become {@link troubles}. */
    public async advance(connect: () => Launcher): Promise<void> {
        const { config, now } = this.options;
        if (now() >= this.nextPollMs) {
            this.nextPollMs = now() + config.everySec * 1000;
            await this.attempt(`read the tags of ${config.source}`, () => this.poll());
        }
        await this.attempt("start the build of a tag", async () => {
            this.settleFirst();
            const [first] = this.queue;
            if (first !== undefined && first.run === undefined) await this.runners.scaleTo(1, connect(), now());
        });
    }

    private async poll(): Promise<void> {
        const { config, readRefs, log } = this.options;
        const tags = matchTags(await readRefs(), config.tags);
        const followed = `${config.source} ${config.tags}`;
        const seen = new Set(this.saved.seen);
        // A repository may have the tags of years.
        const unseen = (followed === this.saved.followed ? tags : tags.slice(-1)).filter((tag) => !seen.has(tag));
        const added = unseen.filter((tag) => refSchema.safeParse(tag).success);
        for (const tag of unseen)
            log(
                `${this.build}: the tag ${tag} ${added.includes(tag) ? "is queued" : "has unusual characters, and is not built"}`,
            );
        const kept = this.queue.filter(({ tag, run }) => run !== undefined || tags.includes(tag));
        const { last = "" } = this.saved;
        this.save({
            followed,
            seen: [...new Set([...seen, ...tags])],
            queue: [...kept, ...added.map((tag) => ({ build: this.build, tag, attempts: 0 }))],
            last:
                added.at(-1) ?? (tags.includes(last) ? last : tags.findLast((tag) => refSchema.safeParse(tag).success)),
        });
    }

    /** A tag is built again only if its run has ended through no fault of its own. */
    private settleFirst(): void {
        const { runs, now, lostSec } = this.options;
        const [first, ...others] = this.queue;
        if (first?.run === undefined) return;
        const record = runs.findRun(first.run);
        if (record === undefined ? now() - this.claimMs <= lostSec * 1000 : record.state === "running") return;
        const isInterrupted =
            record === undefined || ["lost", "cancelled"].includes(record.state) || record.again === true;
        const isRepeated = isInterrupted && first.attempts < MAX_ATTEMPTS;
        this.save({ queue: isRepeated ? [{ ...first, run: undefined }, ...others] : others });
    }

    /**
     * Runs take no arguments, so each asks what to build. Asking again gives the same answer.
     * @returns the next tag; or else `last`, for a run that somebody has started by hand
     */
    public claim(run: string): { readonly tag?: string; readonly last?: string | undefined } {
        this.runners.noteClaim();
        this.settleFirst();
        const [first, ...others] = this.queue;
        if (first === undefined) return { last: this.saved.last };
        // A later tag must not overtake this one.
        if (first.run !== undefined) return first.run === run ? { tag: first.tag } : { last: first.tag };
        this.claimMs = this.options.now();
        this.save({ queue: [{ ...first, run, attempts: first.attempts + 1 }, ...others] });
        return { tag: first.tag };
    }
}
