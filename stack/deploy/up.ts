/** `pulumi up` with this process's terminal, as the work of a `deploy()`. */
import { firstLine } from "../../common/errors";
import { type RunContext, runContextEnv } from "../../common/runContext";
import { formatNames } from "../../common/wording";
import { nameOf } from "../../provider/urn";
import { type EngineArguments, hasFlag, readArguments } from "../engine/arguments";
import { says } from "../engine/formats";
import type { ForegroundResult, StackRun } from "../engine/run";
import { warn } from "../lock/hold";
import { PulumiStack, type StackState } from "../pulumiStack";
import type { Changes } from "./bulk";
import { describeChanges, EVENT_FILE_OPTION, openEventFile, readUpdates } from "./changeSummary";
import type { Outcome } from "./deploy";
import { clearCreations, listLeftovers, listPendingCreations, recordInterrupted } from "./interrupted";
import { prepareLargeUp } from "./largeUp";
import { composeMessage } from "./lastDeployment";

export interface UpOptions {
    readonly context?: RunContext;
    /** Whether the state's lock in this message of the engine may be removed. @default - that of a killed run on this machine */
    readonly isLockStale?: (message: string) => boolean;
    /** The run is often killed, so even a stack without hosts must record each step. @default false */
    readonly recordsEachStep?: boolean;
    /** What the caller's own preview has found. */
    readonly changes?: Changes;
}

interface UpRun extends UpOptions, Pick<StackRun, "run"> {
    readonly stack: PulumiStack;
    readonly isLockLost: () => boolean;
}

/** With more, a stack without hosts is written only at the end: see `checkpointEnv`. */
const FEW_RESOURCES = 100;

export const isTargeted = ({ options }: EngineArguments): boolean =>
    options.some((word) => /^(-[defjryQ]*[tx]|--target|--exclude(=|$))/.test(word));

/** Outside a terminal, it leaves out the stack's outputs and ends with a summary, unless it prints JSON. */
export async function runUp(
    args: readonly string[],
    { stack, run, isLockLost, ...options }: UpRun,
): Promise<Outcome & ForegroundResult> {
    const given = readArguments(args);
    const isPiped = !process.stdout.isTTY && !hasFlag(given, "--json", "j");
    const isRefreshed = hasFlag(given, "--refresh", "r");
    // The engine itself reports a state that cannot be read.
    const before = await stack.exportState().then(
        (state): StackState => state ?? { resources: [], text: "" },
        () => undefined,
    );
    const recovery = await stack.passStaleLock(
        () => recordInterrupted(stack, before, isRefreshed),
        options.isLockStale,
    );
    if (says(recovery.stderr, "lockedState") || isLockLost()) return { ...recovery, hasSucceeded: false };
    if (recovery.code !== 0) warn("that could not be read; to find what is left of it, run up with --refresh");
    const leftovers = isTargeted(given) ? [] : listLeftovers(before).map(({ urn }) => nameOf(urn));
    if (leftovers.length > 0)
        warn(
            `an interrupted run was creating ${formatNames(leftovers)}; this run removes those that are no longer declared`,
        );

    const context = { ...options.context, interrupted: listPendingCreations(before).map(({ urn }) => urn) };
    // Of a repeated option the last one counts, so the user's own stay.
    const own = isPiped ? args.toSpliced(1, 0, "--suppress-outputs") : args;
    const prepared =
        before &&
        (await prepareLargeUp(own, { ...options, stack, run, isLockLost, state: before, env: runContextEnv(context) }));
    if (prepared?.kind === "ended") return { ...prepared.result, hasSucceeded: false };
    const bulk = prepared?.bulk;
    const env = runContextEnv({ ...context, bulk });
    const count = before?.resources.length ?? 0;
    if (bulk !== undefined) env["PULUMI_SKIP_CHECKPOINTS"] = "true";
    else if (options.recordsEachStep === true || (count > 0 && count < FEW_RESOURCES))
        env["PULUMI_SKIP_CHECKPOINTS"] = process.env["PULUMI_SKIP_CHECKPOINTS"];
    const added = [`--message=${await composeMessage(stack.folder)}`, ...(prepared?.added ?? [])];
    const hasOwnLog = given.options.some((option) => option.startsWith("--event-log"));
    const file = isPiped && (isRefreshed || bulk !== undefined) && !hasOwnLog ? openEventFile() : undefined;
    if (file !== undefined) {
        added.push(EVENT_FILE_OPTION);
        env["PULUMI_DEBUG_COMMANDS"] = "true";
    }
    const result = await stack.passStaleLock(
        () => run(own.toSpliced(1, 0, ...added), { env, file, keepsErrors: true }),
        options.isLockStale,
    );
    const updated = file === undefined ? undefined : await readUpdates(file);

    const state = isLockLost() ? undefined : await stack.exportState().catch(() => undefined);
    if (isPiped && before && state) process.stdout.write(describeChanges(before.resources, state.resources, updated));
    const outcome = { ...result, hasSucceeded: result.code === 0 };
    if (!outcome.hasSucceeded || state === undefined || isTargeted(given)) return { ...outcome, state };
    try {
        return (await clearCreations(stack, state)) ? outcome : { ...outcome, state };
    } catch (error) {
        process.stderr.write(`error: ${firstLine(error)}\n`);
        return { ...outcome, code: 1 };
    }
}
