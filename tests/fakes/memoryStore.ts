import type { Store } from "../../lab/marathon/store";

/** The documents of a stand-in, without ZooKeeper. */
export class MemoryStore implements Store {
    public readonly documents = new Map<string, string>();

    public readDocuments(): Promise<ReadonlyMap<string, unknown>> {
        return Promise.resolve(new Map([...this.documents].map(([name, text]) => [name, JSON.parse(text) as unknown])));
    }

    public putDocument(name: string, document: unknown): void {
        this.documents.set(name, JSON.stringify(document));
    }

    public removeDocument(name: string): void {
        this.documents.delete(name);
    }

    public flushWrites(): Promise<void> {
        return Promise.resolve();
    }
}
