/** Decides which definition and which instances each app and pod has when Marathon registers again. */
import type { DefinitionKind } from "../../../clients/marathon/client";
import { factsFromFlags, instancesOf } from "../../../definitions/marathon";
import { isResident } from "../../../definitions/marathon/defaults";
import { parseVolumeId } from "../../../clients/marathon/storage/ids";
import type { InstanceRecord } from "../../../clients/marathon/storage/instances";
import { readDefinitions, readInstances, type StoredDefinition } from "../../../clients/marathon/storage/layout";
import type { RecordedResource } from "../../../clients/pulumiState";
import { groupBy } from "../../../common/groupBy";
import { asString, type JsonObject } from "../../../common/json";
import { formatCount, formatNames } from "../../../common/wording";
import { listItemVolumes } from "../../../site/change/volumes/volumeUse";
import { recordedDefinition } from "../../../site/deployed/state";
import type { WorkItem } from "../../../site/plan/work";
import { findDifferences, listItems } from "../../../stack/declaredWork";
import { type Difference, type Evidence, findOrigin, resourcesOf } from "./evidence";
import type { IdentifiedFramework } from "./frameworks";
import { findInstances, type FoundInstance, isRunning, type KnownInstances, ownerOf } from "./instances";

export type AppAction =
    /** From Pulumi's state. `instances` replaces the number that it has. */
    | { readonly source: "state"; readonly definition: JsonObject; readonly instances?: number }
    /** With marks of secrets. It is not known whether the running tasks have this definition. */
    | { readonly source: "repository"; readonly definition: JsonObject }
    | { readonly source: "backup"; readonly instances?: number }
    /** It is removed, with any tasks and volumes. */
    | { readonly source: "none" };

export interface AppPlan extends KnownInstances {
    readonly id: string;
    readonly kind: DefinitionKind;
    readonly action: AppAction;
    readonly differences: readonly Difference[];
}

/** Everything that is known about one app or pod. */
interface Subject extends KnownInstances {
    readonly id: string;
    readonly kind: DefinitionKind;
    readonly declared: WorkItem | undefined;
    readonly deployed: RecordedResource | undefined;
    readonly stored: StoredDefinition | undefined;
    /** Its instances in the backup. */
    readonly before: readonly InstanceRecord[];
    /** Those of them whose agent no longer exists. */
    readonly lost: readonly InstanceRecord[];
}

interface Decision {
    readonly action: AppAction;
    /** Undefined if nothing differs. */
    readonly summary?: string;
    readonly fix?: string;
}

const TYPES = { app: "MarathonApp", pod: "MarathonPod" } as const;

const countRunning = ({ found }: Subject): number => found.filter(isRunning).length;
const hasVolumes = ({ reservation }: Pick<InstanceRecord, "reservation">): boolean => reservation !== undefined;

function hasNewTasks({ found, before }: Subject): boolean {
    const known = new Set(before.flatMap(({ tasks }) => tasks.map(({ id }) => id)));
    return found.some(({ tasks }) => tasks.some(({ id }) => !known.has(id)));
}

const deployedAtMs = (resource: RecordedResource | undefined): number =>
    Date.parse(asString(resource?.outputs?.["version"]));

/** Positive if Pulumi's state has a later version than the backup, 0 if it has the same. */
const compareVersions = ({ deployed, stored }: Subject): number => deployedAtMs(deployed) - (stored?.changedMs ?? 0);

/** Whether Pulumi's state has what runs. It does not if it was itself restored, and the app has changed since. */
function isStateCurrent(subject: Subject): boolean {
    const order = compareVersions(subject);
    return order > 0 || (order === 0 && countRunning(subject) > 0 && !hasNewTasks(subject));
}

/** Marathon cannot change the volumes of an instance. */
function fitsVolumes(definition: JsonObject, found: readonly FoundInstance[]): boolean {
    const wanted = listItemVolumes(definition);
    // A volume on a mounted disk takes all of it.
    const fits = ({ volumes }: FoundInstance): boolean =>
        volumes.length === wanted.length &&
        volumes.every(({ id, sizeMiB }) =>
            wanted.some((volume) => volume.path === parseVolumeId(id).name && (volume.sizeMiB ?? 0) <= sizeMiB),
        );
    return found.filter(hasVolumes).every(fits);
}

function describeHistory(subject: Subject): string | undefined {
    const { stored, found, before, unseen } = subject;
    if (stored === undefined) return "new since the backup";
    if (compareVersions(subject) > 0) return "changed since the backup";
    if (hasNewTasks(subject)) return "restarted since the backup";
    const running = [...found, ...unseen].filter(isRunning).length;
    return running < before.filter(isRunning).length ? "tasks have ended since the backup, and start again" : undefined;
}

