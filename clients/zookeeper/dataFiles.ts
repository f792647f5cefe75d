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
/** A node's reference to its ACL, and its `StatPersisted` up to the owner. */
const BEFORE_OWNER_BYTES = 52;
/** Checksum and length. */
const RECORD_HEADER_BYTES = 12;
const END_OF_RECORD = 0x42;

/** Types of transactions: create, create2. */
const CREATIONS = new Set([1, 15]);
/** setData, createContainer, createTTL. */
const WRITES = new Set([5, 19, 21]);
/** delete, deleteContainer. */
const REMOVALS = new Set([2, 20]);
const MULTI = 14;
const ERROR = -1;
const CLOSE_SESSION = -11;

/** By path. `owner` is the session of an ephemeral node. */
type Nodes = Map<string, { readonly data: Buffer; readonly owner?: bigint }>;

const skipAcl = (reader: JuteReader): unknown =>
    reader.readList(() => [reader.readInt(), reader.readText(), reader.readText()]);

/** @returns undefined for a snapshot that was still being written when it was copied */
function readSnapshot(file: Buffer): Nodes | undefined {
    const reader = new JuteReader(file);
    const nodes: Nodes = new Map();
    try {
        reader.skipBytes(FILE_HEADER_BYTES);
        reader.skipBytes(reader.readInt() * SESSION_BYTES);
        reader.readList(() => [reader.readLong(), skipAcl(reader)]);
        for (let path = reader.readText(); path !== "/"; path = reader.readText()) {
            nodes.set(path, { data: reader.readBuffer(), owner: reader.skipBytes(BEFORE_OWNER_BYTES).readLong() });
            reader.skipBytes(8);
        }
        // The checksum: a file that was cut off after the first character of a path has none.
        reader.readLong();
        return nodes;
    } catch (error) {
        if ((error as Error).name === "RangeError") return undefined;
        throw error;
    }
}

function applyTransaction(nodes: Nodes, session: bigint, type: number, reader: JuteReader): void {
    if (CREATIONS.has(type)) {
        const [path, data] = [reader.readText(), reader.readBuffer()];
        skipAcl(reader);
        nodes.set(path, { data, owner: reader.readBoolean() ? session : undefined });
    }
    if (WRITES.has(type)) {
        const path = reader.readText();
        nodes.set(path, { ...nodes.get(path), data: reader.readBuffer() });
    }
    if (type === CLOSE_SESSION) for (const [path, { owner }] of nodes) if (owner === session) nodes.delete(path);
    if (REMOVALS.has(type)) nodes.delete(reader.readText());
    if (type !== MULTI) return;
    const parts = reader.readList(() => ({ type: reader.readInt(), body: new JuteReader(reader.readBuffer()) }));
    if (parts.some((part) => part.type === ERROR)) return;
    for (const part of parts) applyTransaction(nodes, session, part.type, part.body);
}

/** A log ends with zeros, or with a record that was still being written. */
function applyLog(nodes: Nodes, log: Buffer, afterZxid: bigint): void {
    let start = FILE_HEADER_BYTES + RECORD_HEADER_BYTES;
    while (start < log.length) {
        const end = start + log.readInt32BE(start - 4);
        if (end <= start || log[end] !== END_OF_RECORD) return;
        const reader = new JuteReader(log.subarray(start, end));
        const session = reader.readLong();
        // The number of the request comes before the zxid, the time after it.
        const zxid = reader.skipBytes(4).readLong();
        const type = reader.skipBytes(8).readInt();
        if (zxid > afterZxid) applyTransaction(nodes, session, type, reader);
        start = end + 1 + RECORD_HEADER_BYTES;
    }
}

/**
 * The nodes that a server would have after starting from these files.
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
    const applyLogs = (nodes: Nodes, afterZxid: bigint): NodeTree => {
        for (const { file } of listFiles("log")) applyLog(nodes, file, afterZxid);
        return new Map([...nodes].map(([path, { data }]) => [path, data]));
    };
    const snapshots = listFiles("snapshot").reverse();
    for (const { zxid, file } of snapshots) {
        const nodes = readSnapshot(file);
        if (nodes !== undefined) return applyLogs(nodes, zxid);
    }
    if (snapshots.length > 0) throw new Error("none of ZooKeeper's snapshots is complete");
    return applyLogs(new Map(), 0n);
}
