/** Where Marathon keeps its state in ZooKeeper (`ZkStoreSerialization.scala` and `ZkPersistenceStore.scala` of Marathon 1.11). */
import { groupBy } from "../../../common/groupBy";
import { nodesBelow, type NodeTree, type TreeNode } from "../../zookeeper/tree";
import type { DefinitionKind } from "../client";
import { fromSafePath, toSafePath } from "./ids";
import { type InstanceRecord, parseInstance } from "./instances";
import { decodeMessage } from "./messages";

type Category = "apps" | "pods" | "instance" | "deployment" | "framework-id";

const BUCKETS = 16;

/** Java's `String.hashCode`. */
function hashCode(text: string): number {
    let hash = 0;
    for (let index = 0; index < text.length; index++) hash = (Math.imul(hash, 31) + text.charCodeAt(index)) | 0;
    return hash;
}

/** @param root the path in Marathon's `--zk` */
export const recordPath = (root: string, category: Category, key: string): string =>
    `${root}/state/${category}/${Math.abs(hashCode(key) % BUCKETS).toString(16)}/${key}`;

export const frameworkIdPath = (root: string): string => recordPath(root, "framework-id", "id");

/** Its data is the current definition, and its children are the versions. A removed app or pod keeps the node, without data. */
export const definitionPath = (root: string, kind: DefinitionKind, id: string): string =>
    recordPath(root, `${kind}s`, toSafePath(id));

export const listRecords = (tree: NodeTree, root: string, category: Category): TreeNode[] =>
    nodesBelow(tree, `${root}/state/${category}`, 2);

export function readFrameworkId(tree: NodeTree, root: string): string | undefined {
    const data = tree.get(frameworkIdPath(root));
    return data === undefined || data.length === 0 ? undefined : decodeMessage("Text", data).value;
}

export const readInstances = (tree: NodeTree, root: string): InstanceRecord[] =>
    listRecords(tree, root, "instance")
        .filter(({ data }) => data.length > 0)
        .flatMap(({ data }) => parseInstance(JSON.parse(data.toString())) ?? []);

export interface StoredDefinition {
    readonly kind: DefinitionKind;
    readonly id: string;
    /** Time of its newest version, milliseconds since 1970. */
    readonly changedMs: number;
}

export function readDefinitions(tree: NodeTree, root: string): StoredDefinition[] {
    return (["app", "pod"] as const).flatMap((kind) => {
        const versions = groupBy(nodesBelow(tree, `${root}/state/${kind}s`, 3), ({ names }) => names[1]);
        return listRecords(tree, root, `${kind}s`)
            .filter(({ data }) => data.length > 0)
            .map(({ names: [, key = ""] }) => {
                const times = (versions.get(key) ?? []).map(({ names }) => Date.parse(names[2] ?? ""));
                return { kind, id: fromSafePath(key), changedMs: Math.max(0, ...times) };
            });
    });
}
