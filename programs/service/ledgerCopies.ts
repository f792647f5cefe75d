/** How a delivery or a campaign reads the build store's ledgers. It keeps a copy of each, and believes no store that knows less. */
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import {
    type BuildLedger,
    copySchema,
    isWithdrawn,
    type LedgerCopy,
    mergeEntries,
    mergeTags,
} from "../../clients/releases/ledger";
import { fetchSigned, formatSigned } from "../../clients/releases/signature";
import { readJson, writeText } from "./files";
import { answer } from "./routes";

export interface CopiesConfig {
    /** Address of the store's page. */
    readonly store: string;
    /** The store's name for this part, and their common key. @default - the store does not know it */
    readonly identity?: { readonly part: string; readonly keyFile: string } | undefined;
}

/** The store answers, but its ledger may be outdated. */
export class LedgerInDoubt extends Error {}

/** @returns undefined if the store has all that the copy has */
function addForgotten(stored: LedgerCopy, copy: LedgerCopy): LedgerCopy | undefined {
    const runs = new Map(stored.runs.map((entry) => [entry.run, entry]));
    const tags = new Map(stored.tags.map((record) => [record.tag, record]));
    for (const entry of copy.runs) runs.set(entry.run, mergeEntries(runs.get(entry.run), entry));
    for (const record of copy.tags) tags.set(record.tag, mergeTags(tags.get(record.tag), record));
    const merged = { ...stored, digest: "", runs: [...runs.values()], tags: [...tags.values()] };
    const isSame =
        merged.runs.every((entry, index) => entry === stored.runs[index]) &&
        merged.tags.every((record, index) => record === stored.tags[index]);
    return isSame ? undefined : merged;
}

export class LedgerCopies {
    private readonly copies = new Map<string, LedgerCopy>();

    /** @param dir is created with the first copy */
    public constructor(
        private readonly config: CopiesConfig,
        private readonly dir: string,
    ) {}

    private fileOf(build: string): string {
        return join(this.dir, `${build}.json`);
    }

    /** @throws {Error} if the file is damaged */
    public find(build: string): LedgerCopy | undefined {
        const copy = this.copies.get(build) ?? copySchema.optional().parse(readJson(this.fileOf(build)));
        if (copy !== undefined) this.copies.set(build, copy);
        return copy;
    }

    /** The withdrawals that this part has ever seen, whatever the store says now. */
    public listWithdrawn(build: string): string[] {
        return this.find(build)?.runs.flatMap((entry) => (isWithdrawn(entry) ? entry.run : [])) ?? [];
    }

    /** @returns whether the store has all that the copy has */
    private update(ledger: BuildLedger): boolean {
        const { build } = ledger;
        // The file may have been deleted on purpose.
        if (this.copies.get(build)?.digest === "") this.copies.delete(build);
        const before = this.find(build);
        if (before?.digest === ledger.digest) return true;
        const stored = copySchema.parse(ledger);
        const merged = before && addForgotten(stored, before);
        mkdirSync(this.dir, { recursive: true });
        writeText(this.fileOf(build), JSON.stringify(merged ?? stored));
        this.copies.set(build, merged ?? stored);
        return merged === undefined;
    }

    /**
     * The copy is on the disk before anybody acts on the answer.
     * @throws {LedgerInDoubt} while the store holds the chain, or has forgotten something
     */
    public async read(build: string): Promise<BuildLedger> {
        const { store, identity } = this.config;
        const url = `${store.replace(/\/$/, "")}/releases/${encodeURIComponent(build)}/ledger.json`;
        const exchange = { subject: `ledger ${build}`, keyFile: identity?.keyFile };
        const ledger = (await fetchSigned(url, exchange, identity && { part: identity.part })) as BuildLedger;
        const isComplete = this.update(ledger);
        if (ledger.hold !== undefined) throw new LedgerInDoubt(ledger.hold);
        if (isComplete) return ledger;
        const remedy =
            identity === undefined
                ? `restore its newest backup, or delete ${this.fileOf(build)} to follow it as it is`
                : "it is about to recover them from here";
        throw new LedgerInDoubt(`the store has forgotten runs of ${build} or decisions about them; ${remedy}`);
    }

    /** `/ledgers.json`: the copies whose digests are not among the store's, which it names in `known`. */
    public answer(query: URLSearchParams): Response {
        const known = query.get("known")?.split(",").filter(Boolean) ?? [];
        mkdirSync(this.dir, { recursive: true });
        const builds = readdirSync(this.dir).flatMap((name) => /^(.+)\.json$/.exec(name)?.[1] ?? []);
        const copies = builds.flatMap((build) => this.find(build) ?? []);
        const others = copies.filter(({ digest }) => !known.includes(digest));
        return this.sign("ledgers", others, query);
    }

    /** An answer to the store. */
    public sign(subject: string, value: unknown, query: URLSearchParams): Response {
        const keyFile = this.config.identity?.keyFile;
        return answer("application/json", formatSigned(value, { subject, keyFile }, query));
    }
}
