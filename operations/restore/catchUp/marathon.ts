/** Brings a Marathon that is detached from Mesos up to date: definitions through its API, instances as nodes for ZooKeeper. */
import type { ChangeOptions } from "../../../clients/marathon/changes";
import type { DefinitionKind, MarathonClient } from "../../../clients/marathon/client";
import {
    type App,
    classifyChange,
    keepAssignedPorts,
    type MarathonFacts,
    normalizeApp,
    normalizePod,
} from "../../../definitions/marathon";
import { isResident } from "../../../definitions/marathon/defaults";
import { withInstances } from "../../../definitions/marathon/upgrade";
import { markAsRestored } from "../../../definitions/marathon/restoredLabel";
import { formatInstance, type InstanceRecord } from "../../../clients/marathon/storage/instances";
import { definitionPath, listRecords, recordPath } from "../../../clients/marathon/storage/layout";
import { nodesBelow, type NodeTree } from "../../../clients/zookeeper/tree";
import { UserError } from "../../../common/errors";
import { asObject, asString, type JsonObject, objectsIn, omitKeys } from "../../../common/json";
import type { AppPlan } from "./apps";
import { isRunning, recordInstances } from "./instances";

/** New data for nodes, or undefined for those to remove. */
export type NodeChanges = Map<string, Buffer | undefined>;
/** Changes to make while the scheduler is stopped. @param nodes its state at that time */
export type Rewrite = (nodes: NodeTree) => NodeChanges;
export type FillSecrets = (definition: JsonObject) => JsonObject;

interface LiveDefinition {
    readonly kind: DefinitionKind;
    readonly definition: JsonObject;
}

const encodeJson = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

/** Replaces all instances, and ends all deployments: they would continue from the old instances. */
export const replaceInstances = (nodes: NodeTree, root: string, records: readonly InstanceRecord[]): NodeChanges =>
    new Map([
        ...[...listRecords(nodes, root, "deployment"), ...listRecords(nodes, root, "instance")].map(
            ({ path }) => [path, undefined] as const,
        ),
        ...records.map(
            (record) => [recordPath(root, "instance", record.id), encodeJson(formatInstance(record))] as const,
        ),
    ]);

async function listDefinitions(client: MarathonClient): Promise<ReadonlyMap<string, LiveDefinition>> {
    const live = new Map<string, LiveDefinition>();
    for (const kind of ["app", "pod"] as const)
        for (const definition of await client.listDefinitions(kind)) live.set(definition.id, { kind, definition });
    return live;
}

const hasCommandCheck = ({ healthCheck }: JsonObject): boolean => asObject(healthCheck)["exec"] !== undefined;

/** Marathon refuses a pod's command checks until a master has told it its version. {@link restoreChecks} adds them again. */
function omitCommandChecks(definition: App): App {
    const containers = objectsIn(definition["containers"]);
    if (!containers.some(hasCommandCheck)) return definition;
    const stripped = containers.map((one) => (hasCommandCheck(one) ? omitKeys(one, "healthCheck") : one));
    return { ...definition, containers: stripped };
}

/** Pods are stored in the JSON form of the API. */
function restoreChecks(nodes: NodeTree, root: string, { id, containers }: App, version: string): [string, Buffer][] {
    if (!objectsIn(containers).some(hasCommandCheck)) return [];
    const path = definitionPath(root, "pod", id);
    const current = nodesBelow(nodes, path, 1).filter(
        ({ names }) => Date.parse(names[0] ?? "") === Date.parse(version),
    );
    return [path, ...current.map((node) => node.path)].map((node) => [
        node,
        encodeJson({ ...asObject(JSON.parse(String(nodes.get(node)))), containers }),
    ]);
}

class DefinitionWriter {
    public constructor(
        private readonly client: MarathonClient,
        private readonly facts: MarathonFacts,
        private readonly fill: FillSecrets,
    ) {}

