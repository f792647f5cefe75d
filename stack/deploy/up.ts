/**
 * The one runner of `pulumi up`, whoever starts it: a user, a pipeline, the autoscaler or a rescue. `deploy()` surrounds it with the site's
 * lock, the comparison of the checkout, and the backup of the state.
 */
import { firstLine } from "../../common/errors";
import { type BulkRun, type RunContext, runContextEnv } from "../../common/runContext";
import { warn } from "../../common/warn";
import { formatNames } from "../../common/wording";
import type { ForegroundResult, StackRun } from "../engine/run";
import { DEPLOYMENT_SEC, type StackCommands, type StackState } from "../engine/stackCommands";
import { askLine, isInTerminal } from "../passphrase";
import { type Changes, declaresManyApps, isLargeSite, markResources, planWrites } from "./bulk";
import { describeChanges, EVENT_FILE_OPTION, noteUpdate, openEventFile, readUpdates } from "./changeSummary";
import type { UpRequest } from "./deployment";
import { runInView, type UpDisplay } from "./display";
import { announceLeftovers, clearCreations, listPendingCreations, recover } from "./interrupted";
import { composeMessage } from "./lastDeployment";
import { previewsAllSteps, showPreview, type ShownPreview } from "./upPreview";

type Phase = (up: UpRun) => Promise<void> | void;

/** The run ends after the first of these that fails. */
const PREPARATION: readonly Phase[] = [recoverKilledRun, preview, warnOfSlowWrites, askToUpdate, markForBulk];
const DEPLOYMENT: readonly Phase[] = [update, summarize, removeLeftovers, showEnd];

export interface UpOptions {
    readonly context?: RunContext;
    /** Whether the state's lock in this message of the engine may be removed. @default - that of a killed run on this machine */
    readonly isLockStale?: (message: string) => boolean;
    /** What the caller's own preview has found. */
    readonly changes?: Changes;
}

interface UpSettings extends UpOptions, Pick<StackRun, "run"> {
    readonly stack: StackCommands;
    readonly display?: UpDisplay | undefined;
    readonly isLockLost: () => boolean;
    /** The caller reads the engine's output, so nothing is added to it. @default false */
    readonly isCaptured?: boolean;
    /** The stack's history has this checkout already, so a run without changes need not be recorded. @default false */
    readonly isRecorded?: boolean;
}

export interface UpResult extends ForegroundResult {
    /** The update itself, even if the removal of leftovers fails afterwards. */
    readonly hasSucceeded: boolean;
    /** The state afterwards. @default - it is not known */
    readonly state?: StackState | undefined;
}

/** What the phases share. Each mutable field is set by one phase, for the later ones. */
interface UpRun extends Omit<UpSettings, "changes" | "context">, UpRequest {
    /** The output goes to a log, which gets a summary in place of the stack's outputs. */
    readonly isLogged: boolean;
    context: RunContext;
    /** Undefined if the state cannot be read. */
    before?: StackState | undefined;
    /** Many hosts or apps may be changed in bulk. */
    isLarge: boolean;
    /** Undefined if the engine itself previews and asks. */
    previewed?: Pick<ShownPreview, "changes" | "isCurrent" | "showDetails">;
    bulk?: { readonly run: BulkRun; readonly targets: readonly string[] };
    /** The state after the update; undefined if it cannot be read. */
    after?: StackState | undefined;
    /** URNs of the updates that have succeeded, if the state cannot tell. */
    updated?: ReadonlySet<string> | undefined;
    /** That of the engine's last command. */
    result: ForegroundResult;
    /** The update itself. */
    hasSucceeded: boolean;
    /** The removal of leftovers has changed the state after the update. */
    isAfterOutdated: boolean;
}

const REFUSED: ForegroundResult = { code: 1, stderr: "" };
const APPROVED = ["--yes", "--skip-preview"];

