/**
 * Creates instances with persistent volumes in Marathon's place. Marathon would start a task as soon as it has created a volume, and its API
 * cannot add one. Mesos keeps the files that it finds in the directory of a new volume (syncCheckpointedResources in src/slave/slave.cpp).
 */
import { randomUUID } from "node:crypto";
import type { App } from "../../../definitions/marathon";
import { reservationLabels, toSafePath } from "../../../clients/marathon/storage/ids";
import { formatInstance, type InstanceRecord } from "../../../clients/marathon/storage/instances";
import { listRecords, readDefinitions, readInstances, recordPath } from "../../../clients/marathon/storage/layout";
import { readAgentList } from "../../../clients/mesos/agentList";
import type { HttpMesosClient } from "../../../clients/mesos/client";
import { type AgentDescription, toInventory } from "../../../clients/mesos/inventory";
import { withoutOlderFields } from "../../../clients/mesos/messages";
import {
    asVolume,
    containsResources,
    normalizeResources,
    type Resource,
    subtractResources,
    withReservation,
} from "../../../clients/scheduler";
import type { ZooKeeperSession } from "../../../clients/zookeeper/session";
import { type NodeTree, readTree } from "../../../clients/zookeeper/tree";
import { UserError } from "../../../common/errors";
import { agentCapacities } from "../../../site/plan/capacities";
import { principalSecret } from "../../../site/plan/principals";
import { type Framework, listFrameworks, readStoredId } from "../catchUp/frameworks";
import { findInstances, type FoundInstance, ownerOf, recordInstances } from "../catchUp/instances";
import type { NodeChanges } from "../catchUp/marathon";
import { changeNodes, inSession } from "../catchUp/nodes";
import { connectToMasters } from "../masters";
import { pollUntil } from "../../../common/poll";
import type { RescueContext, RescueSite } from "../../rescue/site";
import { type Candidate, demandOf, type Room } from "./placeInstance";

const CREATE_SEC = 60;

export interface LiveAgent extends Candidate {
    readonly description: AgentDescription;
    /** The app's reservations without a volume, from an interrupted restore. They count as free. */
    readonly leftovers: readonly Resource[];
}

/** An app's instances with volumes. */
export interface VolumeSurvey {
    readonly agents: readonly LiveAgent[];
    /** On active agents. */
    readonly found: readonly FoundInstance[];
    /** Those that only Marathon remembers. */
    readonly absent: readonly InstanceRecord[];
    /** Ids of the found ones that Marathon has forgotten. It deletes their volumes once it takes offers again. */
    readonly forgottenIds: readonly string[];
    readonly nodes: NodeTree;
    readonly frameworkId: string;
}

/** As a call must name it: in one form, and without the role that uses it. */
function toBareResource(resource: Resource): Resource {
    const bare = { ...withoutOlderFields(resource) };
    delete bare.allocation_info;
    return bare;
}

const labelOf = ({ reservations }: Resource, name: string): string =>
    reservations?.at(-1)?.labels?.labels.find(({ key }) => key === name)?.value ?? "";

export class VolumeKeeper {
    private constructor(
        private readonly site: RescueSite,
        private readonly marathon: Framework & { readonly principal: string; readonly password: string },
        private readonly masters: Readonly<Record<"operator" | "marathon", HttpMesosClient>>,
    ) {}

    public static async open(context: RescueContext): Promise<VolumeKeeper> {
        const { site, stack } = context;
        const framework = listFrameworks(site.plan).find(({ kind }) => kind === "marathon");
        const service = framework?.members[0]?.service;
        if (framework === undefined || service?.kind !== "marathon") throw new Error("the plan has no Marathon");
        const { principal } = service;
        const secrets = await stack.readSecrets([principalSecret(principal), framework.stateOwner.secret]);
        const password = secrets.get(framework.stateOwner.secret) ?? "";
        return new VolumeKeeper(
            site,
            { ...framework, principal, password },
            {
                operator: await connectToMasters(context),
                // Only the principal that has reserved resources may release them.
                marathon: await connectToMasters(context, {
                    principal,
                    secret: secrets.get(principalSecret(principal)) ?? "",
                }),
            },
        );
    }

    private inZooKeeper<T>(work: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
        return inSession(this.site, { user: this.marathon.stateOwner.user, password: this.marathon.password }, work);
    }

    /** @returns the ids of the volumes that the app's instances were using */
    public listUsedVolumes(nodes: NodeTree, app: string): (readonly string[])[] {
        return readInstances(nodes, this.marathon.path).flatMap((one) =>
            ownerOf(one) === app && one.goal === "Running" && one.reservation ? [one.reservation.volumeIds] : [],
        );
    }

