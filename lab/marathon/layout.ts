/**
 * Stores the stand-in's documents where the real Marathon has them, and instances in its format, because a restore reads and writes these
 * nodes. What only the stand-in needs is in the field `standIn`.
 */
import { asObject, type JsonObject, omitKeys } from "../../common/json";
import type { App } from "../../definitions/marathon";
import { parseTaskId } from "../../clients/marathon/storage/ids";
import { formatInstance, type InstanceRecord, parseInstance } from "../../clients/marathon/storage/instances";
import { definitionPath, frameworkIdPath, listRecords, recordPath } from "../../clients/marathon/storage/layout";
import { decodeMessage, encodeMessage } from "../../clients/marathon/storage/messages";
import { isActive } from "../../clients/mesos/inventory";
import type { FrameworkIdStore } from "../../clients/scheduler";
import { ifNodeExists } from "../../clients/zookeeper/errors";
import type { ZooKeeperSession } from "../../clients/zookeeper/session";
import { nodesBelow, type NodeTree, writeNode } from "../../clients/zookeeper/tree";
import { type Deployment, healthChecksOf, type Instance, isOwnCheck, isRunning, omitFields, type Spec } from "./model";
import type { Layout } from "./store";

interface History {
    readonly current: Spec | null;
    readonly versions: readonly Spec[];
}

const encodeJson = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const decodeJson = (data: Buffer): JsonObject => asObject(JSON.parse(data.toString()));

const encodeSpec = (spec: Spec): Buffer => encodeJson({ ...spec.definition, standIn: omitFields(spec, "definition") });

function decodeSpec(data: Buffer): Spec {
    const stored = decodeJson(data);
    return { ...(stored["standIn"] as unknown as Spec), definition: omitKeys(stored, "standIn") as App };
}

function encodeHistory(root: string, id: string, { current, versions }: History): NodeTree {
    const path = definitionPath(root, (current ?? versions.at(-1))?.kind ?? "app", id);
    return new Map([
        [path, current === null ? Buffer.alloc(0) : encodeSpec(current)],
        ...versions.map((spec) => [`${path}/${spec.version}`, encodeSpec(spec)] as const),
    ]);
}

function decodeHistories(tree: NodeTree, root: string): Map<string, History> {
    const histories = new Map<string, History>();
    for (const { path, data } of [...listRecords(tree, root, "apps"), ...listRecords(tree, root, "pods")]) {
        const versions = nodesBelow(tree, path, 1).map((node) => decodeSpec(node.data));
        versions.sort((a, b) => a.version.localeCompare(b.version));
        const current = data.length === 0 ? null : decodeSpec(data);
        const id = (current ?? versions[0])?.id;
        if (id !== undefined) histories.set(id, { current, versions });
    }
    return histories;
}

function encodeInstance(instance: Instance): Buffer {
    const { id, version, goal, agent, states, ports, stagedAt = version, volumeIds } = instance;
    const state = isRunning(instance) ? ("TASK_RUNNING" as const) : ("TASK_KILLED" as const);
    const tasks = Object.keys(states).map((task) => ({ id: task, state, since: stagedAt, ports, addresses: [] }));
    const reservation = volumeIds && { id, volumeIds };
    const unplaced = { instanceId: { idString: id }, runSpecVersion: version, state: { goal } };
    const record = agent ? formatInstance({ id, version, goal, role: "", agent, tasks, reservation }) : unplaced;
    return encodeJson({ ...record, standIn: instance });
}

/** Like the real Marathon, this forgets an instance whose app or pod has no version at all. */
function adoptInstance(record: InstanceRecord, histories: ReadonlyMap<string, History>): Instance | undefined {
    const { id, goal, agent, tasks } = record;
    const { versions = [] } = histories.get(parseTaskId(id)?.owner ?? "") ?? {};
    const spec = versions.find(({ version }) => version === record.version) ?? versions.at(-1);
    if (spec === undefined) return undefined;
    const active = tasks.filter(isActive);
    const [first] = active;
    const result = first?.healthy === undefined ? null : { alive: first.healthy, consecutiveFailures: 0 };
    const attributes = Object.entries({ ...agent.attributes, "@region": agent.region, "@zone": agent.zone }).flatMap(
        ([name, value]) => (value === undefined ? [] : [[name, String(value as string | number)] as const]),
    );
    return {
        id,
        spec: spec.id,
        kind: spec.kind,
        config: spec.lastConfigChangeAt,
        version: spec.version,
        attempt: Math.max(0, ...tasks.map((task) => parseTaskId(task.id)?.attempt ?? 0)),
        goal,
        state: first?.state ?? "Scheduled",
        agent: { ...agent, address: first?.addresses[0], attributes: Object.fromEntries(attributes) },
        tasks: active.map((task) => task.id),
        states: Object.fromEntries(tasks.map((task) => [task.id, task.state])),
        ports: active.flatMap(({ ports }) => ports),
        stagedAt: first?.since,
        startedAt: first?.since,
        health: healthChecksOf(spec).map((check) => (isOwnCheck(check) ? null : result)),
        volumeIds: record.reservation?.volumeIds,
    };
}

export const marathonLayout: Layout = {
    encodeDocument(root, kind, id, document) {
        if (kind === "spec") return encodeHistory(root, id, document as History);
        if (kind === "instance") return new Map([[recordPath(root, kind, id), encodeInstance(document as Instance)]]);
        return kind === "deployment" ? new Map([[recordPath(root, kind, id), encodeJson(document)]]) : undefined;
    },

    *decodeDocuments(root, tree) {
        const histories = decodeHistories(tree, root);
        for (const [id, history] of histories) yield [`spec:${id}`, history];
        for (const { data } of listRecords(tree, root, "instance")) {
            const stored = decodeJson(data);
            const record = parseInstance(stored);
            const own = stored["standIn"] as unknown as Instance | undefined;
            const instance = own ?? (record && adoptInstance(record, histories));
            if (instance !== undefined) yield [`instance:${instance.id}`, instance];
        }
        for (const { data } of listRecords(tree, root, "deployment")) {
            const deployment = decodeJson(data) as unknown as Deployment;
            yield [`deployment:${deployment.id}`, deployment];
        }
    },
};

/** The framework id of both stand-ins. */
export class StoredFrameworkId implements FrameworkIdStore {
    public readonly location: string;
    private readonly path: string;

    public constructor(
        private readonly zookeeper: ZooKeeperSession,
        root: string,
    ) {
        this.path = frameworkIdPath(root);
        this.location = `ZooKeeper's node ${this.path}`;
    }

    public async loadId(): Promise<string | undefined> {
        const data = await ifNodeExists(this.zookeeper.getData(this.path));
        return data && decodeMessage("Text", data).value;
    }

    public saveId(value: string): Promise<void> {
        return writeNode(this.zookeeper, this.path, encodeMessage("Text", { value }));
    }

    public async clearId(): Promise<void> {
        await ifNodeExists(this.zookeeper.removeNode(this.path));
    }
}
