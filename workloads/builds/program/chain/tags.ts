/** Builds each new tag that matches a release's pattern, one after the other. */
import { compareVersions } from "../../../../clients/releases/versions";
import { matchesPattern } from "../../../../common/formats/pattern";
import { readJson } from "../../../../programs/service/files";
import { messageOf } from "../../../../programs/service/process";
import { formatJson } from "../../../../programs/service/statusServer";
import { Runners } from "../checks/runners";
import { putText } from "../delivery/files";
import type { Launcher } from "../launcher/launcher";
import type { RunRecord } from "../runs";
import { type FollowConfig, refSchema } from "../settings";
import type { Ledger } from "./ledger";

/** A tag that waits for its build, or is being built. */
export interface QueuedTag {
    readonly build: string;
    readonly tag: string;
    readonly attempts: number;
    readonly run?: string | undefined;
    /** The run that the tag had already when a release manager asked for another. */
    readonly replaces?: string | undefined;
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
    readonly ledger: Pick<Ledger, "hold" | "findBuilt" | "findTag" | "saveTag">;
    readonly now: () => number;
    readonly log: (line: string) => void;
}

const MAX_ATTEMPTS = 3;

/** @returns the lowest version first */
export function matchTags(refs: string, pattern: string): string[] {
    return Array.from(refs.matchAll(/\trefs\/tags\/([^\s^]+)$/gm), ([, tag = ""]) => tag)
        .filter((tag) => matchesPattern(tag, pattern))
        .sort(compareVersions);
}

export class TagFollower {
    private saved: Saved = { followed: "", seen: [], queue: [] };
    /** Why the file cannot be read. Without it, tags would be skipped. */
    private damage: string | undefined;
    private readonly runners: Runners;
    private readonly problems = new Map<string, string>();
    private nextPollMs = 0;
    /** When the first tag was handed out, or this process began. */
    private claimMs: number;

    public constructor(private readonly options: FollowerOptions) {
        const { config, runs, now } = options;
        this.load();
        this.claimMs = now();
        this.runners = new Runners(config.job, (id) => {
            const record = runs.findLaunchedRun(config.build, id);
            if (record === undefined) return "unknown";
            return record.state === "running" ? "checking" : "ended";
        });
    }

    private load(): void {
        try {
            this.saved = (readJson(this.options.file) as Saved | undefined) ?? this.saved;
            this.damage = undefined;
        } catch (error) {
            this.damage = messageOf(error);
        }
    }

    /** Whether it neither reads nor hands out tags at present. */
    public get isPaused(): boolean {
        return this.damage !== undefined || this.options.ledger.hold !== undefined;
    }

    public get build(): string {
        return this.options.config.build;
    }

    public get queue(): readonly QueuedTag[] {
        return this.saved.queue;
    }

    public get troubles(): string[] {
        if (this.damage !== undefined) return [`${this.build}: cannot follow tags: ${this.damage}`];
        return Array.from(this.problems, ([step, text]) => `${this.build}: cannot ${step}: ${text}`);
    }

    public hasSeen(tag: string): boolean {
        return this.saved.seen.includes(tag) && refSchema.safeParse(tag).success;
    }

    /** Queues a tag that has failed, was skipped, or whose packages are gone. */
    public request(tag: string): void {
        this.dropSettled();
        const replaces = this.options.ledger.findBuilt(this.build, tag);
        if (this.queue.every((queued) => queued.tag !== tag))
            this.save({ queue: [...this.queue, { build: this.build, tag, attempts: 0, replaces }] });
    }

    private save(changes: Partial<Saved>): void {
        if (this.damage !== undefined) throw new Error(this.damage);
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
    public async advance(launcher: Launcher): Promise<void> {
        const { config, now } = this.options;
        if (this.damage !== undefined) this.load();
        if (this.isPaused) return;
        if (now() >= this.nextPollMs) {
            this.nextPollMs = now() + config.everySec * 1000;
            await this.attempt(`read the tags of ${config.source}`, () => this.poll());
        }
        await this.attempt("start the build of a tag", async () => {
            this.settleFirst();
            const [first] = this.queue;
            if (first !== undefined && first.run === undefined) await this.runners.scaleTo(1, launcher, now());
        });
    }

    private async poll(): Promise<void> {
        const { config, readRefs, log } = this.options;
        const tags = matchTags(await readRefs(), config.tags);
        const followed = `${config.source} ${config.tags}`;
        const seen = new Set(this.saved.seen);
        const unseen = (followed === this.saved.followed ? tags : this.selectFirst(tags)).filter(
            (tag) => !seen.has(tag) && !this.isSettled({ tag }),
        );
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

    /** A repository may have the tags of years. A store that has recovered its ledger continues after the highest tag in it. */
    private selectFirst(tags: readonly string[]): string[] {
        const highest = tags.findLastIndex((tag) => this.isSettled({ tag }));
        return tags.slice(highest < 0 ? -1 : highest + 1);
    }

    /** The ledger may know more than the queue, which a restore sets back. */
    private isSettled({ tag, replaces }: Pick<QueuedTag, "tag" | "replaces">): boolean {
        const { ledger } = this.options;
        return (
            ledger.findBuilt(this.build, tag) !== replaces || ledger.findTag(this.build, tag)?.withdrawal !== undefined
        );
    }

    private dropSettled(): void {
        if (this.queue.some((queued) => this.isSettled(queued)))
            this.save({ queue: this.queue.filter((queued) => !this.isSettled(queued)) });
    }

    /** A tag is built again only if its run has ended through no fault of its own. */
    private settleFirst(): void {
        const { runs, now, lostSec, ledger } = this.options;
        this.dropSettled();
        const [first, ...others] = this.queue;
        if (first?.run === undefined) return;
        const record = runs.findRun(first.run);
        if (record === undefined ? now() - this.claimMs <= lostSec * 1000 : record.state === "running") return;
        const isInterrupted =
            record === undefined || ["lost", "cancelled"].includes(record.state) || record.again === true;
        const isRepeated = isInterrupted && first.attempts < MAX_ATTEMPTS;
        if (!isRepeated) ledger.saveTag(this.build, { tag: first.tag, failedRun: first.run });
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
