/** The ledger in the store's folder, and how that of an earlier version is read. */
import { existsSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import * as z from "zod";
import {
    type Entry,
    entrySchema,
    isWithdrawn,
    standingOf,
    tagRecordsSchema,
} from "../../../../clients/releases/ledger";
import type { TagRecord } from "../../../../clients/releases/types";
import { matchesPattern } from "../../../../common/formats/pattern";
import { readJson, sha256Of, tryReadJson, writeText } from "../../../../programs/service/files";
import { formatJson } from "../../../../programs/service/statusServer";
import { listNames, putText } from "../delivery/files";
import { formatVersion } from "../runs";
import type { FollowConfig } from "../settings";
import { listSuccession, positionAfter } from "./succession";

const recordSchema = z.object({
    build: z.string(),
    run: z.string(),
    endedAt: z.number(),
    requested: z.array(z.string()).optional(),
    /** Empty for a run without a followed tag. Versions up to 1.3 lack it. */
    tag: z.string().optional(),
    tags: z.record(z.string(), z.string()).optional(),
    packages: z.array(z.object({ name: z.string(), version: z.string(), revision: z.string(), hash: z.string() })),
});

/** What `store/releases` has of a run. */
export type ReleaseRecord = z.output<typeof recordSchema>;
type Followed = Pick<FollowConfig, "source" | "tags"> | undefined;

export const digestContents = ({ packages }: Pick<ReleaseRecord, "packages">): string =>
    sha256Of(
        packages
            .map(({ hash }) => hash)
            .sort()
            .join(),
    );

/** An older builder names the tag only among those that replace the recipes' own. */
export function findTag({ tag, tags }: Pick<ReleaseRecord, "tag" | "tags">, follow: Followed): string | undefined {
    if (tag !== undefined || follow === undefined) return tag === "" ? undefined : tag;
    const replaced = tags?.[follow.source];
    return replaced !== undefined && matchesPattern(replaced, follow.tags) ? replaced : undefined;
}

export const createEntry = (record: ReleaseRecord, follow: Followed, isReleased: boolean): Entry => ({
    build: record.build,
    run: record.run,
    version: formatVersion(record),
    tag: findTag(record, follow),
    endedAt: record.endedAt,
    contents: digestContents(record),
    verdicts: {},
    waitFor: [],
    isReleased,
    isDeliverable: record.requested !== undefined,
    revision: 0,
});

const listJsonNames = (dir: string): string[] =>
    listNames(dir).flatMap((name) => (name.endsWith(".json") ? basename(name, ".json") : []));

export class LedgerFiles {
    /** Files that exist, but cannot be read. Each may have had a withdrawal. */
    public readonly damaged = new Set<string>();

    public constructor(private readonly dir: string) {}

    private pathTo(...names: string[]): string {
        return join(this.dir, "ledger", ...names);
    }

    private recordFile(build: string, run: string): string {
        return join(this.dir, "store", "releases", build, `${run}.json`);
    }

    private read<T>(file: string, schema: z.ZodType<T>): T | undefined {
        try {
            return schema.optional().parse(readJson(file));
        } catch {
            this.damaged.add(file);
            return undefined;
        }
    }

    private write(file: string, value: unknown): void {
        putText(file, formatJson(value));
        this.damaged.delete(file);
    }

    public readRecord(build: string, run: string): ReleaseRecord | undefined {
        return recordSchema.safeParse(tryReadJson(this.recordFile(build, run))).data;
    }

    public digestRecord({ build, run }: ReleaseRecord): string {
        return sha256Of(readFileSync(this.recordFile(build, run)));
    }

    /** The runs whose publication is complete, or has at least reached the ledger. */
    public listStored(): { build: string; run: string }[] {
        const root = join(this.dir, "store", "releases");
        const isComplete = (run: string): boolean =>
            !existsSync(join(this.dir, "publishing", run)) || existsSync(this.pathTo(`${run}.json`));
        return listNames(root).flatMap((build) =>
            listJsonNames(join(root, build)).flatMap((run) =>
                run !== "latest" && isComplete(run) ? { build, run } : [],
            ),
        );
    }

    public readEntries(): Entry[] {
        return listJsonNames(this.pathTo()).flatMap((run) => this.read(this.pathTo(`${run}.json`), entrySchema) ?? []);
    }

    public isDamaged(run: string): boolean {
        return this.damaged.has(this.pathTo(`${run}.json`));
    }

    public writeEntry(entry: Entry): void {
        this.write(this.pathTo(`${entry.run}.json`), entry);
    }

    /** By build. */
    public readTags(): Map<string, readonly TagRecord[]> {
        const readOne = (build: string): TagRecord[] =>
            this.read(this.pathTo("tags", `${build}.json`), tagRecordsSchema) ?? [];
        return new Map(listJsonNames(this.pathTo("tags")).map((build) => [build, readOne(build)]));
    }

    public writeTags(build: string, records: readonly TagRecord[]): void {
        this.write(this.pathTo("tags", `${build}.json`), records);
    }

    /** The run of each production. */
    public readUses(): Record<string, string> {
        return this.read(this.pathTo("state", "uses.json"), z.record(z.string(), z.string())) ?? {};
    }

    public writeUses(uses: Readonly<Record<string, string>>): void {
        this.write(this.pathTo("state", "uses.json"), uses);
    }

    /** For those who read the store's files. */
    public writeLatest(build: string, run: string | undefined): void {
        const file = this.recordFile(build, "latest");
        if (run === undefined) rmSync(file, { force: true });
        else writeText(file, readFileSync(this.recordFile(build, run), "utf8"));
    }

    /** No copy or restore can preserve these two values. */
    private identifySeal(): string | undefined {
        const stat = statSync(this.pathTo("state", "seal"), { bigint: true, throwIfNoEntry: false });
        return stat && `${stat.ino} ${stat.ctimeNs}`;
    }

    /** False for a folder that is new, copied or restored, or whose store has stopped before it had caught up. */
    public isSealed(): boolean {
        const seal = this.identifySeal();
        return seal !== undefined && seal === tryReadJson(this.pathTo("state", "seal.json"));
    }

    public breakSeal(): void {
        rmSync(this.pathTo("state", "seal"), { force: true });
    }

    /** Declares the ledger complete. Damaged files are kept under another name. */
    public seal(): void {
        for (const file of this.damaged) renameSync(file, `${file}.damaged`);
        this.damaged.clear();
        putText(this.pathTo("state", "seal"), "");
        this.write(this.pathTo("state", "seal.json"), this.identifySeal());
    }

    /**
     * Up to version 1.3, `latest` was the newest run, whatever its version.
     * @param entries of one build, newest first
     * @returns that run with a promotion, if today's rule would choose another
     */
    public keepFormerLatest(entries: readonly Entry[], pattern: string | undefined): Entry | undefined {
        const newest = entries.find((entry) => standingOf(entry) === "released");
        if (newest === undefined || entries.some(({ revision }) => revision > 0)) return undefined;
        const record = this.readRecord(newest.build, newest.run);
        if (record === undefined || record.tag !== undefined) return undefined;
        const recorded = this.readRecord(newest.build, "latest")?.run;
        const current = entries.find((entry) => entry.run === recorded && !isWithdrawn(entry));
        const former = newest.waitFor.length > 0 ? newest : (current ?? newest);
        if (listSuccession(entries, pattern)[0] === former) return undefined;
        const promotion = { by: "an earlier version of the store", reason: "it was built last", at: former.endedAt };
        return {
            ...former,
            position: positionAfter(entries),
            promotion: former.tag === undefined ? undefined : promotion,
        };
    }
}
