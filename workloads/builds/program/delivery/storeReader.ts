/** Reads releases and their packages from the store's HTTP server. */
import { createWriteStream, renameSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { basename } from "node:path";
import { pipeline } from "node:stream/promises";
import * as z from "zod";
import { readText, sendRequest } from "../../../../clients/http/request";
import { createTicket, TICKET_HEADER } from "../../../../clients/releases/signature";
import { encodeUrlPath } from "../../../../common/formats/url";
import { sha256Of, sha256OfFile } from "../../../../programs/service/files";
import { messageOf } from "../../../../programs/service/process";
import type { StoredRun } from "./orders";
import { type Package, type Release, releaseSchema } from "./release";

const SILENCE_MS = 120_000;
const listingSchema = z.array(z.object({ name: z.string() }));

const readJson = async (response: IncomingMessage): Promise<unknown> => JSON.parse(await readText(response)) as unknown;

export class StoreReader {
    public constructor(
        private readonly url: string,
        private readonly keyFile: string | undefined,
        private readonly signal: AbortSignal,
    ) {}

    /** @param ifMissing the result for status 404. @default - it is an error */
    private async read<T>(path: string, take: (response: IncomingMessage) => Promise<T>, ifMissing?: T): Promise<T> {
        this.signal.throwIfAborted();
        const url = `${this.url.replace(/\/$/, "")}/store/${encodeUrlPath(path)}`;
        try {
            const headers: Record<string, string> =
                this.keyFile === undefined ? {} : { [TICKET_HEADER]: createTicket(this.keyFile, `/store/${path}`) };
            const response = await sendRequest(url, { headers, signal: this.signal }, SILENCE_MS);
            if (response.statusCode === 200) return await take(response);
            response.destroy();
            if (response.statusCode === 404 && ifMissing !== undefined) return ifMissing;
            if (response.statusCode === 403) throw new Error("the store is private; add this host to its `readers`");
            throw new Error(`status ${response.statusCode}`);
        } catch (error) {
            const reason = error instanceof z.ZodError ? z.prettifyError(error) : messageOf(error);
            throw new Error(`cannot read ${url}: ${reason}`, { cause: error });
        }
    }

    private async listFolder(path: string): Promise<string[]> {
        const entries = await this.read(`${path}/`, async (body) => listingSchema.parse(await readJson(body)), []);
        return entries.map(({ name }) => basename(name));
    }

    /**
     * The requested packages with everything that they need at run time.
     * @returns undefined for a run from a version that recorded neither what was requested nor all digests
     */
    public async readRelease({ build, run, recordSha256 }: StoredRun): Promise<Release | undefined> {
        const schema = releaseSchema.extend({
            build: z.literal(build),
            run: releaseSchema.shape.run.pipe(z.literal(run)),
        });
        const release = await this.read(`releases/${build}/${run}.json`, async (body) => {
            const text = await readText(body);
            // The ledger is signed, and vouches for this file, which has the digests of the packages.
            if (recordSha256 !== undefined && sha256Of(text) !== recordSha256)
                throw new Error("the file does not match the digest in the ledger");
            const json = z.looseObject({}).parse(JSON.parse(text));
            return "requested" in json ? schema.parse(json) : undefined;
        });
        if (release === undefined) return undefined;
        const needed = new Set<string>();
        for (const name of release.requested) {
            // aliBuild finds recipes regardless of case.
            const pkg = release.packages.find((other) => other.name.toLowerCase() === name.toLowerCase());
            if (pkg === undefined) throw new Error(`the release lacks the requested package ${name}`);
            for (const other of [pkg.name, ...(await this.readRequirements(release, pkg))]) needed.add(other);
        }
        const packages: Package[] = [];
        for (const pkg of release.packages.filter(({ name }) => needed.has(name)))
            packages.push({ ...pkg, requires: await this.readRequirements(release, pkg) });
        return { ...release, packages };
    }

    /** aliBuild's `dist-runtime` lists a package itself and its direct and indirect requirements. */
    private async readRequirements({ architecture, packages }: Release, pkg: Package): Promise<string[]> {
        const path = `TARS/${architecture}/dist-runtime/${pkg.name}/${pkg.name}-${pkg.version}-${pkg.revision}`;
        const files = await this.listFolder(path);
        if (files.length === 0) throw new Error(`the store lacks the list ${path}`);
        return files.flatMap((file) => {
            const required = packages.find(({ tarball }) => basename(tarball) === file);
            if (required === undefined) throw new Error(`${pkg.name} needs ${file}, which is not part of the release`);
            return required.name === pkg.name ? [] : [required.name];
        });
    }

    /** Creates the file only if its digest is right. */
    public async download({ tarball, sha256 }: Package, file: string): Promise<void> {
        await this.read(tarball, (body) => pipeline(body, createWriteStream(`${file}.part`)));
        const actual = await sha256OfFile(`${file}.part`);
        if (actual !== sha256) throw new Error(`${tarball} has the digest ${actual} instead of ${sha256}`);
        renameSync(`${file}.part`, file);
    }
}
