/** The frameworks that the site runs, and their ids. */
import { readFrameworkId } from "../../../clients/marathon/storage/layout";
import { type FoundTask, isActive } from "../../../clients/mesos/inventory";
import { asObject } from "../../../common/json";
import type { SchedulerPlan, SitePlan } from "../../../site/plan/types";
import { titleInSentence } from "../../../site/serviceKinds";
import { listSchedulerPlans, workloads } from "../../../site/workloads/workload";
import { formatCount } from "../../text";
import type { StateResource } from "../pulumiStack";
import type { Difference, Evidence } from "./evidence";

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
    return listFrameworks(plan)
        .filter(({ kind }) => !recorded.has(kind))
        .map(
            ({ title }) =>
                `Pulumi's state does not know ${title}\n  fix: restore with the stack file from before it was added, then add it again and run up`,
        );
}

/** Our own frameworks learn their tasks from Mesos, so they need nothing but their id. */
export const isOwnFramework = ({ kind }: Framework): boolean => kind !== "marathon" && kind !== "metronome";

export const ownIdPath = ({ path }: Framework): string => `${path}/framework-id`;

export interface IdentifiedFramework extends Framework {
    /** Undefined if neither the backup nor any agent knows it. */
    readonly id: string | undefined;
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

/** The id under which the framework's tasks run. It differs from the backup's if the framework was set up since. */
export function identifyFramework(framework: Framework, evidence: Evidence): IdentifiedFramework {
    const { nodes, agents } = evidence;
    const stored = readFrameworkId(nodes, framework.path) ?? nodes.get(ownIdPath(framework))?.toString();
    const tasks = agents.found
        .flatMap((inventory) => inventory.tasks)
        .filter((task) => task.framework.name === framework.name)
        .sort((a, b) => b.since.localeCompare(a.since));
    const active = tasks.filter(isActive);
    const isCurrent = active.some((task) => task.framework.id === stored);
    const id = isCurrent ? stored : (active[0]?.framework.id ?? stored ?? tasks[0]?.framework.id);
    const differences = findLostWork(framework, active, evidence);
    if (id !== stored)
        differences.unshift({
            text: `${framework.title}: set up since the backup; it gets its id back, with ${formatCount(active.length, "task")}`,
        });
    return { ...framework, id, differences };
}
