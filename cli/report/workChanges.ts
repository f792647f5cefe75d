/** Changes of apps, jobs and operator settings, as the provider describes them. */
import { formatCount } from "../text";
import { workEffect } from "./providerMessages";
import type { Step } from "./steps";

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

const defaultVerdicts: Readonly<Record<Step["change"], string>> = {
    same: "stays",
    create: "is new",
    update: "changes",
    delete: "is deleted",
    replace: "is replaced",
};

function idOf(step: Step): string {
    const inputs = step.after?.inputs ?? step.before?.inputs ?? {};
    const definition = { ...definitionOf(step, "before"), ...definitionOf(step, "after") };
    const id = definition["id"] ?? inputs["groupId"] ?? inputs["role"];
    return typeof id === "string" ? id : step.name;
}

/** Finds the provider's description of the change, without the id in front of it. */
function findVerdict(id: string, messages: readonly string[]): string | undefined {
    return messages
        .flatMap((message) => message.split("\n"))
        .find((line) => line.startsWith(`${id}: `) && workEffect.test(line))
        ?.slice(id.length + 2);
}

/** @returns undefined for a step that changes none of these */
export function workChange(step: Step): WorkChange | undefined {
    const { type, change, paths, messages } = step;
    const what = titles[type];
    if (what === undefined || change === "same") return undefined;
    const id = idOf(step);
    const verdict = findVerdict(id, messages);
    const work = { what, id, change, fields: paths.map((path) => path.replace(/^definition\./, "")) };
    if (what !== "app" && what !== "pod")
        return { ...work, verdict: verdict ?? defaultVerdicts[change], tasks: 0, losesVolumes: false };
    const definition = definitionOf(step, "before");
    const isRemoved = change === "delete" || change === "replace";
    const running = countInstances(definition);
    const tasks = isRemoved ? running : Number(/(?:restarts|kills) (\d+) task/.exec(verdict ?? "")?.[1] ?? 0);
    const deleted = change === "delete" ? `is deleted: ends ${formatCount(running, "task")}` : undefined;
    return {
        ...work,
        verdict: deleted ?? verdict ?? defaultVerdicts[change],
        tasks,
        losesVolumes: isRemoved && hasPersistentVolumes(definition),
    };
}
