/** The lasting state of all runs and tags. It alone decides which run is a build's `latest`. */
import { isDeepStrictEqual } from "node:util";
import {
    type BuildLedger,
    type Entry,
    isWithdrawn,
    mergeEntries,
    mergeTags,
    standingOf,
} from "../../../../clients/releases/ledger";
import { listNeeded } from "../../../../clients/releases/selection";
import {
    type Delivered,
    isPending,
    type Standing,
    type TagRecord,
    type Verdict,
} from "../../../../clients/releases/types";
import { abbreviateList } from "../../../../common/wording";
import { sha256Of } from "../../../../programs/service/files";
import { isCandidate } from "../delivery/release";
import type { ChainConfig, FollowConfig, StoreConfig } from "../settings";
import { convertEntries } from "./conversion";
import { createEntry, digestContents, LedgerFiles, type ReleaseRecord } from "./ledgerFiles";
import { applyChain, findDoubts, queueFirstReference, queueFor } from "./rules";
import { listSuccession, positionAfter } from "./succession";

const NO_CHAIN: ChainConfig = { validations: {}, waitFor: [], pinned: [] };

export class Ledger {
    /** What the deliveries last reported, by run. */
    public deliveries: ReadonlyMap<string, readonly Delivered[]> = new Map();
    /** Why it may lack something. Meanwhile, only withdrawals change it. */
    public hold: string | undefined;
    /** Counts the changes that this process has made. */
    public changes = 0;
    /** The run of each production. */
    public uses: Readonly<Record<string, string>>;
    public readonly files: LedgerFiles;
    private readonly entries: Map<string, Entry>;
    /** By build. */
    private readonly tags: Map<string, readonly TagRecord[]>;
    private stored = new Set<string>();
    /** From an earlier version. They are written before any other change. */
    private readonly converted: Entry[];

    /** Only reads, because another store may still be at work. */
    public constructor(
        private readonly config: Pick<StoreConfig, "dir" | "chains" | "follow">,
        public readonly log: (line: string) => void,
    ) {
        this.files = new LedgerFiles(config.dir);
        this.tags = this.files.readTags();
        this.uses = this.files.readUses();
        const entries = this.files.readEntries();
        this.converted = convertEntries(entries, this.files, (build) => this.followOf(build));
        this.entries = new Map([...entries, ...this.converted].map((entry) => [entry.run, entry]));
        this.readStored();
    }

    /** A run that has lost its entry is validated again. */
    private readStored(): void {
        const stored = this.files.listStored();
        this.stored = new Set(stored.map(({ run }) => run));
        for (const { build, run } of stored) {
            if (this.entries.has(run) || this.files.isDamaged(run)) continue;
            const record = this.files.readRecord(build, run);
            if (record !== undefined) this.entries.set(run, createEntry(record, false));
        }
    }

    private chainOf(build: string): ChainConfig {
        return new Map(Object.entries(this.config.chains ?? {})).get(build) ?? NO_CHAIN;
    }

    private followOf(build: string): FollowConfig | undefined {
        return this.config.follow?.builds.find((follow) => follow.build === build);
    }

    /** Newest first. */
    public entriesOf(build: string): Entry[] {
        return [...this.entries.values()]
            .filter((entry) => entry.build === build)
            .sort((a, b) => (a.run < b.run ? 1 : -1));
    }

    public findEntry(run: string): Entry | undefined {
        return this.entries.get(run);
    }

    public isStored(run: string): boolean {
        return this.stored.has(run);
    }

    public standingOf(entry: Entry): Standing {
        return standingOf(entry, this.isStored(entry.run));
    }

    private write(entry: Entry): void {
        for (const former of this.converted) this.files.writeEntry(former);
        this.converted.length = 0;
        this.files.writeEntry(entry);
        this.entries.set(entry.run, entry);
        this.changes++;
    }

    /** Call {@link settle} afterwards. */
    public save(entry: Entry): void {
        if (!isDeepStrictEqual(entry, this.entries.get(entry.run)))
            this.write({ ...entry, revision: entry.revision + 1 });
    }

