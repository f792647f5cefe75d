/** Changes of apps, jobs and operator settings. */
import { isDeepStrictEqual } from "node:util";
import type { App } from "../../definitions/marathon";
import { canExceedCount, hasHealthCheck, upgradeLimitsOf } from "../../definitions/marathon/upgrade";
import { isOwnerGroup } from "../../clients/marathon/owners";
import { formatCount } from "../../common/wording";
import { identifyWork } from "../../provider/resources/sameWork";
import type { Step } from "../../stack/preview/steps";

export interface WorkChange {
    readonly what: string;
    readonly id: string;
    readonly change: Step["change"];
    /** Such as `restarts 4 tasks: container.docker.image`. */
    readonly verdict: string;
    /** Number of tasks that end. */
    readonly tasks: number;
    /** Paths of changed fields, without their values, which may be secret. */
    readonly fields: readonly string[];
    readonly losesVolumes: boolean;
    /** Its old tasks end only as new ones become healthy, and some always serve. @default false */
    readonly isRolling?: true;
}

const titles: Readonly<Record<string, string>> = {
    "mesos:index:MarathonApp": "app",
    "mesos:index:MarathonPod": "pod",
    "mesos:index:MarathonGroup": "group",
    "mesos:index:MetronomeJob": "job",
    "mesos:index:MetronomeSchedule": "schedule",
    "mesos:index:MesosQuota": "quota",
    "mesos:index:MesosWeight": "weight",
    "mesos:index:MesosMaintenance": "maintenance",
    "mesos:index:MesosReservation": "reservation",
};

type Definition = Readonly<Record<string, unknown>>;

export function definitionOf(step: Pick<Step, "before" | "after">, side: "before" | "after"): Definition | undefined {
    const definition = step[side]?.inputs?.["definition"];
    return typeof definition === "object" && definition !== null ? (definition as Definition) : undefined;
}

/** The number of instances of an app or pod. */
export function countInstances(definition: Definition | undefined): number {
    if (definition === undefined) return 0;
    const scaling = definition["scaling"] as Definition | undefined;
    const count = definition["instances"] ?? scaling?.["instances"] ?? 1;
    return typeof count === "number" ? count : 1;
}

const hasPersistentVolumes = (definition: Definition | undefined): boolean =>
    JSON.stringify(definition?.["container"] ?? definition?.["volumes"] ?? null).includes('"persistent"');

/** Without room for one more instance, `up` stops one first. */
function keepsServing(definition: Definition | undefined): boolean {
    if (definition === undefined) return false;
    const app = definition as App;
    const hasRoom = upgradeLimitsOf(app).extra > 0 && canExceedCount(app);
    return hasHealthCheck(app) && upgradeLimitsOf(app).minHealthy > 0 && (hasRoom || countInstances(app) > 1);
}

const defaultVerdicts: Readonly<Record<Step["change"], string>> = {
    same: "stays",
    create: "is new",
    update: "changes",
    delete: "is deleted",
    replace: "is replaced",
};

function idOf(step: Step): string {
    // The resource is named after the job. A schedule's own id says nothing, and is usually the default.
    if (titles[step.type] === "schedule") return step.name;
    const inputs = step.after?.inputs ?? step.before?.inputs ?? {};
    const definition = { ...definitionOf(step, "before"), ...definitionOf(step, "after") };
    const id = definition["id"] ?? inputs["groupId"] ?? inputs["role"];
    return typeof id === "string" ? id : step.name;
}

function listKeys({ type }: Step, state: Step["before"]): string[] {
    if (titles[type] === undefined || !state?.id) return [];
    return identifyWork(state.id, state.inputs ?? {}).map((key) => `${type} ${key}`);
}

/** The new resource is compared with the old one, not with nothing. */
function toRenaming(created: Step, { before }: Step): Step {
    const isSame = isDeepStrictEqual(before?.inputs, created.after?.inputs);
    const text = "is renamed: nothing restarts";
    // The plugin's own verdict comes first, if it has one.
    const facts = [
        ...created.facts,
        ...(isSame ? [{ kind: "workEffect", restartedTasks: 0, text, message: text } as const] : []),
    ];
    return { ...created, change: "update", before, facts };
}

/** Leaves out the deletions that the plugin skips, because another resource declares the same app, job or setting. */
export function mergeRenamings(steps: readonly Step[]): readonly Step[] {
    const deleted = steps.filter(({ change }) => change === "delete");
    if (deleted.length === 0) return steps;
    const declared = new Map(steps.flatMap((step) => listKeys(step, step.after).map((key) => [key, step] as const)));
    const replaced = new Map<Step, Step | undefined>();
    for (const old of deleted) {
        const heir = listKeys(old, old.before)
            .map((key) => declared.get(key))
            .find(Boolean);
        if (heir !== undefined) replaced.set(old, undefined);
        if (heir?.change === "create") replaced.set(heir, toRenaming(heir, old));
    }
    return steps.flatMap((step) => (replaced.has(step) ? (replaced.get(step) ?? []) : step));
}

/** @returns undefined for a step that changes none of these */
export function workChange(step: Step): WorkChange | undefined {
    const { type, change, paths, facts } = step;
    const what = titles[type];
    if (what === undefined || change === "same") return undefined;
    const id = idOf(step);
    const work = { what, id, change, fields: paths.map((path) => path.replace(/^definition\./, "")) };
    const effect = facts.find((fact) => fact.kind === "workEffect");
    if (isOwnerGroup(id))
        return { ...work, fields: [], verdict: "records which apps this stack owns", tasks: 0, losesVolumes: false };
    if (change === "delete" && step.before?.retainOnDelete === true)
        return { ...work, verdict: "leaves this stack, and keeps running", tasks: 0, losesVolumes: false };
    if (what !== "app" && what !== "pod")
        return { ...work, verdict: effect?.text ?? defaultVerdicts[change], tasks: 0, losesVolumes: false };
    const definition = definitionOf(step, "before");
    const isRemoved = change === "delete" || change === "replace";
    const running = countInstances(definition);
    const tasks = isRemoved ? running : (effect?.restartedTasks ?? 0);
    const deleted = change === "delete" ? `is deleted: ends ${formatCount(running, "task")}` : undefined;
    return {
        ...work,
        verdict: deleted ?? effect?.text ?? defaultVerdicts[change],
        tasks,
        losesVolumes: isRemoved && hasPersistentVolumes(definition),
        isRolling: (tasks > 0 && !isRemoved && keepsServing(definitionOf(step, "after"))) || undefined,
    };
}
