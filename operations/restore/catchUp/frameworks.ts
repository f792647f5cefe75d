/** The frameworks that the site runs, and their ids. */
import { parseTaskId, parseVolumeId, reservationLabels } from "../../../clients/marathon/storage/ids";
import { readFrameworkId } from "../../../clients/marathon/storage/layout";
import { type FoundTask, isActive } from "../../../clients/mesos/inventory";
import type { NodeTree } from "../../../clients/zookeeper/tree";
import { asObject, objectsIn } from "../../../common/json";
import { formatCount, formatNames } from "../../../common/wording";
import { localName } from "../../../site/deployed/place";
import type { SchedulerPlan, SitePlan } from "../../../site/plan/types";
import { titleInSentence } from "../../../site/serviceKinds";
import { listSchedulerPlans, workloads } from "../../../site/workloads/workload";
import { listItems } from "../../../stack/declaredWork";
import type { StateResource } from "../../../stack/pulumiStack";
import type { AgentSurvey, Difference, Evidence } from "./evidence";

export interface Framework extends SchedulerPlan {
    readonly title: string;
    /** At the masters. */
    readonly name: string;
    /** Of its state in ZooKeeper. */
    readonly path: string;
}

export function listFrameworks(plan: SitePlan): Framework[] {
    return listSchedulerPlans(plan).flatMap((framework) => {
        const service = framework.members[0]?.service;
        if (service === undefined || !("frameworkName" in service)) return [];
        const title = titleInSentence(framework.kind);
        return [{ ...framework, title, name: service.frameworkName, path: service.zookeeper.path }];
    });
}

/** @returns a refusal for each framework that is newer than Pulumi's state, which therefore lacks its passwords */
export function findUnrecorded(plan: SitePlan, resources: readonly StateResource[]): string[] {
    const recorded = new Set(resources.map(({ inputs }) => asObject(inputs?.["service"])["kind"]));
    // After a move, the state has a framework's password, but none of its servers.
    const names = new Set(resources.map(localName));
    const users = resources.flatMap(({ inputs }) => objectsIn(inputs?.["users"])).map(({ principal }) => principal);
    return listFrameworks(plan)
        .filter(
            ({ kind, stateOwner }) =>
                !recorded.has(kind) && !names.has(stateOwner.secret) && !users.includes(stateOwner.user),
        )
        .map(
            ({ title }) =>
                `Pulumi's state has no record of ${title}\n  fix: restore with the stack file from before it was added, then add it again and run up`,
        );
}

/** Our own frameworks learn their tasks from Mesos, so they need nothing but their id. */
export const isOwnFramework = ({ kind }: Framework): boolean => kind !== "marathon" && kind !== "metronome";

export const ownIdPath = ({ path }: Framework): string => `${path}/framework-id`;

export const readStoredId = (framework: Framework, nodes: NodeTree): string | undefined =>
    readFrameworkId(nodes, framework.path) ?? nodes.get(ownIdPath(framework))?.toString();

/** What the agents have under one framework id. */
export interface Footprint {
    readonly id: string;
    /** The active ones, newest first. */
    readonly tasks: readonly FoundTask[];
    /** E.g. "/db on bm4". */
    readonly volumes: readonly string[];
}

/** Newest first. */
const listTasks = ({ name }: Framework, { found }: AgentSurvey): FoundTask[] =>
    found
        .flatMap((inventory) => inventory.tasks)
        .filter((task) => task.framework.name === name)
        .sort((a, b) => b.since.localeCompare(a.since));

export function findFootprints(framework: Framework, agents: AgentSurvey): Footprint[] {
    const tasks = listTasks(framework, agents).filter(isActive);
    const volumes = (framework.kind === "marathon" ? agents.found : []).flatMap(({ agent, volumes: onAgent }) =>
        onAgent.map(({ id, labels }) => ({
            owner: labels[reservationLabels.framework],
            text: `${parseVolumeId(id).owner} on ${agent.hostname}`,
        })),
    );
    const ids = new Set([...tasks.map((task) => task.framework.id), ...volumes.flatMap(({ owner }) => owner ?? [])]);
    return Array.from(ids, (id) => ({
        id,
        tasks: tasks.filter((task) => task.framework.id === id),
        volumes: volumes.filter(({ owner }) => owner === id).map(({ text }) => text),
    }));
}

export interface IdentifiedFramework extends Framework {
    /** Undefined if neither the backup nor any agent knows it. */
    readonly id: string | undefined;
    /** Other ids under which it runs tasks, and which the restore tears down. */
    readonly twinIds: readonly string[];
    readonly differences: readonly Difference[];
}

function findLostWork({ kind, path }: Framework, tasks: readonly FoundTask[], { nodes }: Evidence): Difference[] {
    const restored = {
        kind,
        taskIds: tasks.map(({ id }) => id),
        hasNode: (node: string) => nodes.has(`${path}/${node}`),
    };
    return workloads
        .list()
        .flatMap((workload) => workload.findLostWork?.(restored) ?? [])
        .map((text) => ({ text }));
}

/** A cluster that has formed on emptied hosts runs the site's work a second time. */
function describeTwin(
    framework: Framework,
    twin: Footprint,
    own: Footprint | undefined,
    evidence: Evidence,
): Difference {
    const subject = `${framework.title}: also runs ${formatCount(twin.tasks.length, "task")} as ${twin.id}`;
    if (evidence.replace !== true)
        return { text: `${subject}; they would be left without a scheduler`, fix: "add --replace CLUSTER to end them" };
    const volumes = twin.volumes.length === 0 ? "" : `, and their volumes stay unused: ${twin.volumes.join(", ")}`;
    const text = `${subject}; they are ended${volumes}`;
    if ((twin.tasks.at(-1)?.since ?? "") < (own?.tasks.at(-1)?.since ?? ""))
        return { text, fix: "these are the older tasks: name a backup from before the loss with --backup" };
    const declared = new Set(listItems(evidence.work).map(({ id }) => id));
    const owners = framework.kind === "marathon" ? twin.tasks.flatMap(({ id }) => parseTaskId(id)?.owner ?? []) : [];
    const undeclared = [...new Set(owners)].filter((id) => !declared.has(id));
    return { text, fix: undeclared.length === 0 ? undefined : `add ${undeclared.join(", ")} to the repository` };
}

/** The id under which the framework has its tasks and volumes. It differs from the backup's if the framework was set up since. */
export function identifyFramework(framework: Framework, evidence: Evidence): IdentifiedFramework {
    const { nodes, agents } = evidence;
    const stored = readStoredId(framework, nodes);
    const footprints = findFootprints(framework, agents);
    const running = footprints.filter(({ tasks }) => tasks.length > 0);
    const own = footprints.find((footprint) => footprint.id === stored) ?? running[0];
    const id = own?.id ?? stored ?? listTasks(framework, agents)[0]?.framework.id;
    const active = own?.tasks ?? [];
    const twins = running.filter((footprint) => footprint !== own);
    const differences = [
        ...twins.map((twin) => describeTwin(framework, twin, own, evidence)),
        ...findLostWork(framework, active, evidence),
    ];
    if (id !== stored) {
        const isDoubtful = evidence.replace === true && stored !== undefined && agents.silent.length > 0;
        differences.unshift({
            text: `${framework.title}: set up since the backup; it gets its id back, with ${formatCount(active.length, "task")}`,
            fix: isDoubtful
                ? `start the agent on ${formatNames(agents.silent)}, which may have work of ${stored}`
                : undefined,
        });
    }
    return { ...framework, id, twinIds: evidence.replace === true ? twins.map((twin) => twin.id) : [], differences };
}