export async function runUp(deployment: UpRequest, { changes, ...request }: UpSettings): Promise<UpResult> {
    const isLogged = !process.stdout.isTTY && !deployment.printsJson && request.isCaptured !== true;
    const up: UpRun = {
        ...request,
        ...deployment,
        // Of a repeated option the last one counts, so the user's own stay.
        args: isLogged ? deployment.args.toSpliced(1, 0, "--suppress-outputs") : deployment.args,
        isPlain: deployment.isPlain && request.isCaptured !== true,
        isLogged,
        context: request.context ?? {},
        isLarge: false,
        previewed: changes && { changes, isCurrent: false, showDetails: () => true },
        result: { code: 0, stderr: "" },
        hasSucceeded: false,
        isAfterOutdated: false,
    };
    for (const phase of PREPARATION) {
        await phase(up);
        const { code, stderr } = up.result.code === 0 && up.isLockLost() ? REFUSED : up.result;
        if (code !== 0) return { code, stderr, hasSucceeded: false };
    }
    for (const phase of DEPLOYMENT) await phase(up);
    const { result, hasSucceeded, isAfterOutdated, after } = up;
    return { code: result.code, stderr: result.stderr, hasSucceeded, state: isAfterOutdated ? undefined : after };
}

/** Records what a killed run has begun. */
async function recoverKilledRun(up: UpRun): Promise<void> {
    const recovery = await up.stack.passStaleLock(() => recover(up.stack, up), up.isLockStale);
    up.result = recovery;
    up.before = recovery.before;
    up.context = { ...up.context, ...recovery.context };
    if (recovery.code === 0 && !up.isTargeted) announceLeftovers(up.before);
}

/**
 * Previews in the engine's place where the rest of the run depends on the result: for our display; on a large site, because how often the
 * state is written is fixed when the engine starts; and if there may be nothing to do.
 */
async function preview(up: UpRun): Promise<void> {
    const { stack, before, display, isPlain } = up;
    const mayMark = before !== undefined && isPlain && process.env["PULUMI_SKIP_CHECKPOINTS"] === undefined;
    up.isLarge = mayMark && (isLargeSite(before) || declaresManyApps(stack));
    const mayBeCurrent =
        up.isRecorded === true &&
        (up.isLogged || display !== undefined) &&
        !up.isRefreshed &&
        !up.hasMessage &&
        previewsAllSteps(stack.folder);
    // The engine refuses a run that it cannot ask about.
    const canStart = up.isApproved || (isInTerminal() && up.isInteractive);
    if (!isPlain || !canStart || !(up.isLarge || display !== undefined || mayBeCurrent)) {
        up.previewed = undefined;
        return;
    }
    if (up.previewed !== undefined) return;
    if (up.skipsPreview) {
        if (up.isLarge)
            warn(
                "without a preview, the whole state is written twice for each changed host or app; if many of them change, leave out --skip-preview",
            );
        return;
    }
    const shown = await showPreview({ ...up, state: before, mayBeCurrent });
    up.result = shown;
    up.previewed = shown;
}

function warnOfSlowWrites({ isLarge, previewed, before }: UpRun): void {
    const plan = isLarge && previewed && before ? planWrites(previewed.changes, before) : undefined;
    if (plan?.kind === "eachStep" && plan.obstacles.length > 0)
        warn(
            `the whole state is written twice for each changed host or app, because this run also changes ${formatNames(plan.obstacles.map(({ name }) => name))}\n` +
                "  fix: for a faster run, deploy those changes separately (docs/large-sites.md)",
        );
}

async function askToUpdate(up: UpRun): Promise<void> {
    if (up.previewed === undefined || up.previewed.isCurrent || up.isApproved) return;
    const answer = (await askLine("Do you want to perform this update? [y/N/details] ")).trim();
    if (/^y(es)?$/i.test(answer)) return;
    if (/^d(etails)?$/i.test(answer) && (await up.previewed.showDetails())) return askToUpdate(up);
    process.stderr.write("confirmation declined, not proceeding with the update\n");
    up.result = REFUSED;
}

