/**
 * Reads the nodes from the files of a ZooKeeper server, without Java. The formats are those of `FileSnap.java`, `FileTxnLog.java` and
 * `zookeeper.jute` in ZooKeeper 3.4 to 3.9.
 */
import type { NodeTree } from "./tree";
import { JuteReader } from "./wire";

/** Magic number, version and database id. */
const FILE_HEADER_BYTES = 16;
/** Session id and time-out. */
const SESSION_BYTES = 12;
/** A node's reference to its ACL, and its `StatPersisted`. */
const NODE_STATUS_BYTES = 68;
/** Checksum and length. */
const RECORD_HEADER_BYTES = 12;
const END_OF_RECORD = 0x42;

/** Types of transactions: create, setData, create2, createContainer, createTTL. All begin with path and data. */
const WRITES = new Set([1, 5, 15, 19, 21]);
/** delete, deleteContainer. */
const REMOVALS = new Set([2, 20]);
const MULTI = 14;
const ERROR = -1;

/** @returns undefined for a snapshot that was still being written when it was copied */
function readSnapshot(file: Buffer): Map<string, Buffer> | undefined {
    const reader = new JuteReader(file);
    const nodes = new Map<string, Buffer>();
    try {
        reader.skipBytes(FILE_HEADER_BYTES);
        reader.skipBytes(reader.readInt() * SESSION_BYTES);
        const readAcl = (): unknown => [reader.readInt(), reader.readText(), reader.readText()];
        reader.readList(() => [reader.readLong(), reader.readList(readAcl)]);
        for (let path = reader.readText(); path !== "/"; path = reader.readText()) {
            nodes.set(path, reader.readBuffer());
            reader.skipBytes(NODE_STATUS_BYTES);
        }
        // The checksum: a file that was cut off after the first character of a path has none.
        reader.readLong();
        return nodes;
    } catch (error) {
        if ((error as Error).name === "RangeError") return undefined;
        throw error;
    }
}

function applyTransaction(nodes: Map<string, Buffer>, type: number, reader: JuteReader): void {
    if (WRITES.has(type)) nodes.set(reader.readText(), reader.readBuffer());
    if (REMOVALS.has(type)) nodes.delete(reader.readText());
    if (type !== MULTI) return;
    const parts = reader.readList(() => ({ type: reader.readInt(), body: new JuteReader(reader.readBuffer()) }));
    if (parts.some((part) => part.type === ERROR)) return;
    for (const part of parts) applyTransaction(nodes, part.type, part.body);
}

/** A log ends with zeros, or with a record that was still being written. */
function applyLog(nodes: Map<string, Buffer>, log: Buffer, afterZxid: bigint): void {
    let start = FILE_HEADER_BYTES + RECORD_HEADER_BYTES;
    while (start < log.length) {
        const end = start + log.readInt32BE(start - 4);
        if (end <= start || log[end] !== END_OF_RECORD) return;
        const reader = new JuteReader(log.subarray(start, end));
        // The session and its request number come before the zxid, the time after it.
        const zxid = reader.skipBytes(12).readLong();
        const type = reader.skipBytes(8).readInt();
        if (zxid > afterZxid) applyTransaction(nodes, type, reader);
        start = end + 1 + RECORD_HEADER_BYTES;
    }
}

/**
 * The nodes that a server would have after starting from these files, and the ephemeral nodes of some closed sessions.
 *
 * @param files of the folder `version-2`, by name
 * @throws {Error} when there are snapshots, but none can be read
 */
export function readDataFiles(files: ReadonlyMap<string, Buffer>): NodeTree {
    const listFiles = (kind: string): { zxid: bigint; file: Buffer }[] =>
        [...files]
            .filter(([name]) => name.startsWith(`${kind}.`))
            .map(([name, file]) => ({ zxid: BigInt(`0x${name.slice(kind.length + 1)}`), file }))
            .sort((a, b) => Number(a.zxid - b.zxid));
    const applyLogs = (nodes: Map<string, Buffer>, afterZxid: bigint): NodeTree => {
        for (const { file } of listFiles("log")) applyLog(nodes, file, afterZxid);
        return nodes;
    };
    const snapshots = listFiles("snapshot").reverse();
    for (const { zxid, file } of snapshots) {
        const nodes = readSnapshot(file);
        if (nodes !== undefined) return applyLogs(nodes, zxid);
    }
    if (snapshots.length > 0) throw new Error("none of ZooKeeper's snapshots is complete");
    return applyLogs(new Map(), 0n);
}
