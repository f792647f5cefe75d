/** `pulumi up` with this process's terminal, as the work of a `deploy()`. */
import type { ExportedState } from "../../clients/pulumiState";
import { firstLine } from "../../common/errors";
import { type RunContext, runContextEnv } from "../../common/runContext";
import { formatNames } from "../../common/wording";
import { nameOf } from "../../provider/urn";
import { type EngineArguments, hasFlag, readArguments } from "../engine/arguments";
import { says } from "../engine/formats";
import type { ForegroundResult, StackRun } from "../engine/run";
import { warn } from "../lock/hold";
import { PulumiStack } from "../pulumiStack";
import { describeChanges, openEventFile, readUpdates } from "./changeSummary";
import type { Outcome } from "./deploy";
import { clearCreations, listLeftovers, listPendingCreations, recordInterrupted } from "./interrupted";
import { composeMessage } from "./lastDeployment";

export interface UpOptions {
    readonly context?: RunContext;
    /** Whether the state's lock in this message of the engine may be removed. @default - that of a killed run on this machine */
    readonly isLockStale?: (message: string) => boolean;
    /** The run is often killed, so the engine must record each step, however many resources there are. @default false */
    readonly recordsEachStep?: boolean;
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
        (state): ExportedState => state ?? { resources: [] },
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

    const env = runContextEnv({ ...options.context, interrupted: listPendingCreations(before).map(({ urn }) => urn) });
    const count = before?.resources.length ?? 0;
    if (options.recordsEachStep === true || (count > 0 && count < FEW_RESOURCES))
        env["PULUMI_SKIP_CHECKPOINTS"] = process.env["PULUMI_SKIP_CHECKPOINTS"];
    // Of a repeated option the last one counts, so the user's own stay.
    const added = [`--message=${await composeMessage(stack.folder)}`, ...(isPiped ? ["--suppress-outputs"] : [])];
    const hasOwnLog = given.options.some((option) => option.startsWith("--event-log"));
    const file = isPiped && isRefreshed && !hasOwnLog ? openEventFile() : undefined;
    if (file !== undefined) {
        added.push("--event-log=/dev/fd/3");
        env["PULUMI_DEBUG_COMMANDS"] = "true";
    }
    const result = await stack.passStaleLock(
        () => run(args.toSpliced(1, 0, ...added), { env, file, keepsErrors: true }),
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
