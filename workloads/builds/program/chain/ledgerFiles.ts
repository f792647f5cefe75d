/** The ledger in the store's folder. */
import { existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import * as z from "zod";
import { type Entry, entrySchema, tagRecordSchema } from "../../../../clients/releases/ledger";
import type { TagRecord } from "../../../../clients/releases/types";
import { readJson, sha256Of, tryReadJson, writeText } from "../../../../programs/service/files";
import { formatJson } from "../../../../programs/service/statusServer";
import { listNames, putText } from "../delivery/files";
import { formatVersion } from "../runs";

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

export const usesSchema = z.record(z.string(), z.string());

/** `replicated`: ZooKeeper has had this ledger. `unsurveyed`: deliveries may have packages whose names the store would use again. */
type Mark = "replicated" | "unsurveyed";

/** What `store/releases` has of a run. */
export type ReleaseRecord = z.output<typeof recordSchema>;

export const digestContents = ({ packages }: Pick<ReleaseRecord, "packages">): string =>
    sha256Of(
        packages
            .map(({ hash }) => hash)
            .sort()
            .join(),
    );

export const createEntry = (record: ReleaseRecord, isReleased: boolean): Entry => ({
    build: record.build,
    run: record.run,
    version: formatVersion(record),
    tag: record.tag || undefined,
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
            this.read(this.pathTo("tags", `${build}.json`), z.array(tagRecordSchema)) ?? [];
        return new Map(listJsonNames(this.pathTo("tags")).map((build) => [build, readOne(build)]));
    }

    public writeTags(build: string, records: readonly TagRecord[]): void {
        this.write(this.pathTo("tags", `${build}.json`), records);
    }

    /** The run of each production. */
    public readUses(): Record<string, string> {
        return this.read(this.pathTo("state", "uses.json"), usesSchema) ?? {};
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

    public hasMark(mark: Mark): boolean {
        return existsSync(this.pathTo("state", mark));
    }

    public setMark(mark: Mark, isSet: boolean): void {
        if (isSet) putText(this.pathTo("state", mark), "");
        else rmSync(this.pathTo("state", mark), { force: true });
    }

    /** Keeps the damaged files under another name. */
    public setDamagedAside(): void {
        for (const file of this.damaged) renameSync(file, `${file}.damaged`);
        this.damaged.clear();
    }
}
