/** What the phases of a manager mean for its campaign: the state, and the actions that apply. */
import { basename } from "node:path";
import type { Action } from "../../../clients/batch/types";
import type { State, Status } from "./api";
import type { Phase, Progress, Target } from "./manager";

export const STATE_OF_PHASE: Readonly<Record<Exclude<Phase, "ended">, State>> = {
    held: "checking",
    probing: "checking",
    verifying: "checking",
    auditing: "checking",
    running: "running",
    paused: "paused",
    hopeless: "paused",
    cancelled: "cancelled",
    refused: "failed",
};

const ACTIONS_OF_PHASE: Readonly<Record<Phase, readonly Action[]>> = {
    held: ["pause", "cancel"],
    probing: ["pause", "cancel"],
    verifying: ["cancel"],
    auditing: [],
    running: ["pause", "cancel"],
    paused: ["resume", "cancel"],
    hopeless: ["resume", "cancel"],
    cancelled: ["resume"],
    refused: ["retry", "cancel"],
    ended: ["verify"],
};

/** @param isRefused its requirements are not met, or its manager keeps crashing */
export function listActions(progress: Progress | undefined, isRefused: boolean): Action[] {
    if (progress === undefined) return isRefused ? ["retry"] : [];
    const { phase, tasks, summary } = progress;
    const canRetry = isRefused || tasks.failed > 0 || (summary?.strays.length ?? 0) > 0;
    const actions = new Set<Action>([...(canRetry ? ["retry" as const] : []), ...ACTIONS_OF_PHASE[phase]]);
    if (tasks.waiting + tasks.running === 0) actions.delete("pause");
    return [...actions];
}

/** Scripts may repeat a request, so these succeed. They are no part of the history. */
export function changesNothing(action: Action, progress: Progress | undefined, isRefused: boolean): boolean {
    if (action === "pause") return progress?.phase === "paused";
    if (action === "cancel") return progress?.phase === "cancelled";
    return action !== "verify" && !listActions(progress, isRefused).includes(action);
}

export interface ActionRequest extends Target {
    /** The folder's name of the run for which it is meant. Without a task, `state` is that of the campaign. @default - the current one */
    readonly run?: string | undefined;
    readonly by: string;
    readonly reason?: string | undefined;
}

/** @returns what has changed since the request's page was shown. The manager checks the state of a task. */
export function findChange({ task, state, run }: ActionRequest, now: Status): string | undefined {
    if (run !== undefined && run !== basename(now.run)) return "The campaign has gone on to another run.";
    if (task !== undefined || state === undefined || state === now.state) return undefined;
    return `The campaign's state is now ${now.state}, and no longer ${state}.`;
}
