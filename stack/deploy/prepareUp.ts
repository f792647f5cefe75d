/**
 * The first half of an `up` in a terminal, or on a large site. There, how often the state is written depends on the preview, but is fixed when
 * the engine starts.
 */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { findPulumiProject, stackFileOf } from "../../clients/pulumiProject";
import type { RecordedResource } from "../../clients/pulumiState";
import { asObject, asString } from "../../common/json";
import { listTree } from "../../common/listTree";
import type { BulkRun } from "../../common/runContext";
import { warn } from "../../common/warn";
import { formatNames } from "../../common/wording";
import { loadStack } from "../../site/load";
import { previewEnv } from "../engine/checkpoints";
import type { ForegroundResult, StackRun } from "../engine/run";
import { DEPLOYMENT_SEC, type StackCommands, type StackState } from "../engine/stackCommands";
import { askLine, isInTerminal } from "../passphrase";
import type { EngineEvent } from "../preview/events";
import { readPreview } from "../preview/steps";
import { type Changes, isLargeSite, LARGE_STACK_APPS, markResources, planWrites } from "./bulk";
import { EVENT_FILE_OPTION, openEventFile, readEvents } from "./changeSummary";
import { APPROVALS, type UpRequest } from "./deployment";
import { hasPlan, runInView, type UpDisplay } from "./display";
import { composeMessage } from "./lastDeployment";

interface PlannedUp extends Pick<StackRun, "run"> {
    readonly stack: StackCommands;
    readonly state: StackState | undefined;
    readonly display?: UpDisplay | undefined;
    readonly env: NodeJS.ProcessEnv;
    /** @default - a preview finds them */
    readonly changes?: Changes;
    readonly isLockStale?: (message: string) => boolean;
    readonly isLockLost: () => boolean;
}

export type PreparedUp =
    | { readonly kind: "ended"; readonly result: ForegroundResult }
    | { readonly kind: "ready"; readonly added: readonly string[]; readonly bulk?: BulkRun };

const AS_GIVEN: PreparedUp = { kind: "ready", added: [] };

async function readChanges(
    all: AsyncIterable<EngineEvent> | readonly EngineEvent[],
    resources: readonly RecordedResource[] = [],
): Promise<Changes> {
    const alwaysRead = new Set(resources.filter((resource) => resource.refreshBeforeUpdate).map(({ urn }) => urn));
    const events: EngineEvent[] = [];
    // Pulumi.yaml can ask for a refresh too.
    let isRefreshed = false;
    for await (const event of all) {
        const { op = "same", urn = "" } = event.resourcePreEvent?.metadata ?? {};
        if (op === "refresh") isRefreshed ||= !alwaysRead.has(urn);
        else if (op !== "same" || event.diagnosticEvent?.severity === "debug") events.push(event);
    }
    return { steps: readPreview(events).steps, isRefreshed };
}

interface ShownPreview extends ForegroundResult {
    readonly changes: Changes;
    /** @returns whether the update can still go ahead */
    readonly showDetails: () => Promise<boolean> | boolean;
}

async function showPreview(given: readonly string[], up: PlannedUp): Promise<ShownPreview> {
    const { run, state, display } = up;
    const args = ["preview", ...given.slice(1).filter((arg) => !APPROVALS.includes(arg))];
    const env = { ...up.env, ...previewEnv(args, process.env, state?.text.length), PULUMI_DEBUG_COMMANDS: "true" };
    if (display === undefined) {
        const file = openEventFile();
        const result = await run(args.toSpliced(1, 0, EVENT_FILE_OPTION), { file, env });
        const changes = await readChanges(readEvents(file, "resourcePreEvent", "diagnosticEvent"), state?.resources);
        return {
            ...result,
            changes,
            showDetails: async () => (await showPreview([...given, "--diff"], up)).code === 0,
        };
    }
    const events: EngineEvent[] = [];
    const result = await runInView({ run, args, env }, display.openView("preview"), (event) => events.push(event));
    const show = hasPlan(result, events) ? await display.showPlan(events) : undefined;
    const showDetails = (): boolean => {
        show?.();
        return true;
    };
    return { ...result, changes: await readChanges(events, state?.resources), showDetails };
}

async function askToUpdate(showDetails: ShownPreview["showDetails"]): Promise<boolean> {
    const answer = (await askLine("Do you want to perform this update? [y/N/details] ")).trim();
    if (!/^d(etails)?$/i.test(answer)) return /^y(es)?$/i.test(answer);
    return (await showDetails()) && askToUpdate(showDetails);
}

