/** Stores jobs and runs where the real Metronome has them, because a restore reads and writes these nodes. */
import { readInstances } from "../../clients/marathon/storage/layout";
import {
    jobPath,
    listJobNodes,
    listRunNodes,
    type RunId,
    runOfTask,
    runPath,
    unwrapEntry,
    wrapEntry,
} from "../../clients/metronome/storage";
import type { NodeTree } from "../../clients/zookeeper/tree";
import type { Layout } from "../marathon/store";
import type { Run } from "./metronome";

/** For a run in the real format. Like the real Metronome, this starts it again unless an instance has its task. */
function adoptRun({ jobId, runId }: RunId, root: string, tree: NodeTree): Run {
    const run = { id: runId, job: jobId, createdAt: Date.now(), failures: 0, deadline: Number.MAX_SAFE_INTEGER };
    const instance = readInstances(tree, root).find(({ id }) => runOfTask(id)?.runId === runId);
    const task = instance?.tasks[0];
    if (task === undefined) return { ...run, status: "STARTING" };
    const startedAt = Date.parse(task.since);
    return { ...run, status: "ACTIVE", task: task.id, taskStatus: task.state, agentId: instance?.agent.id, startedAt };
}

export const metronomeLayout: Layout = {
    encodeDocument(root, kind, id, document) {
        const path = kind === "job" ? jobPath(root, id) : runPath(root, { jobId: (document as Run).job, runId: id });
        return new Map([[path, wrapEntry(path, Buffer.from(JSON.stringify(document)))]]);
    },

    *decodeDocuments(root, tree) {
        for (const { jobId, data } of listJobNodes(tree, root))
            yield [`job:${jobId}`, JSON.parse(unwrapEntry(data).toString())];
        for (const node of listRunNodes(tree, root)) {
            const text = unwrapEntry(node.data).toString();
            yield [`run:${node.runId}`, text.startsWith("{") ? JSON.parse(text) : adoptRun(node, root, tree)];
        }
    },
};