/** The fields in which the declaration differs from a definition in Pulumi's state. */
function findChangedFields(declared: WorkItem, recorded: RecordedResource, { work }: Evidence): readonly string[] {
    const facts = { ...factsFromFlags(work.marathon), enforcedGroups: work.marathon?.enforcedGroups };
    return findDifferences(declared, recordedDefinition(recorded), facts);
}

function decideDeclared(subject: Subject, declared: WorkItem, evidence: Evidence): Decision {
    const { deployed, stored, found, unseen } = subject;
    const isKnown = deployed !== undefined || stored !== undefined || found.length + unseen.length > 0;
    if (deployed !== undefined && deployed.type.endsWith(TYPES[declared.kind])) {
        const definition = recordedDefinition(deployed);
        const isDeclared = findChangedFields(declared, deployed, evidence).length === 0;
        const isFinished = (deployed.initErrors ?? []).length === 0;
        if (isFinished && (isDeclared || isStateCurrent(subject)) && fitsVolumes(definition, found))
            return { action: { source: "state", definition }, summary: describeHistory(subject) };
    }
    const { definition } = declared;
    const action = { source: "repository", definition } as const;
    if (!fitsVolumes(definition, found)) {
        const fix = "declare its volumes as they are on the agents";
        return { action, summary: "its declared volumes differ from those on the agents", fix };
    }
    if (!isKnown) return { action, summary: "declared, but neither in the backup nor on any agent; it is created" };
    const history = `${stored === undefined ? "new" : "changed"} since the backup`;
    const effect = countRunning(subject) > 0 ? "it is updated to its declaration at the end" : "it starts as declared";
    return { action, summary: `${history}; Pulumi's state does not say which version ran last, so ${effect}` };
}

/** For one that has tasks or volumes. */
function decideUndeclared(subject: Subject): Decision {
    const { deployed, stored, found, unseen, before } = subject;
    const running = countRunning(subject);
    // Its definition may be older than the data, so nothing starts with it.
    const limit = [...found, ...unseen].some(hasVolumes) ? running + unseen.filter(isRunning).length : undefined;
    if (deployed !== undefined && fitsVolumes(recordedDefinition(deployed), found)) {
        const instances = isStateCurrent(subject) ? undefined : limit;
        const summary = "not in the repository; the final `up` removes it unless the program declares it";
        return { action: { source: "state", definition: recordedDefinition(deployed), instances }, summary };
    }
    if (stored === undefined) {
        const fix = "add its definition to the repository, or check out the commit that has it";
        return { action: { source: "none" }, summary: "neither in the backup nor in the repository", fix };
    }
    const instances = limit ?? (running > before.length ? running : undefined);
    const caution = hasNewTasks(subject) ? ", which may be older than its tasks" : "";
    const scaling = instances === undefined ? "" : `, scaled to ${instances}`;
    const summary = `not declared; it keeps its definition from the backup${caution}${scaling}`;
    return { action: { source: "backup", instances }, summary };
}

function decide(subject: Subject, evidence: Evidence): Decision {
    const { id, kind, declared, deployed, stored, found, unseen, before, lost } = subject;
    if (declared !== undefined) return decideDeclared(subject, declared, evidence);
    if (evidence.isRehearsal === true) return { action: { source: "none" } };
    if (found.length > 0) return decideUndeclared(subject);
    const origin = findOrigin(evidence, TYPES[kind], id);
    const isRemoved = deployed === undefined ? origin === "stack" : !unseen.some(hasVolumes);
    if (isRemoved)
        return { action: { source: "none" }, summary: stored && "removed since the backup; it stays removed" };
    if (unseen.length > 0 && (origin === "others" || unseen.some(hasVolumes))) return decideUndeclared(subject);
    // Only the loss of its agents has ended it.
    if (origin === "others" && lost.length === before.length) return decideUndeclared(subject);
    const summary = "not declared and not running, so it may have been removed; it is scaled to 0";
    return { action: { source: "backup", instances: 0 }, summary };
}

const listVolumes = (instances: readonly Pick<InstanceRecord, "reservation" | "agent">[]): string[] =>
    instances.flatMap(({ reservation, agent }) =>
        (reservation?.volumeIds ?? []).map((id) => `volume "${parseVolumeId(id).name}" on ${agent.hostname}`),
    );

/** Marathon would destroy a volume without a record as soon as its agent returns. */
function findUnaccounted(subject: Subject, action: AppAction, { agents }: Evidence): Difference[] {
    const { id, kind, found, unseen, lost, deployed } = subject;
    const definition = "definition" in action ? action.definition : deployed && recordedDefinition(deployed);
    if (agents.silent.length === 0 || definition === undefined || !isResident(definition)) return [];
    const known = [...found, ...unseen, ...lost].filter(hasVolumes).length;
    if (known >= Math.max(1, instancesOf(definition))) return [];
    const hosts = formatNames(agents.silent);
    return [
        {
            text: `${kind} ${id}: may have volumes that are newer than the backup on ${hosts}, where no agent answers; Marathon would destroy them`,
            fix: `start the agent on ${hosts}`,
        },
    ];
}

