/** Finds published runs, and the place from which tasks get their software. */
import { createWriteStream, existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { sendRequest } from "../../../../clients/http/request";
import { maskTicket, TICKET_HEADER } from "../../../../clients/releases/signature";
import type { Delivered, PublishedRun } from "../../../../clients/releases/types";
import { flush, renameDurably, sha256OfFile } from "../../../../programs/service/files";
import { LedgerReader } from "../../../../programs/service/ledgerReader";
import { messageOf } from "../../../../programs/service/process";
import type { ReleasesConfig, UsedRelease } from "../settings";

const SILENCE_MS = 120_000;

/** Another part of the chain has yet to act. That part reports its own failures. */
export class NotYet extends Error {}

async function download(url: string, file: string, sha256: string, ticket: string): Promise<void> {
    const response = await sendRequest(url, { headers: { [TICKET_HEADER]: ticket } }, SILENCE_MS);
    if (response.statusCode !== 200) throw new Error(`${url} answers HTTP ${response.resume().statusCode}`);
    await pipeline(response, createWriteStream(`${file}.part`));
    if ((await sha256OfFile(`${file}.part`)) !== sha256)
        throw new Error(`${url} does not have the digest that the store's ledger gives`);
    await flush(`${file}.part`);
    renameDurably(`${file}.part`, file);
}

export class ReleaseSource {
    public readonly ledger: LedgerReader;
    private runs: readonly PublishedRun[] | undefined;

    /** @param dir keeps the tarballs, and the withdrawals that the campaign has seen */
    public constructor(
        public readonly config: ReleasesConfig,
        public readonly dir: string,
    ) {
        mkdirSync(dir, { recursive: true });
        this.ledger = new LedgerReader(config, join(dir, "ledgers"));
    }

    /**
     * Newest first. While the store is down or in doubt, its last answer stands.
     * @throws {NotYet} if there is none
     */
    public async listRuns(): Promise<readonly PublishedRun[]> {
        const { build } = this.config;
        // Waiting would not repair a damaged list.
        this.ledger.listWithdrawn(build);
        try {
            this.runs = (await this.ledger.read(build)).runs;
        } catch (error) {
            if (this.runs === undefined) throw new NotYet(`waiting for the store: ${messageOf(error)}`);
        }
        return this.runs;
    }

    /** The store's page on which release managers read a run's comparisons, and decide on it. */
    public locateDecision(run: string): string {
        return `${this.config.store.replace(/\/$/, "")}/releases/${encodeURIComponent(run)}/decide`;
    }

    private findItem({ deliveries }: PublishedRun): Delivered | undefined {
        const { delivery, format } = this.config;
        return deliveries.find((one) => one.delivery === delivery && one.format === format);
    }

    /** Why it will never be delivered. */
    public findLoss(run: PublishedRun): string | undefined {
        const item = this.findItem(run);
        return item?.state === "skipped" ? item.detail : undefined;
    }

    /** @throws {NotYet} until the run is delivered */
    public locate(published: PublishedRun): UsedRelease {
        const { run, version } = published;
        const { format } = this.config;
        const item = this.findItem(published);
        if (item?.state !== "delivered")
            throw new NotYet(`waiting for the delivery of ${run}${item?.detail ? `: ${item.detail}` : ""}`);
        return {
            run,
            version,
            format,
            location: format === "cvmfs" ? item.detail : new URL(item.detail, item.url).href,
        };
    }

    /** The campaign keeps its own copy, because it may outlast that of the delivery. @returns undefined for CVMFS */
    public async fetchTarball({ run, format, location }: UsedRelease): Promise<string | undefined> {
        if (format === "cvmfs") return undefined;
        const file = join(this.dir, `${run}.tar.gz`);
        if (existsSync(file)) return file;
        // The delivery has signed the digest for the store, and the store for this campaign.
        const published = (await this.listRuns()).find((one) => one.run === run);
        const { sha256, ticket, detail = "" } = (published && this.findItem(published)) ?? {};
        if (sha256 === undefined) throw new NotYet(`waiting for the delivery of ${run}`);
        const { identity } = this.config;
        await download(location, file, sha256, ticket && identity ? maskTicket(ticket, identity.keyFile, detail) : "");
        return file;
    }

    public removeTarballs(keptRuns: readonly string[]): void {
        for (const name of readdirSync(this.dir)) {
            const run = /^(.+)\.tar\.gz(\.part)?$/.exec(name)?.[1];
            if (run !== undefined && !keptRuns.includes(run)) rmSync(join(this.dir, name));
        }
    }
}
