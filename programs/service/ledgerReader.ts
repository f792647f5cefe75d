/** How a delivery or a campaign reads the build store's ledgers. It remembers all withdrawals, and follows no store that has undone one. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod";
import { type BuildLedger, entrySchema, isWithdrawn, tagRecordSchema } from "../../clients/releases/ledger";
import { fetchSigned, formatSigned } from "../../clients/releases/signature";
import { readJson, writeText } from "./files";
import { answer } from "./routes";

export interface ReaderConfig {
    /** Address of the store's page. */
    readonly store: string;
    /** The store's name for this part, and their common key. @default - the store does not know it */
    readonly identity?: { readonly part: string; readonly keyFile: string } | undefined;
}

/** The store answers, but its ledger may be outdated. */
export class LedgerInDoubt extends Error {}

/** Takes the withdrawals from a ledger. Version 1.4 has kept all of it in the file. */
const withdrawalsSchema = z.object({
    runs: z.array(entrySchema.pick({ run: true, decision: true })).transform((runs) => runs.filter(isWithdrawn)),
    tags: z.array(tagRecordSchema).transform((tags) => tags.filter(({ withdrawal }) => withdrawal !== undefined)),
});

type Withdrawals = z.output<typeof withdrawalsSchema>;

export class LedgerReader {
    /** @param dir is created with the first ledger */
    public constructor(
        private readonly config: ReaderConfig,
        private readonly dir: string,
    ) {}

    private fileOf(build: string): string {
        return join(this.dir, `${build}.json`);
    }

    private readWithdrawals(build: string): Withdrawals {
        return withdrawalsSchema.parse(readJson(this.fileOf(build)) ?? { runs: [], tags: [] });
    }

    /**
     * The runs that this part has ever seen withdrawn, whatever the store says now.
     * @throws {Error} if its file is damaged
     */
    public listWithdrawn(build: string): string[] {
        return this.readWithdrawals(build).runs.map(({ run }) => run);
    }

    /** @returns all that this part has seen */
    private remember(build: string, ledger: BuildLedger): Withdrawals {
        const [before, now] = [this.readWithdrawals(build), withdrawalsSchema.parse(ledger)];
        const all = {
            runs: [...new Map([...before.runs, ...now.runs].map((entry) => [entry.run, entry])).values()],
            tags: [...new Map([...before.tags, ...now.tags].map((record) => [record.tag, record])).values()],
        };
        mkdirSync(this.dir, { recursive: true });
        writeText(this.fileOf(build), JSON.stringify(all));
        return all;
    }

    /** @throws {LedgerInDoubt} while the store holds the chain, or has forgotten a withdrawal */
    public async read(build: string): Promise<BuildLedger> {
        const { store, identity } = this.config;
        const url = `${store.replace(/\/$/, "")}/releases/${encodeURIComponent(build)}/ledger.json`;
        const exchange = { subject: `ledger ${build}`, keyFile: identity?.keyFile };
        const ledger = (await fetchSigned(url, exchange, identity && { part: identity.part })) as BuildLedger;
        const { runs, tags } = this.remember(build, ledger);
        const withdrawn = new Set([...runs.map(({ run }) => run), ...tags.map(({ tag }) => tag)]);
        const revived = ledger.runs
            .flatMap((entry) => (isWithdrawn(entry) ? [] : [entry.tag ?? "", entry.run]))
            .find((name) => withdrawn.has(name));
        if (revived !== undefined)
            throw new LedgerInDoubt(
                `the store no longer lists ${revived} as withdrawn; run \`pulumi-mesos build ${build} --withdraw ${revived}\` again`,
            );
        if (ledger.hold !== undefined) throw new LedgerInDoubt(ledger.hold);
        return ledger;
    }

    /** An answer to the store. */
    public sign(subject: string, value: unknown, query: URLSearchParams): Response {
        const keyFile = this.config.identity?.keyFile;
        return answer("application/json", formatSigned(value, { subject, keyFile }, query));
    }
}
