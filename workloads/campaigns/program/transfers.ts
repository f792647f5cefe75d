/**
 * Moves the large files of tasks over HTTP, side by side, so that the manager's one thread stays free. The client is campaignHost.sh.
 *
 *     GET /transfers/ATTEMPT/NAME     an input
 *     PUT /transfers/ATTEMPT/NAME     a result; 507 means that the task should try again later
 *
 * The manager makes the folder `_incoming/ATTEMPT` for each attempt, and takes it away when it gives the attempt up. Its name cannot be
 * guessed, so it is also the attempt's permission. Inputs are links in `get/`. A result arrives in `put/`, with its digest beside it.
 */
import { createHash, randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { open, rename, rm, statfs, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { flush } from "../../../programs/service/files";
import { createRoutes, type HttpContext, readPath, refuse, type Routes, say } from "../../../programs/service/routes";
import { sendFile } from "../../../programs/service/sendFile";
import { describeLackOfRoom, RESERVE_BYTES } from "./checks";

const TRANSFER = /^\/transfers\/([a-z][a-z\d-]*\.[\da-f]{32})\/(\w[\w.+-]*)$/;
/** Tasks try again well within this time. */
const WAITING_MS = 20_000;
const GIVEN_UP = "The campaign has no such attempt.";
const NO_ROOM = "The campaign's disk is full. Try again later.";

export const TRANSFER_PATH = "/transfers/*";

export class Transfers {
    /** What the results that are arriving have yet to write. */
    private promisedBytes = 0;
    private refusal: { readonly trouble: string; readonly timeMs: number } | undefined;

    /** @param findRun returns the folder of the current run */
    public constructor(private readonly findRun: () => string | undefined) {}

    /** No task should start while a result waits for room. */
    public get troubles(): string[] {
        const { refusal } = this;
        return refusal === undefined || Date.now() - refusal.timeMs > WAITING_MS ? [] : [refusal.trouble];
    }

    public createRoutes(): Routes {
        return createRoutes()
            .get(TRANSFER_PATH, (c) => {
                const { folder, name } = this.locate(c, "get");
                return sendFile(c, join(folder, name));
            })
            .put(TRANSFER_PATH, (c) => this.receive(c));
    }

    private locate(c: HttpContext, side: "get" | "put"): { folder: string; name: string } {
        const [, attempt, name] = TRANSFER.exec(readPath(c)) ?? [];
        const run = this.findRun();
        if (run === undefined || attempt === undefined || name === undefined) refuse(410, GIVEN_UP);
        const folder = join(run, "_incoming", attempt, side);
        return existsSync(folder) ? { folder, name } : refuse(410, GIVEN_UP);
    }

    private async receive(c: HttpContext): Promise<Response> {
        const place = this.locate(c, "put");
        const bytes = Number(c.req.header("content-length"));
        if (!Number.isSafeInteger(bytes)) return say(411, "The request needs a Content-Length.");
        try {
            const { bavail, bsize } = await statfs(place.folder);
            const freeBytes = bavail * bsize - this.promisedBytes;
            if (bytes > 0 && bytes > freeBytes - RESERVE_BYTES) {
                const trouble = describeLackOfRoom(this.findRun() ?? "", freeBytes, bytes);
                this.refusal = { trouble, timeMs: Date.now() };
                return say(507, NO_ROOM);
            }
            await this.store(c.env.incoming, bytes, place.folder, place.name);
            return say(201, "Stored.");
        } catch (error) {
            const { code } = error as NodeJS.ErrnoException;
            if (code === "ENOENT") return say(410, GIVEN_UP);
            if (code === "ENOSPC" || code === "EDQUOT") return say(507, NO_ROOM);
            throw error;
        }
    }

    private async store(body: Readable, bytes: number, folder: string, name: string): Promise<void> {
        // A repeated request may overlap with the one that the task has lost.
        const partial = join(folder, `.${randomUUID()}`);
        const hash = createHash("sha256");
        let missingBytes = bytes;
        this.promisedBytes += bytes;
        try {
            const file = await open(partial, "wx");
            try {
                // Without `destroyOnReturn`, a full disk would close the connection before the answer.
                for await (const chunk of body.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
                    await file.appendFile(chunk);
                    hash.update(chunk);
                    missingBytes -= chunk.length;
                    this.promisedBytes -= chunk.length;
                }
                await file.sync();
            } finally {
                await file.close();
            }
            await rename(partial, join(folder, name));
            await writeFile(join(folder, `.${name}.sha256`), hash.digest("hex"));
            // A task's notice that it is uploading must survive a power cut, in folders that are new too.
            for (const path of [".", "..", "../.."]) await flush(join(folder, path));
        } finally {
            this.promisedBytes -= missingBytes;
            await rm(partial, { force: true });
        }
    }
}