    public async survey(app: string): Promise<VolumeSurvey> {
        const { site, plan } = this.site;
        const nodes = await this.inZooKeeper((session) => readTree(session, `${this.marathon.path}/state`));
        const frameworkId = readStoredId(this.marathon, nodes);
        if (frameworkId === undefined) throw new UserError("Marathon has never registered with Mesos");
        const connected = (await readAgentList(this.masters.operator)).agents.filter(({ isActive }) => isActive);
        const inventories = connected.map((agent) => toInventory(agent));
        const found = findInstances(inventories, frameworkId).filter((one) => ownerOf(one) === app);
        const isLeftover = (resource: Resource): boolean => {
            const id = labelOf(resource, reservationLabels.instance);
            const isOwn = labelOf(resource, reservationLabels.framework) === frameworkId && ownerOf({ id }) === app;
            return isOwn && !found.some(({ reservation }) => reservation?.id === id);
        };
        const capacities = agentCapacities(site, plan);
        const agents = plan.pools
            .flatMap((pool) => pool.agents)
            .flatMap(({ host, service }, position): LiveAgent[] => {
                const capacity = capacities[position];
                const index = connected.findIndex(({ hostname }) => hostname === capacity?.hostname);
                const [agent, description] = [connected[index], inventories[index]?.agent];
                if (service.kind !== "mesosAgent" || !capacity || !agent || !description) return [];
                const leftovers = agent.resources.reserved.map(toBareResource).filter(isLeftover);
                const unreserved = agent.resources.unreserved.map(toBareResource);
                const used = agent.resources.used
                    .map(toBareResource)
                    .filter((one) => containsResources(unreserved, [one]));
                const unused = [
                    ...subtractResources(unreserved, used),
                    ...leftovers.map((one) => ({ ...one, reservations: [] })),
                ];
                const free = agent.trouble === undefined ? normalizeResources(unused) : [];
                return [{ host, workDir: service.workDir, capacity, description, leftovers, free }];
            });
        const recorded = readInstances(nodes, this.marathon.path);
        const forgottenIds = found.map(({ id }) => id).filter((id) => !recorded.some((one) => one.id === id));
        const absent = recorded.filter(
            (one) => ownerOf(one) === app && one.reservation !== undefined && !found.some(({ id }) => id === one.id),
        );
        return { agents, found, absent, forgottenIds, nodes, frameworkId };
    }

    /** The record comes first, so that Marathon never sees a volume that it does not know. */
    private async record(
        definition: App,
        instance: FoundInstance,
        survey: VolumeSurvey,
        kept: readonly string[],
    ): Promise<void> {
        const { path } = this.marathon;
        const stored = readDefinitions(survey.nodes, path).find(({ id }) => id === definition.id);
        if (stored === undefined) throw new UserError(`Marathon does not have ${definition.id}\n  fix: run up first`);
        const version = new Date(stored.changedMs).toISOString();
        const records = recordInstances({ ...definition, version }, { found: [instance], unseen: [], stoppedIds: [] });
        const staying = new Set([...kept, ...survey.found.map(({ id }) => id)]);
        const changes: NodeChanges = new Map();
        for (const node of listRecords(survey.nodes, path, "instance")) {
            const id = node.names[1] ?? "";
            if (ownerOf({ id }) === definition.id && !staying.has(id)) changes.set(node.path, undefined);
        }
        for (const one of records)
            changes.set(recordPath(path, "instance", one.id), Buffer.from(JSON.stringify(formatInstance(one))));
        await this.inZooKeeper((session) => changeNodes(session, changes));
    }

    /**
     * Marathon must be stopped. It forgets the app's lost instances.
     *
     * @param volumeIds in the order of the room's volumes
     * @param kept ids of the absent instances that wait for their agents
     */
    public async create(
        definition: App,
        room: Room,
        volumeIds: readonly string[],
        kept: readonly string[],
    ): Promise<void> {
        const survey = await this.survey(definition.id);
        const agent = survey.agents.find(({ host }) => host === room.agent.host);
        if (agent === undefined || !containsResources(agent.free, room.resources))
            throw new UserError(`${room.agent.host} no longer has room for ${definition.id}\n  fix: run this again`);
        const id = `${toSafePath(definition.id)}.instance-${randomUUID()}`;
        const [{ role }, { principal }] = [demandOf(definition), this.marathon];
        const instance = { id, role, agent: agent.description, tasks: [], volumes: [], reservation: { id, volumeIds } };
        await this.record(definition, instance, survey, kept);
        const labels = [
            { key: reservationLabels.framework, value: survey.frameworkId },
            { key: reservationLabels.instance, value: id },
        ];
        const reserve = (resource: Resource): Resource =>
            withReservation(resource, { role, principal, labels: { labels } });
        const call = (type: string, parts: object): Promise<unknown> =>
            this.masters.marathon.callOperatorApi(type, {
                [type.toLowerCase()]: { agent_id: { value: agent.description.id }, ...parts },
            });
        if (agent.leftovers.length > 0) await call("UNRESERVE_RESOURCES", { resources: agent.leftovers });
        await call("RESERVE_RESOURCES", { resources: room.resources.map(reserve) });
        const volumes = room.volumes.map(({ name, disk }, index) =>
            asVolume(reserve(disk), { id: volumeIds[index] ?? "", containerPath: name, principal }),
        );
        await call("CREATE_VOLUMES", { volumes });
        const exists = async (): Promise<boolean> =>
            (await this.survey(definition.id)).found.some((one) => one.id === id);
        if (!(await pollUntil(CREATE_SEC, exists, Boolean)))
            throw new UserError(`the masters do not report the new volumes of ${definition.id} on ${agent.host}`);
    }
}
