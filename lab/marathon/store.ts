/** Storage of the state: JSON documents by name. */
import { ifNodeExists } from "../../clients/zookeeper/errors";
import type { ZooKeeperSession } from "../../clients/zookeeper/session";
import { nodesBelow, type NodeTree, readTree, writeNode } from "../../clients/zookeeper/tree";

export interface Store {
    readDocuments(): Promise<ReadonlyMap<string, unknown>>;
    putDocument(name: string, document: unknown): void;
    removeDocument(name: string): void;
    /** Resolves when all earlier changes are stored. */
    flushWrites(): Promise<void>;
}

/** Which nodes hold the documents, whose names are `KIND:ID`. */
export interface Layout {
    /** @returns parents before their children; undefined for a document that is stored as JSON under its name */
    encodeDocument(root: string, kind: string, id: string, document: unknown): NodeTree | undefined;
    decodeDocuments(root: string, tree: NodeTree): Iterable<readonly [string, unknown]>;
}

/** The order of the real Marathon (GroupManagerImpl): the next leader never finds a new definition without its deployment. */
const WRITTEN_FIRST = ["deployment:", "spec:"];

/** Of several quick changes of a document only the last is written. */
export class ZooKeeperStore implements Store {
    private readonly waiting = new Map<string, NodeTree>();
    private readonly written = new Map<string, NodeTree>();
    private work: Promise<void> = Promise.resolve();

    /** @param failed called when the state cannot be written: the process must then give up the leadership */
    public constructor(
        private readonly session: ZooKeeperSession,
        private readonly root: string,
        private readonly layout: Layout,
        private readonly failed: (error: unknown) => void,
    ) {}

    private nodesOf(name: string, document: unknown): NodeTree {
        const colon = name.indexOf(":");
        const nodes = this.layout.encodeDocument(this.root, name.slice(0, colon), name.slice(colon + 1), document);
        return nodes ?? new Map([[`${this.root}/state/${encodeURIComponent(name)}`, Buffer.from(JSON.stringify(document))]]);
    }

    public async readDocuments(): Promise<ReadonlyMap<string, unknown>> {
        const state = `${this.root}/state`;
        await this.session.ensureNode(state);
        const tree = await readTree(this.session, state);
        const documents = new Map(this.layout.decodeDocuments(this.root, tree));
        documents.forEach((document, name) => this.written.set(name, this.nodesOf(name, document)));
        for (const { path, names, data } of nodesBelow(tree, state, 1).filter((node) => node.data.length > 0)) {
            const name = decodeURIComponent(names[0] ?? "");
            documents.set(name, JSON.parse(String(data)));
            this.written.set(name, new Map([[path, data]]));
        }
        return documents;
    }

    public putDocument(name: string, document: unknown): void {
        this.queueWrite(name, this.nodesOf(name, document));
    }

    public removeDocument(name: string): void {
        this.queueWrite(name, new Map());
    }

    public flushWrites(): Promise<void> {
        return this.work;
    }

    private queueWrite(name: string, nodes: NodeTree): void {
        const idle = this.waiting.size === 0;
        this.waiting.set(name, nodes);
        if (idle) {
            this.work = this.work.then(() => this.writeQueued()).catch((error: unknown) => this.failed(error));
        }
    }

    private async writeQueued(): Promise<void> {
        while (this.waiting.size > 0) {
            const batch = [...this.waiting];
            this.waiting.clear();
            for (const kind of [...WRITTEN_FIRST, undefined]) {
                const due = batch.filter(([name]) => WRITTEN_FIRST.find((first) => name.startsWith(first)) === kind);
                await Promise.all(due.map(([name, nodes]) => this.writeOne(name, nodes)));
            }
        }
    }

    private async writeOne(name: string, nodes: NodeTree): Promise<void> {
        const before = this.written.get(name);
        this.written.set(name, nodes);
        if (nodes.size === 0) this.written.delete(name);
        for (const [path, data] of nodes) {
            if (before?.get(path)?.equals(data) !== true) await writeNode(this.session, path, data);
        }
        for (const path of [...(before?.keys() ?? [])].reverse()) {
            if (!nodes.has(path)) await ifNodeExists(this.session.removeNode(path));
        }
    }
}
