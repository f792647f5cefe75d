/** A session of ZooKeeper with its nodes in memory. */
import { ERROR_CODE, ZooKeeperError } from "../../clients/zookeeper/errors";
import type { ZooKeeperSession } from "../../clients/zookeeper/session";

export class MemorySession {
    private watchers: (() => void)[] = [];

    public constructor(public readonly nodes = new Map<string, Buffer>()) {}

    private notify(): void {
        this.watchers.splice(0).forEach((wake) => wake());
    }

    public createNode(path: string, data: string | Buffer = ""): Promise<string> {
        const node = path.endsWith("_") ? `${path}${String(this.nodes.size).padStart(10, "0")}` : path;
        this.nodes.set(node, Buffer.from(data));
        this.notify();
        return Promise.resolve(node);
    }

    public async ensureNode(path: string): Promise<void> {
        const parts = path.split("/").slice(1);
        for (const [index] of parts.entries()) {
            const node = `/${parts.slice(0, index + 1).join("/")}`;
            if (!this.nodes.has(node)) await this.createNode(node);
        }
    }

    public nodeExists(path: string): Promise<boolean> {
        return Promise.resolve(this.nodes.has(path));
    }

    public getChildren(path: string, watcher?: () => void): Promise<string[]> {
        if (watcher !== undefined) this.watchers.push(watcher);
        if (!this.nodes.has(path)) return Promise.reject(new ZooKeeperError(ERROR_CODE.noNode, path));
        const below = [...this.nodes.keys()].filter((node) => node.startsWith(`${path}/`));
        return Promise.resolve(below.map((node) => node.slice(path.length + 1)).filter((name) => !name.includes("/")));
    }

    public getData(path: string): Promise<Buffer> {
        const data = this.nodes.get(path);
        return data === undefined ? Promise.reject(new ZooKeeperError(ERROR_CODE.noNode, path)) : Promise.resolve(data);
    }

    public setData(path: string, data: string | Buffer): Promise<void> {
        if (!this.nodes.has(path)) return Promise.reject(new ZooKeeperError(ERROR_CODE.noNode, path));
        this.nodes.set(path, Buffer.from(data));
        return Promise.resolve();
    }

    public removeNode(path: string): Promise<void> {
        this.nodes.delete(path);
        this.notify();
        return Promise.resolve();
    }

    public onExpired(): void {
        // This session never expires.
    }
}

/** For the build store's ledger. */
export class MemoryEnsemble {
    public nodes = new Map<string, Buffer>();
    public isUp = true;

    public readonly connect = (work: (session: ZooKeeperSession, path: string) => Promise<void>): Promise<void> =>
        this.isUp
            ? work(new MemorySession(this.nodes) as unknown as ZooKeeperSession, "/builds")
            : Promise.reject(new Error("no ZooKeeper server gave a session"));

    /** As `restore` does it. @param backup none for an ensemble that starts empty */
    public restore(backup?: ReadonlyMap<string, Buffer>): void {
        this.nodes = new Map(backup);
        this.nodes.delete("/builds/complete");
    }
}