/** Only a preview can tell how many apps there are, but a stack with so many files is worth one. */
function declaresManyApps({ folder, name }: StackCommands): boolean {
    const project = findPulumiProject(folder);
    const file = project && stackFileOf(project, name);
    try {
        // Large stack files take a while to load.
        if (file === undefined || !readFileSync(file, "utf8").includes("apps")) return false;
        const { apps } = asObject(loadStack(file).config);
        const folders = Array.isArray(apps) ? apps.map(asString) : [];
        return folders.flatMap((one) => listTree(resolve(folder, one))).length >= LARGE_STACK_APPS;
    } catch {
        // The program reports it.
        return false;
    }
}

/** An ordinary run for a few targets. */
async function runPrelude({ args }: UpRequest, targets: readonly string[], up: PlannedUp): Promise<ForegroundResult> {
    const { stack, run, env, display } = up;
    const all = args.toSpliced(
        1,
        0,
        "--yes",
        "--skip-preview",
        `--message=${await composeMessage(stack.folder)}`,
        ...targets,
    );
    const start = (): Promise<ForegroundResult> =>
        display === undefined
            ? run(all, { env, keepsErrors: true })
            : runInView({ run, args: all, env }, display.openView("update"), () => undefined);
    return stack.passStaleLock(start, up.isLockStale);
}

const UNMARKED = ["--yes", "--skip-preview"];
const LOCK_LOST: PreparedUp = { kind: "ended", result: { code: 1, stderr: "" } };

async function markSteps(
    deployment: UpRequest,
    changes: Changes,
    up: PlannedUp,
    mayRunPrelude = true,
): Promise<PreparedUp> {
    const { stack } = up;
    // A recovery, or a command that takes no lock, may have changed the state since the preview.
    const current = await stack.exportState();
    if (up.isLockLost()) return LOCK_LOST;
    const plan = planWrites(changes, current ?? { resources: [] });
    if (plan.kind === "prelude" && mayRunPrelude) {
        const result = await runPrelude(deployment, plan.targets, up);
        if (result.code !== 0) return { kind: "ended", result };
        const steps = changes.steps.filter(({ urn }) => !plan.targets.includes(`--target=${urn}`));
        return markSteps(deployment, { ...changes, steps }, up, false);
    }
    if (current === undefined || plan.kind !== "bulk") return { kind: "ready", added: UNMARKED };
    const input = markResources(current.text, plan.run, plan.intended);
    const options = { input, timeoutSec: DEPLOYMENT_SEC, showErrors: true };
    const result = await stack.passStaleLock(() => stack.tryCommand(["stack", "import"], options), up.isLockStale);
    if (result.code !== 0) return { kind: "ended", result };
    return { kind: "ready", added: [...UNMARKED, ...plan.targets], bulk: plan.run };
}

/** Previews and asks in the engine's place, and marks hosts and apps if they can be changed in bulk. */
export async function prepareUp(deployment: UpRequest, up: PlannedUp): Promise<PreparedUp> {
    const { stack, state } = up;
    const { args, isPlain, isApproved } = deployment;
    const mayMark = state !== undefined && isPlain && process.env["PULUMI_SKIP_CHECKPOINTS"] === undefined;
    const isLarge = mayMark && (isLargeSite(state) || declaresManyApps(stack));
    if (!isPlain || (!isLarge && up.display === undefined)) return AS_GIVEN;
    // The engine refuses such a run.
    if (!isApproved && (!isInTerminal() || !deployment.isInteractive)) return AS_GIVEN;

    let { changes } = up;
    let showDetails: ShownPreview["showDetails"] = () => true;
    if (changes === undefined) {
        if (deployment.skipsPreview) {
            if (isLarge)
                warn(
                    "without a preview, the whole state is written twice for each changed host or app; for many of them, leave out --skip-preview",
                );
            return AS_GIVEN;
        }
        const { code, stderr, ...found } = await showPreview(args, up);
        if (code !== 0) return { kind: "ended", result: { code, stderr } };
        changes = found.changes;
        showDetails = found.showDetails;
    }
    const foreseen = isLarge ? planWrites(changes, state) : undefined;
    if (foreseen?.kind === "eachStep" && foreseen.obstacles.length > 0)
        warn(
            `the whole state is written twice for each changed host or app, because this run also changes ${formatNames(foreseen.obstacles.map(({ name }) => name))}\n` +
                "  fix: for a faster run, deploy those changes separately (docs/large-sites.md)",
        );
    if (!isApproved && !(await askToUpdate(showDetails))) {
        process.stderr.write("confirmation declined, not proceeding with the update\n");
        return { kind: "ended", result: { code: 1, stderr: "" } };
    }
    const mayBeBulk = isLarge && (foreseen?.kind !== "eachStep" || state.pending !== undefined);
    if (mayBeBulk) return markSteps(deployment, changes, up);
    return up.isLockLost() ? LOCK_LOST : { kind: "ready", added: UNMARKED };
}