    public tagsOf(build: string): readonly TagRecord[] {
        return this.tags.get(build) ?? [];
    }

    public findTag(build: string, tag: string): TagRecord | undefined {
        return this.tagsOf(build).find((record) => record.tag === tag);
    }

    public saveTag(build: string, record: TagRecord): void {
        const records = [...this.tagsOf(build).filter(({ tag }) => tag !== record.tag), record];
        this.files.writeTags(build, records);
        this.tags.set(build, records);
        this.changes++;
    }

    /** The runs of tags, newest first, except those that were lost before their verdicts. */
    private listBuilt(build: string): Entry[] {
        return this.entriesOf(build).filter((entry) => entry.tag !== undefined && this.standingOf(entry) !== "unknown");
    }

    /** The newest of them for one tag. */
    public findBuilt(build: string, tag: string): string | undefined {
        return this.listBuilt(build).find((entry) => entry.tag === tag)?.run;
    }

    /** The tags that could not be built, and are not withdrawn. */
    public listFailedTags(build: string): TagRecord[] {
        const records = this.tagsOf(build).filter(({ withdrawal }) => withdrawal === undefined);
        const built = new Set(records.length === 0 ? [] : this.listBuilt(build).map(({ tag }) => tag));
        return records.filter(({ tag }) => !built.has(tag));
    }

    public listBuilds(): string[] {
        return [...new Set([...Array.from(this.entries.values(), ({ build }) => build), ...this.tags.keys()])].sort();
    }

    private successionOf(build: string): string[] {
        return listSuccession(this.entriesOf(build), this.followOf(build)?.tags).map(({ run }) => run);
    }

    /** Newest first. */
    public list(build: string): BuildLedger["runs"] {
        const runs = this.entriesOf(build).map((entry) => ({ ...entry, isStored: this.isStored(entry.run) }));
        const { validations, pinned } = this.chainOf(build);
        const needed = new Set(Object.keys(validations).flatMap((name) => listNeeded(runs, name)));
        const [latest] = isCandidate({ build }) ? [] : this.successionOf(build);
        return runs.map((entry) => {
            const usedBy = Object.keys(this.uses).filter((name) => this.uses[name] === entry.run);
            return {
                ...entry,
                standing: this.standingOf(entry),
                isLatest: entry.run === latest,
                wasHeld: entry.waitFor.length > 0,
                isNeeded: !isWithdrawn(entry) && (needed.has(entry) || pinned.includes(entry.run) || usedBy.length > 0),
                usedBy,
                deliveries: this.deliveries.get(entry.run) ?? [],
            };
        });
    }

    public find(run: string): BuildLedger["runs"][number] | undefined {
        const build = this.entries.get(run)?.build;
        return build === undefined ? undefined : this.list(build).find((other) => other.run === run);
    }

    public describe(build: string): BuildLedger {
        return {
            build,
            digest: sha256Of(JSON.stringify([build, this.entriesOf(build), this.tagsOf(build)])).slice(0, 16),
            runs: this.list(build),
            tags: this.tagsOf(build),
            succession: isCandidate({ build }) ? [] : this.successionOf(build),
            failedTags: this.listFailedTags(build),
            hold: this.hold,
        };
    }

    /** Without a change of its sources, the next nightly build would bring a withdrawn run back. @returns why it must not be published */
    public findRefusal(record: ReleaseRecord): string | undefined {
        const { tag = "" } = record;
        if (this.findTag(record.build, tag)?.withdrawal !== undefined) return `its tag ${tag} was withdrawn`;
        const contents = digestContents(record);
        const twins = this.entriesOf(record.build).filter((entry) => entry.contents === contents);
        const twin = twins.every(isWithdrawn) ? twins[0] : undefined;
        return twin && `it has the same packages as ${twin.run}, which was withdrawn`;
    }

