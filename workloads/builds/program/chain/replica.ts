/**
 * The ledger's second copy, in ZooKeeper, which survives the store's host. Either copy repairs the other. Each run and tag has a node of its
 * own, so none comes near ZooKeeper's limit of 1 MiB:
 *
 *     runs/BUILD/RUN    an entry
 *     tags/BUILD/TAG    a tag's record
 *     uses              the run of each production
 *     complete          exists while no confirmed decision is missing here. A restore of ZooKeeper deletes it.
 */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { entrySchema, tagRecordSchema } from "../../../../clients/releases/ledger";
import { parseZooKeeperAddress } from "../../../../clients/zookeeper/address";
import { withSession } from "../../../../clients/zookeeper/client";
import { ifNodeExists } from "../../../../clients/zookeeper/errors";
import type { ZooKeeperSession } from "../../../../clients/zookeeper/session";
import { COMPLETE_NODE, nodesBelow, readTree, writeNode } from "../../../../clients/zookeeper/tree";
import type { Ledger } from "./ledger";
import { usesSchema } from "./ledgerFiles";

type Work = (session: ZooKeeperSession, path: string) => Promise<void>;
/** Calls `work` with a new session, which has seen all earlier writes, and with the path of the ledger. */
export type InZooKeeper = (work: Work) => Promise<void>;

/** A decision may wait for two sessions, and its sender waits 20 s. */
const OPEN_MS = 8000;

/** @param file has a `zk://` address with a login. `up` changes it while the store runs. */
export const connectByFile =
    (file: string): InZooKeeper =>
    async (work) => {
        const { servers, path, digest } = parseZooKeeperAddress(readFileSync(file, "utf8").trim());
        await withSession({ servers, digest, openTimeoutMs: OPEN_MS }, [], (session) => work(session, path));
    };

const parseNode = (data: Buffer): unknown => JSON.parse(data.toString());

export class LedgerReplica {
    /** `unread`: the ledger's files may be from a backup. `incomplete`: so may ZooKeeper's nodes. */
    public state: "unread" | "incomplete" | "complete" = "unread";
    /** The ledger's count of changes when ZooKeeper last had all of them. */
    public savedChanges = -1;
    /** The data of the nodes, by their paths. */
    private nodes = new Map<string, string>();
    /** What this process last wrote to `complete`. While that is there, {@link nodes} is right. */
    private stamp = "";
    private queue: Promise<unknown> = Promise.resolve();

    public constructor(
        private readonly ledger: Ledger,
        private readonly inZooKeeper: InZooKeeper,
    ) {}

    /** Resolves when ZooKeeper has all changes that the ledger had at the call, and the ledger has all of ZooKeeper's. */
    public synchronize(): Promise<void> {
        const done = this.queue.then(() =>
            this.inZooKeeper(async (session, path) => {
                const stamp = (await ifNodeExists(session.getData(`${path}/${COMPLETE_NODE}`)))?.toString();
                if (stamp !== this.stamp) await this.read(session, path, stamp !== undefined);
                else if (this.savedChanges === this.ledger.changes) return;
                await this.write(session, path);
            }),
        );
        this.queue = done.catch(() => undefined);
        return done;
    }

    private async read(session: ZooKeeperSession, path: string, isComplete: boolean): Promise<void> {
        const { ledger } = this;
        const tree = await readTree(session, path);
        ledger.recover(
            nodesBelow(tree, `${path}/runs`, 2).map(({ data }) => entrySchema.parse(parseNode(data))),
            nodesBelow(tree, `${path}/tags`, 2).map(({ names: [build = ""], data }) => ({
                build,
                record: tagRecordSchema.parse(parseNode(data)),
            })),
            "ZooKeeper",
        );
        this.nodes = new Map(Array.from(tree, ([node, data]) => [node, data.toString()]));
        // A store that has been running all along knows that its files are current.
        if (this.state === "complete") return;
        const uses = tree.get(`${path}/uses`);
        if (uses !== undefined) ledger.updateUses((own) => ({ ...own, ...usesSchema.parse(parseNode(uses)) }));
        const isFirstUse = tree.size === 0 && !ledger.files.hasMark("replicated") && ledger.files.damaged.size === 0;
        if (ledger.listBuilds().length === 0) ledger.files.setMark("unsurveyed", true);
        this.state = isComplete || isFirstUse ? "complete" : "incomplete";
    }

    private listNodes(): [node: string, value: unknown][] {
        const { ledger } = this;
        const nodes: [string, unknown][] = [["uses", ledger.uses]];
        for (const build of ledger.listBuilds()) {
            for (const entry of ledger.entriesOf(build)) nodes.push([`runs/${build}/${entry.run}`, entry]);
            for (const record of ledger.tagsOf(build))
                nodes.push([`tags/${build}/${encodeURIComponent(record.tag)}`, record]);
        }
        return nodes;
    }

    private async write(session: ZooKeeperSession, path: string): Promise<void> {
        const { changes, files } = this.ledger;
        for (const [name, value] of this.listNodes()) {
            const [node, text] = [`${path}/${name}`, JSON.stringify(value)];
            if (this.nodes.get(node) === text) continue;
            await writeNode(session, node, Buffer.from(text));
            this.nodes.set(node, text);
        }
        if (this.state === "complete") {
            files.setMark("replicated", true);
            this.stamp = randomUUID();
            await writeNode(session, `${path}/${COMPLETE_NODE}`, Buffer.from(this.stamp));
        }
        this.savedChanges = changes;
    }
}
