/** One piece of a site's work, as `status` lists it and `why` explains it. */
import type { WorkState } from "../../../site/workloads/work";

export interface WorkItem extends WorkState {
    /** "app", "pod", "job", "quota", "alert", "orphan", or what a workload calls its work. */
    readonly kind: string;
    readonly name: string;
    /** Another name by which `why` finds it. @default - none */
    readonly alias?: string | undefined;
}

/** Apps, pods and jobs have names of their own. */
export const isDefinition = ({ kind }: Pick<WorkItem, "kind">): boolean => ["app", "pod", "job"].includes(kind);

/** The name with which `why` finds exactly this item: `/shop/web`, `production/pilot`. */
export const fullNameOf = (item: Pick<WorkItem, "kind" | "name">): string =>
    isDefinition(item) ? item.name : `${item.kind}/${item.name}`;

/** Causes are left to `why`: they quote the output of tasks, which not every reader of a status may see. */
export type ShownItem = Omit<WorkItem, "causes" | "project">;

export function hideCauses({ kind, name, state, text, problem, progress, lostOn }: WorkItem): ShownItem {
    return { kind, name, state, text, problem, progress, lostOn };
}