/** The final `up` applies the repository, which may be a checkout from the time of the backup. */
function findUndeployed(subject: Subject, action: AppAction, evidence: Evidence): Difference[] {
    const { id, kind, declared, deployed, found, unseen } = subject;
    if (action.source !== "state" || declared === undefined || deployed === undefined) return [];
    const fields = findChangedFields(declared, deployed, evidence);
    if (fields.length === 0) return [];
    const former = resourcesOf(evidence.former.resources, TYPES[kind]).find((resource) => resource.id === id);
    const isOlder =
        former !== undefined &&
        deployedAtMs(former) < deployedAtMs(deployed) &&
        findChangedFields(declared, former, evidence).length === 0;
    const isScaling = fields.every((field) => /\binstances$/.test(field));
    const text = `${kind} ${id}: the repository differs from what was deployed last, in ${fields.join(", ")}`;
    if (!isOlder || isScaling || ![...found, ...unseen].some(hasVolumes))
        return [{ text: `${text}; the final \`up\` applies that change` }];
    return [
        {
            text: `${text}; the repository has the same version as the backup, and that version would start on newer data`,
            fix: "check out the commit that was deployed last; to go back to the old version, run up after the restore",
        },
    ];
}

function planApp(subject: Subject, evidence: Evidence): AppPlan {
    const { id, kind, found, unseen, lost, stoppedIds } = subject;
    const { action, summary, fix } = decide(subject, evidence);
    const running = countRunning(subject);
    const contents = [...(running > 0 ? [formatCount(running, "running instance")] : []), ...listVolumes(found)];
    const fate = contents.length === 0 ? "" : `; ${fix === undefined ? "kept" : "LOST"}: ${contents.join(", ")}`;
    const isKept = action.source !== "none" && fix === undefined;
    const successor = evidence.savedApps?.includes(id) === true ? "its latest snapshot" : "an empty one";
    const notes = [
        ...listVolumes(lost).map((volume) => `${volume} is gone with its agent; a new instance gets ${successor}`),
        ...listVolumes(unseen).map((volume) => `${volume} is kept, and waits for its agent`),
    ];
    const differences = [
        ...(summary === undefined ? [] : [{ text: `${kind} ${id}: ${summary}${fate}`, fix }]),
        ...(isKept ? notes.map((note) => ({ text: `${kind} ${id}: ${note}` })) : []),
        ...findUnaccounted(subject, action, evidence),
        ...findUndeployed(subject, action, evidence),
    ];
    return { id, kind, action, differences, stoppedIds, found: isKept ? found : [], unseen: isKept ? unseen : [] };
}

/** @returns a plan for every app and pod that any source knows */
export function planApps(marathon: Pick<IdentifiedFramework, "id" | "path">, evidence: Evidence): AppPlan[] {
    const { nodes, agents, work, resources } = evidence;
    const indexById = <T extends { readonly id?: string }>(items: readonly T[]): Map<string, T> =>
        new Map(items.map((item) => [item.id ?? "", item]));
    const declared = indexById(listItems(work));
    const deployed = indexById(resourcesOf(resources, TYPES.app, TYPES.pod));
    const stored = indexById(readDefinitions(nodes, marathon.path));
    const found = groupBy(findInstances(agents.found, marathon.id), ownerOf);
    const recorded = groupBy(readInstances(nodes, marathon.path), ownerOf);
    const liveIds = new Set(agents.found.map(({ agent }) => agent.id));
    const asked = new Set([...agents.found.map(({ agent }) => agent.hostname), ...agents.empty]);
    const ids = new Set([...declared.keys(), ...deployed.keys(), ...stored.keys(), ...found.keys()]);
    return [...ids].sort().map((id) => {
        const before = recorded.get(id) ?? [];
        const elsewhere = before.filter(
            (instance) => !liveIds.has(instance.agent.id) && !found.get(id)?.some((other) => other.id === instance.id),
        );
        const deployedKind = deployed.get(id)?.type.endsWith(TYPES.pod) === true ? "pod" : undefined;
        const subject: Subject = {
            id,
            kind: declared.get(id)?.kind ?? deployedKind ?? stored.get(id)?.kind ?? "app",
            declared: declared.get(id),
            deployed: deployed.get(id),
            stored: stored.get(id),
            before,
            found: found.get(id) ?? [],
            unseen: elsewhere.filter((one) => !asked.has(one.agent.hostname) && (isRunning(one) || hasVolumes(one))),
            lost: elsewhere.filter(({ agent }) => asked.has(agent.hostname)),
            stoppedIds: before.filter(({ goal }) => goal === "Stopped").map((instance) => instance.id),
        };
        return planApp(subject, evidence);
    });
}
