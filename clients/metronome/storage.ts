/**
 * Metronome's jobs and runs in ZooKeeper (`ZKStore.scala`, `JobRunMarshaller.scala` and `metronome.proto` of Metronome 0.6). Its
 * framework id and its instances are stored like Marathon's.
 */
import { randomUUID } from "node:crypto";
import { gunzipSync } from "node:zlib";
import { parse } from "protobufjs";
import { parseTaskId } from "../marathon/storage/ids";
import { nodesBelow, type NodeTree, type TreeNode } from "../zookeeper/tree";

const { root: messages } = parse(`
    syntax = "proto2";
    message Entry { optional string name = 1; optional string uuid = 2; optional bytes value = 3; optional bool compressed = 4; }
    message Run {
        message Id { optional string jobId = 1; optional string runId = 2; }
        message Task {
            enum Status { TASK_RUNNING = 5; }
            optional string id = 1; optional int64 startedAt = 2; optional Status status = 4;
        }
        enum Status { ACTIVE = 3; }
        optional Id id = 1; optional bytes job = 2; optional Status status = 3; optional int64 createdAt = 4; repeated Task tasks = 6;
    }
`);
const entryType = messages.lookupType("Entry");
const runType = messages.lookupType("Run");

export interface RunId {
    readonly jobId: string;
    readonly runId: string;
}

export interface ActiveRun extends RunId {
    readonly taskId: string;
    /** Milliseconds since 1970. */
    readonly startedMs: number;
}

const runName = ({ jobId, runId }: RunId): string => `/job-runs/${jobId}/${runId}`;

/** @param root the path in `METRONOME_ZK_URL` */
export const jobPath = (root: string, jobId: string): string => `${root}/state/job-specs/${jobId}`;
export const runPath = (root: string, id: RunId): string => `${root}/state${runName(id)}`;

export const listJobNodes = (tree: NodeTree, root: string): (TreeNode & { jobId: string })[] =>
    nodesBelow(tree, `${root}/state/job-specs`, 1).map((node) => ({ ...node, jobId: node.names[0] ?? "" }));

export const listRunNodes = (tree: NodeTree, root: string): (TreeNode & RunId)[] =>
    nodesBelow(tree, `${root}/state/job-runs`, 2).map((node) => {
        const [jobId = "", runId = ""] = node.names;
        return { ...node, jobId, runId };
    });

/** @returns undefined for a task that Metronome cannot have started */
export function runOfTask(taskId: string): RunId | undefined {
    const names = parseTaskId(taskId)?.owner.split("/").slice(1) ?? [];
    const runId = names.pop();
    return runId === undefined || names.length === 0 ? undefined : { jobId: names.join("."), runId };
}

/** The data of a node with this content. */
export const wrapEntry = (name: string, value: Uint8Array): Buffer =>
    Buffer.from(entryType.encode({ name, uuid: randomUUID(), value, compressed: false }).finish());

export function unwrapEntry(data: Buffer): Buffer {
    const { value, compressed } = entryType.toObject(entryType.decode(data)) as { value: Buffer; compressed?: boolean };
    return compressed === true ? gunzipSync(value) : Buffer.from(value);
}

/** @param jobNode the data at {@link jobPath}: a run has a copy of its job */
export function encodeActiveRun(run: ActiveRun, jobNode: Buffer): Buffer {
    const message = runType.fromObject({
        id: run,
        job: unwrapEntry(jobNode),
        status: "ACTIVE",
        createdAt: run.startedMs,
        tasks: [{ id: run.taskId, startedAt: run.startedMs, status: "TASK_RUNNING" }],
    });
    return wrapEntry(runName(run), runType.encode(message).finish());
}