    private normalize({ kind, definition }: LiveDefinition): App {
        return (kind === "app" ? normalizeApp : normalizePod)(definition, this.facts);
    }

    /** Without Mesos no deployment ends, so each change overrules those before it. */
    private async overruling(): Promise<ChangeOptions> {
        return { own: new Set((await this.client.listDeployments()).map(({ id }) => id)) };
    }

    private findWanted({ kind, action, found }: AppPlan, live: App | undefined): App | undefined {
        if (action.source === "none") return undefined;
        if (action.source === "repository") {
            const declared = this.normalize({ kind, definition: this.fill(action.definition) });
            return found.some(isRunning) ? markAsRestored(declared) : declared;
        }
        const known = action.source === "state" ? this.normalize({ kind, definition: action.definition }) : live;
        return known === undefined || action.instances === undefined ? known : withInstances(known, action.instances);
    }

    /** @returns the definition that was sent; undefined if there was none */
    public async write(plan: AppPlan, current: LiveDefinition | undefined): Promise<App | undefined> {
        const { client } = this;
        const live = current && this.normalize(current);
        const given = this.findWanted(plan, live);
        const portDefinitions = (plan.found[0]?.tasks[0]?.servicePorts ?? []).map((port) => ({ port }));
        const wanted = given && keepAssignedPorts(keepAssignedPorts(given, live), { portDefinitions });
        if (current !== undefined && live !== undefined) {
            const change = wanted && current.kind === plan.kind ? classifyChange(live, wanted) : undefined;
            if (change?.causes.length === 0) return undefined;
            // Marathon refuses many updates of an app with volumes. Without Mesos, a deletion touches neither tasks nor volumes.
            if (wanted && change && (change.kind === "scale" || !(isResident(live) || isResident(wanted)))) {
                const version = asString(current.definition["version"]);
                await client.replace(plan.kind, omitCommandChecks(wanted), version, await this.overruling());
                return wanted;
            }
            await client.delete(current.kind, plan.id, await this.overruling());
        }
        if (wanted !== undefined) await client.create(plan.kind, omitCommandChecks(wanted), await this.overruling());
        return wanted;
    }

    /** Marathon allows only 100 deployments at a time. */
    public async endDeployments(): Promise<void> {
        for (const { id } of await this.client.listDeployments())
            await this.client.http.requestJson("DELETE", `/v2/deployments/${id}?force=true`);
    }
}

/** @param root of Marathon's state in ZooKeeper */
export async function updateMarathon(
    client: MarathonClient,
    root: string,
    plans: readonly AppPlan[],
    fill: FillSecrets,
): Promise<Rewrite> {
    const before = await listDefinitions(client);
    const facts = await client.getFacts();
    if (facts === undefined) throw new UserError("Marathon does not report its settings");
    const writer = new DefinitionWriter(client, facts, fill);
    const sent: App[] = [];
    // Removals first: they may free an id. Apps without tasks last: Marathon could give them the service port of another.
    const rankOf = ({ action, found }: AppPlan): number =>
        action.source === "none" ? 0 : 1 + Number(found.length === 0);
    for (const plan of [...plans].sort((a, b) => rankOf(a) - rankOf(b))) {
        const definition = await writer.write(plan, before.get(plan.id));
        if (definition !== undefined) sent.push(definition);
        await writer.endDeployments();
    }
    const after = await listDefinitions(client);
    const records = plans.flatMap((plan) => {
        const live = after.get(plan.id);
        if (live !== undefined) return recordInstances(live.definition, plan);
        if (plan.found.length + plan.unseen.length === 0) return [];
        throw new UserError(`Marathon does not list ${plan.id}, and would destroy its tasks and volumes`);
    });
    const versionOf = ({ id }: App): string => asString(after.get(id)?.definition["version"]);
    return (nodes) =>
        new Map([
            ...replaceInstances(nodes, root, records),
            ...sent.flatMap((definition) => restoreChecks(nodes, root, definition, versionOf(definition))),
        ]);
}
