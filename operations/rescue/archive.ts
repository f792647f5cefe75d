/** Reads the tar archive of a part. Its first file, `part.json`, has the facts that were verified when the copy was made. */
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { constants, createGunzip, gunzipSync } from "node:zlib";
import { Parser } from "tar";
import { readDataFiles } from "../../clients/zookeeper/dataFiles";
import type { NodeTree } from "../../clients/zookeeper/tree";
import { UserError } from "../../common/errors";
import { type Facts, factsSchema, type BackupPart } from "./manifest";

/** Length of a tar header, bytes. */
const HEADER = 512;
/** Compressed bytes to try: the facts of thousands of agents are long, but what follows may unpack to gigabytes of zeros. */
const PREFIXES = [16 * 1024, 256 * 1024, 4 * 1024 * 1024];

/** @throws {UserError} when the archive does not begin with the facts of this part */
export function readFacts(archive: Buffer, part: BackupPart): Facts {
    try {
        for (const length of PREFIXES) {
            const head = gunzipSync(archive.subarray(0, length), { finishFlush: constants.Z_SYNC_FLUSH });
            const name = head.toString("latin1", 0, 100).replace(/\0.*$/s, "");
            const size = Number.parseInt(head.toString("latin1", 124, 136), 8);
            if (name !== "part.json" || !(size > 0)) break;
            if (head.length >= HEADER + size) return parseFacts(head.toString("utf8", HEADER, HEADER + size), part);
        }
    } catch (error) {
        throw new UserError(`the ${part} part is damaged: ${(error as Error).message}`);
    }
    throw new UserError(`the ${part} part is damaged: it does not begin with part.json`);
}

function parseFacts(text: string, part: BackupPart): Facts {
    const parsed = factsSchema.safeParse(JSON.parse(text));
    if (!parsed.success || parsed.data.part !== part) throw new Error(`part.json does not describe a ${part} part`);
    return parsed.data;
}

/** ZooKeeper fills each log with zeros up to 64 MiB. A record never ends with one. */
function joinLog(chunks: readonly Buffer[]): Buffer {
    const last = chunks.findLastIndex((chunk) => !chunk.equals(Buffer.alloc(chunk.length)));
    return Buffer.concat(chunks.slice(0, last + 1));
}

/** @throws {UserError} when the archive does not have ZooKeeper's data */
export async function readNodes(archive: Buffer): Promise<NodeTree> {
    const files = new Map<string, Buffer>();
    const parser = new Parser({
        strict: true,
        onReadEntry(entry) {
            const name = entry.path.replace(/^data\//, "");
            const chunks: Buffer[] = [];
            entry.on("data", (chunk) => chunks.push(chunk));
            entry.on("end", () => files.set(name, name.startsWith("log.") ? joinLog(chunks) : Buffer.concat(chunks)));
        },
    });
    try {
        await pipeline(Readable.from([archive]), createGunzip({ chunkSize: 1024 * 1024 }), parser);
        return readDataFiles(files);
    } catch (error) {
        throw new UserError(`the zookeeper part cannot be read: ${(error as Error).message}`);
    }
}
