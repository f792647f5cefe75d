/** The one runner of `pulumi up`, whoever starts it: a user, a pipeline, the autoscaler or a rescue. */
import { firstLine } from "../../common/errors";
import { type RunContext, runContextEnv } from "../../common/runContext";
import type { ForegroundResult, StackRun } from "../engine/run";
import type { StackCommands, StackState } from "../engine/stackCommands";
import type { Changes } from "./bulk";
import { describeChanges, EVENT_FILE_OPTION, noteUpdate, openEventFile, readUpdates } from "./changeSummary";
import type { UpRequest } from "./deployment";
import { type RunEnd, runInView, type UpDisplay } from "./display";
import { announceLeftovers, clearCreations, listPendingCreations, recover, type Recovery } from "./interrupted";
import { composeMessage } from "./lastDeployment";
import { prepareUp } from "./prepareUp";

export interface UpOptions {
    readonly context?: RunContext;
    /** Whether the state's lock in this message of the engine may be removed. @default - that of a killed run on this machine */
    readonly isLockStale?: (message: string) => boolean;
    /** What the caller's own preview has found. */
    readonly changes?: Changes;
}

interface UpRun extends UpOptions, Pick<StackRun, "run"> {
    readonly stack: StackCommands;
    readonly display?: UpDisplay | undefined;
    readonly isLockLost: () => boolean;
    /** The caller reads the engine's output, so nothing is added to it. @default false */
    readonly isCaptured?: boolean;
}

export interface UpResult extends ForegroundResult {
    /** The update itself, even if the removal of leftovers fails afterwards. */
    readonly hasSucceeded: boolean;
    /** The state afterwards. @default - it is not known */
    readonly state?: StackState | undefined;
}

interface EndedEngine extends UpResult {
    /** For the display. @default - the engine has not started the update */
    readonly end?: Omit<RunEnd, "hasSucceeded">;
}

/**
 * What a killed run has begun is recorded before the update, and what it has left is removed afterwards. Outside a terminal, the stack's
 * outputs are left out and a summary ends the run, unless it prints JSON.
 */
export async function runUp(deployment: UpRequest, up: UpRun): Promise<UpResult> {
    const { stack, display, isLockStale } = up;
    const recovery = await stack.passStaleLock(() => recover(stack, deployment), isLockStale);
    const { code, stderr, before } = recovery;
    if (code !== 0) return { code, stderr, hasSucceeded: false };
    const mayClear = !deployment.isTargeted && listPendingCreations(before).length > 0;
    if (mayClear) announceLeftovers(before);
    const { end, ...ended } = await runEngine(deployment, up, recovery);
    const result = mayClear && ended.hasSucceeded ? await removeLeftovers(stack, ended) : ended;
    if (end !== undefined) await display?.showEnd({ ...end, hasSucceeded: result.code === 0 });
    return result;
}

async function removeLeftovers(stack: StackCommands, result: UpResult): Promise<UpResult> {
    try {
        const { state } = result;
        return state !== undefined && (await clearCreations(stack, state)) ? { ...result, state: undefined } : result;
    } catch (error) {
        const message = `error: ${firstLine(error)}\n`;
        process.stderr.write(message);
        return { ...result, state: undefined, code: 1, stderr: result.stderr + message };
    }
}

async function runEngine(
    deployment: UpRequest,
    { stack, run, isLockLost, isCaptured = false, ...options }: UpRun,
    { before, context: recovered, ...recovery }: Recovery,
): Promise<EndedEngine> {
    const { args, isRefreshed } = deployment;
    const { display } = options;
    const isPiped = !process.stdout.isTTY && !deployment.printsJson && !isCaptured;
    if (isLockLost()) return { ...recovery, hasSucceeded: false };
    const context = { ...options.context, ...recovered };
    // Of a repeated option the last one counts, so the user's own stay.
    const own = isPiped ? args.toSpliced(1, 0, "--suppress-outputs") : args;
    const prepared = await prepareUp(
        { ...deployment, args: own, isPlain: deployment.isPlain && !isCaptured },
        { ...options, stack, run, isLockLost, state: before, env: runContextEnv(context) },
    );
    if (prepared.kind === "ended") return { ...prepared.result, hasSucceeded: false };
    const { bulk } = prepared;
    const env = runContextEnv({ ...context, bulk });
    if (bulk !== undefined) env["PULUMI_SKIP_CHECKPOINTS"] = "true";
    const added = [`--message=${await composeMessage(stack.folder)}`, ...prepared.added];
    const file =
        isPiped && (isRefreshed || bulk !== undefined) && !deployment.hasEventLog ? openEventFile() : undefined;
    if (file !== undefined) {
        added.push(EVENT_FILE_OPTION);
        env["PULUMI_DEBUG_COMMANDS"] = "true";
    }
    const all = own.toSpliced(1, 0, ...added);
    const shown = new Set<string>();
    const start = (): Promise<ForegroundResult> =>
        display === undefined
            ? run(all, { env, file, keepsErrors: true })
            : runInView({ run, args: ["up", "--yes", ...all.slice(1)], env }, display.openView("update"), (event) =>
                  noteUpdate(event, shown),
              );
    const result = await stack.passStaleLock(start, options.isLockStale);
    const updated = file === undefined ? undefined : await readUpdates(file);

    const needsState = !isCaptured || listPendingCreations(before).length > 0;
    const state = isLockLost() || !needsState ? undefined : await stack.exportState().catch(() => undefined);
    if (isPiped && before && state) process.stdout.write(describeChanges(before.resources, state.resources, updated));
    const changes = display && state && describeChanges(before?.resources ?? [], state.resources, shown);
    return { ...result, hasSucceeded: result.code === 0, state, end: { changes, resources: state?.resources ?? [] } };
}
