/** Finds published runs, and the place from which tasks get their software. */
import { createWriteStream, existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { requestText, sendRequest } from "../../../../clients/http/request";
import { ReleasesClient } from "../../../../clients/releases/client";
import type { PublishedRun } from "../../../../clients/releases/types";
import { flush, renameDurably, sha256OfFile } from "../../../../programs/service/files";
import { messageOf } from "../../../../programs/service/process";
import type { ReleasesConfig, UsedRelease } from "../settings";

const SILENCE_MS = 120_000;

/** Another part of the chain has yet to act. That part reports its own failures. */
export class NotYet extends Error {}

async function download(url: string, file: string): Promise<void> {
    const { text } = await requestText(url.replace(/tar\.gz$/, "sha256"), { headers: {} }, SILENCE_MS);
    const silence = new AbortController();
    const timer = setTimeout(() => silence.abort(), SILENCE_MS).unref();
    const response = await sendRequest(url, { headers: {}, signal: silence.signal });
    await pipeline(
        response.on("data", () => timer.refresh()),
        createWriteStream(`${file}.part`),
    );
    clearTimeout(timer);
    if (!text.startsWith(await sha256OfFile(`${file}.part`)))
        throw new Error(`${url} does not have its published digest`);
    await flush(`${file}.part`);
    renameDurably(`${file}.part`, file);
}

export class ReleaseSource {
    private runs: readonly PublishedRun[] | undefined;

    /** @param dir keeps the tarballs */
    public constructor(
        public readonly config: ReleasesConfig,
        public readonly dir: string,
    ) {
        mkdirSync(dir, { recursive: true });
    }

    /** Newest first. While the store is down, its last answer stands. @throws {NotYet} if there is none */
    public async listRuns(): Promise<readonly PublishedRun[]> {
        const { store, build } = this.config;
        let cause = "it has not been upgraded yet";
        try {
            this.runs = (await new ReleasesClient(store).listRuns(build)) ?? this.runs;
        } catch (error) {
            cause = messageOf(error);
        }
        if (this.runs === undefined) throw new NotYet(`waiting for the store: ${cause}`);
        return this.runs;
    }

    /** @throws {NotYet} until the run is delivered */
    public locate({ run, version, deliveries }: PublishedRun): UsedRelease {
        const { delivery, format } = this.config;
        const item = deliveries.find((one) => one.delivery === delivery && one.format === format);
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
        if (!existsSync(file)) await download(location, file);
        return file;
    }

    public removeTarballs(keptRuns: readonly (string | undefined)[]): void {
        for (const name of readdirSync(this.dir)) {
            const run = /^(.+)\.tar\.gz(\.part)?$/.exec(name)?.[1];
            if (run !== undefined && !keptRuns.includes(run)) rmSync(join(this.dir, name));
        }
    }
}