/** Marks the hosts and apps that can be changed with one write of the state; see `bulk.ts`. */
async function markForBulk(up: UpRun): Promise<void> {
    const { stack, before, previewed } = up;
    if (!up.isLarge || previewed === undefined || before === undefined) return;
    let { changes } = previewed;
    if (planWrites(changes, before).kind === "eachStep" && before.pending === undefined) return;
    // A recovery, or a command that takes no lock, may have changed the state since the preview.
    let state = await stack.exportState();
    let plan = planWrites(changes, state ?? { resources: [] });
    if (plan.kind === "prelude" && !up.isLockLost()) {
        const { targets } = plan;
        up.result = await runEngine(up, [...APPROVED, ...targets]);
        if (up.result.code !== 0) return;
        changes = { ...changes, steps: changes.steps.filter(({ urn }) => !targets.includes(`--target=${urn}`)) };
        state = await stack.exportState();
        plan = planWrites(changes, state ?? { resources: [] });
    }
    if (state === undefined || plan.kind !== "bulk" || up.isLockLost()) return;
    const input = markResources(state.text, plan.run, plan.intended);
    const options = { input, timeoutSec: DEPLOYMENT_SEC, showErrors: true };
    up.result = await stack.passStaleLock(() => stack.tryCommand(["stack", "import"], options), up.isLockStale);
    up.bulk = plan;
}

/** @param shown gets the URNs of the updates that the display has seen */
async function runEngine(up: UpRun, added: readonly string[], file?: number, shown = new Set<string>()) {
    const { stack, run, display, bulk } = up;
    const env = runContextEnv({ ...up.context, bulk: bulk?.run });
    if (bulk !== undefined) env["PULUMI_SKIP_CHECKPOINTS"] = "true";
    if (file !== undefined) env["PULUMI_DEBUG_COMMANDS"] = "true";
    const args = up.args.toSpliced(1, 0, `--message=${await composeMessage(stack.folder)}`, ...added);
    const start = (): Promise<ForegroundResult> =>
        display === undefined
            ? run(args, { env, file, keepsErrors: true })
            : runInView({ run, args: ["up", "--yes", ...args.slice(1)], env }, display.openView("update"), (event) =>
                  noteUpdate(event, shown),
              );
    return stack.passStaleLock(start, up.isLockStale);
}

/** Runs the engine, unless the preview has found that it would record the same state again. */
async function update(up: UpRun): Promise<void> {
    const { previewed, bulk, before } = up;
    if (previewed?.isCurrent === true) {
        up.after = before;
        up.hasSucceeded = true;
        if (up.isLogged) process.stdout.write("Nothing to update.\n");
        return;
    }
    const added = [...(previewed === undefined ? [] : APPROVED), ...(bulk?.targets ?? [])];
    // A refresh and the marks modify resources too, so the summary needs the engine's events.
    const file = up.isLogged && (up.isRefreshed || bulk) && !up.hasEventLog ? openEventFile() : undefined;
    const shown = up.display && new Set<string>();
    up.result = await runEngine(up, file === undefined ? added : [...added, EVENT_FILE_OPTION], file, shown);
    up.hasSucceeded = up.result.code === 0;
    up.updated = file === undefined ? shown : await readUpdates(file);
    const needsState = !up.isLockLost() && (up.isCaptured !== true || listPendingCreations(before).length > 0);
    up.after = needsState ? await up.stack.exportState().catch(() => undefined) : undefined;
}

function summarize({ isLogged, before, after, updated }: UpRun): void {
    if (isLogged && before && after) process.stdout.write(describeChanges(before.resources, after.resources, updated));
}

/** After an update of the whole stack, what a killed run was creating is no longer declared. */
async function removeLeftovers(up: UpRun): Promise<void> {
    const { hasSucceeded, before, after } = up;
    if (up.isTargeted || !hasSucceeded || after === undefined || listPendingCreations(before).length === 0) return;
    try {
        up.isAfterOutdated = await clearCreations(up.stack, after);
    } catch (error) {
        const message = `error: ${firstLine(error)}\n`;
        process.stderr.write(message);
        up.isAfterOutdated = true;
        up.result = { code: 1, stderr: up.result.stderr + message };
    }
}

async function showEnd({ display, before, after, updated, result }: UpRun): Promise<void> {
    await display?.showEnd({
        hasSucceeded: result.code === 0,
        changes: after && describeChanges(before?.resources ?? [], after.resources, updated),
        resources: after?.resources ?? [],
    });
}
