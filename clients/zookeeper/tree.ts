/** Many nodes at once, from an ensemble or from its files. */
import { ERROR_CODE, hasErrorCode, ifNodeExists } from "./errors";
import type { ZooKeeperSession } from "./session";

/** The data of nodes by their paths. */
export type NodeTree = ReadonlyMap<string, Buffer>;

/** A workload's node has this child while nothing is missing below it. A restore of ZooKeeper deletes it. */
export const COMPLETE_NODE = "complete";

/** Reads all descendants of a node; none if it does not exist. */
export async function readTree(session: ZooKeeperSession, path: string): Promise<NodeTree> {
    const tree = new Map<string, Buffer>();
    const readChildren = async (parent: string): Promise<unknown> => {
        const names = (await ifNodeExists(session.getChildren(parent))) ?? [];
        return Promise.all(names.map((name) => readNode(`${parent}/${name}`)));
    };
    const readNode = async (node: string): Promise<void> => {
        const data = await ifNodeExists(session.getData(node));
        if (data !== undefined) tree.set(node, data);
        await readChildren(node);
    };
    await readChildren(path);
    return tree;
}

export interface TreeNode {
    readonly path: string;
    /** The parts of its path below the node that was searched. */
    readonly names: readonly string[];
    readonly data: Buffer;
}

/** The nodes that are `depth` levels below a node; its children are at depth 1. */
export function nodesBelow(tree: NodeTree, parent: string, depth: number): TreeNode[] {
    return [...tree]
        .filter(([path]) => path.startsWith(`${parent}/`))
        .map(([path, data]) => ({ path, names: path.slice(parent.length + 1).split("/"), data }))
        .filter(({ names }) => names.length === depth);
}

/** Sets the data of a node, which is created with its ancestors if necessary. */
export async function writeNode(session: ZooKeeperSession, path: string, data: Buffer): Promise<void> {
    try {
        await session.setData(path, data);
    } catch (error) {
        if (!hasErrorCode(error, ERROR_CODE.noNode)) throw error;
        await session.ensureNode(path.slice(0, path.lastIndexOf("/")));
        await session.createNode(path, data);
    }
}