    /** For a run whose packages and record are in the store. It can be repeated. */
    public add(record: ReleaseRecord): void {
        const { build, run } = record;
        const { validations, waitFor } = this.chainOf(build);
        const isReleased = waitFor.length === 0;
        const entry = createEntry(record, isReleased);
        // Whatever its builder's clock said, it comes after those that users have. Only validated nightly builds keep the order of their starts.
        const last = isReleased || entry.tag !== undefined ? positionAfter(this.entriesOf(build)) : undefined;
        if (!this.entries.has(run))
            this.save({
                ...entry,
                recordSha256: this.files.digestRecord(record),
                verdicts: queueFor(Object.keys(validations)),
                waitFor,
                position: last !== undefined && last > run ? last : undefined,
            });
        this.stored.add(run);
        this.settle(build);
    }

    /** Before `keepReleases` deletes a run, so that it does not count as lost. */
    public noteRemoval(run: string): void {
        const entry = this.entries.get(run);
        if (entry !== undefined) this.save({ ...entry, isRemoved: true });
    }

    /** @param uses the run of each production */
    public updateUses(update: (uses: Readonly<Record<string, string>>) => Record<string, string>): void {
        const uses = update(this.uses);
        if (isDeepStrictEqual(uses, this.uses)) return;
        this.files.writeUses(uses);
        this.uses = uses;
        this.changes++;
    }

    /** Notices deleted records, follows changed settings, and completes what a crash has interrupted. */
    public reconcile(): void {
        this.readStored();
        for (const build of this.listBuilds()) this.settle(build);
    }

    /** Takes over what another place knows in addition. */
    public recover(
        entries: readonly Entry[],
        tags: readonly { readonly build: string; readonly record: TagRecord }[],
        place: string,
    ): void {
        const learned: string[] = [];
        if (entries.some(({ run }) => !this.entries.has(run) && !this.isStored(run)))
            this.files.setMark("unsurveyed", true);
        for (const { build, record } of tags) {
            const own = this.findTag(build, record.tag);
            const merged = mergeTags(own, record);
            if (merged === own) continue;
            this.saveTag(build, merged);
            learned.push(record.tag);
        }
        for (const entry of entries) {
            const own = this.entries.get(entry.run);
            const merged = mergeEntries(own, entry);
            if (merged === own) continue;
            this.write(merged);
            learned.push(entry.run);
        }
        if (learned.length === 0) return;
        this.log(`recovered from ${place}: ${abbreviateList(learned).join(", ")}`);
        for (const build of this.listBuilds()) this.settle(build);
    }

    /** A pass and a decision are final, until a release manager asks for another round. @param verdicts by run */
    public record(build: string, validation: string, verdicts: Readonly<Record<string, Verdict>>): void {
        for (const entry of this.entriesOf(build)) {
            const [before, verdict] = [entry.verdicts[validation], verdicts[entry.run]];
            if (before === undefined || verdict === undefined || !this.isStored(entry.run)) continue;
            if ((verdict.round ?? 0) !== (entry.round ?? 0)) continue;
            if (before.state === "passed" || (entry.decision !== undefined && !isPending(before))) continue;
            this.save({ ...entry, verdicts: { ...entry.verdicts, [validation]: verdict } });
            if (before.state !== verdict.state) this.log(`${entry.run}: validation ${validation}: ${verdict.state}`);
        }
        this.settle(build);
    }

    /** Draws the consequences of a change. */
    public settle(build: string): void {
        for (const entry of this.entriesOf(build)) {
            const decision = entry.tag === undefined ? undefined : this.findTag(build, entry.tag)?.withdrawal;
            if (decision !== undefined && !isWithdrawn(entry)) this.save({ ...entry, decision });
        }
        if (this.hold === undefined) this.followChain(build);
        const [latest] = this.successionOf(build);
        this.files.writeLatest(build, latest !== undefined && this.isStored(latest) ? latest : undefined);
    }

    private followChain(build: string): void {
        const chain = this.chainOf(build);
        for (const entry of this.entriesOf(build)) this.save(applyChain(entry, this.isStored(entry.run), chain));
        for (const entry of findDoubts(this.entriesOf(build))) this.save(entry);
        const latest = this.entries.get(this.successionOf(build)[0] ?? "");
        if (latest?.isDeliverable === true && this.isStored(latest.run))
            this.save(queueFirstReference(latest, this.entriesOf(build), chain));
    }
}
