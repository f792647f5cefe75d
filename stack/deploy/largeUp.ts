/** The first half of an `up` on a large site. How often the state is written depends on the preview, but is fixed when the engine starts. */
import type { RecordedResource } from "../../clients/pulumiState";
import type { BulkRun } from "../../common/runContext";
import { formatNames } from "../../common/wording";
import { previewEnv } from "../engine/checkpoints";
import type { ForegroundResult, StackRun } from "../engine/run";
import { DEPLOYMENT_SEC } from "../engine/stackCommands";
import { warn } from "../lock/hold";
import { askLine, isInTerminal } from "../passphrase";
import type { EngineEvent } from "../preview/events";
import { readPreview } from "../preview/steps";
import type { PulumiStack, StackState } from "../pulumiStack";
import { type Changes, isLargeSite, markHosts, planWrites } from "./bulk";
import { EVENT_FILE_OPTION, openEventFile, readEvents } from "./changeSummary";
import { APPROVALS, type UpCommand } from "./deployment";

interface LargeUp extends Pick<StackRun, "run"> {
    readonly stack: PulumiStack;
    readonly state: StackState;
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

async function readChanges(file: number, resources: readonly RecordedResource[]): Promise<Changes> {
    const alwaysRead = new Set(resources.filter((resource) => resource.refreshBeforeUpdate).map(({ urn }) => urn));
    const events: EngineEvent[] = [];
    // Pulumi.yaml can ask for a refresh too.
    let isRefreshed = false;
    for await (const event of readEvents(file, "resourcePreEvent")) {
        const { op, urn = "" } = event.resourcePreEvent?.metadata ?? {};
        if (op === "refresh") isRefreshed ||= !alwaysRead.has(urn);
        else if (op !== "same") events.push(event);
    }
    return { steps: readPreview(events).steps, isRefreshed };
}

async function showPreview(args: readonly string[], { run, env, state }: LargeUp): Promise<ForegroundResult & Changes> {
    const all = ["preview", EVENT_FILE_OPTION, ...args.slice(1).filter((arg) => !APPROVALS.includes(arg))];
    const file = openEventFile();
    const variables = { ...env, ...previewEnv(all, process.env, state.text.length), PULUMI_DEBUG_COMMANDS: "true" };
    const result = await run(all, { file, env: variables });
    return { ...result, ...(await readChanges(file, state.resources)) };
}

async function askToUpdate(args: readonly string[], up: LargeUp): Promise<boolean> {
    const answer = (await askLine("Do you want to perform this update? [y/N/details] ")).trim();
    if (!/^d(etails)?$/i.test(answer)) return /^y(es)?$/i.test(answer);
    return (await showPreview([...args, "--diff"], up)).code === 0 && askToUpdate(args, up);
}

/** Previews and asks in the engine's place, and marks the hosts if they can be updated in bulk. */
export async function prepareLargeUp(command: UpCommand, up: LargeUp): Promise<PreparedUp> {
    const { stack, state } = up;
    const { args, isPlain, isApproved } = command;
    const isChosen = Object.keys(process.env).some((name) => /^PULUMI_(SKIP_CHECKPOINTS$|OPTION_)/.test(name));
    if (!isPlain || isChosen || !isLargeSite(state)) return AS_GIVEN;
    // The engine refuses such a run.
    if (!isApproved && (!isInTerminal() || !command.isInteractive)) return AS_GIVEN;

    let { changes } = up;
    if (changes === undefined) {
        if (command.skipsPreview) {
            warn(
                "without a preview, the whole state is written twice for each changed host; for many hosts, leave out --skip-preview",
            );
            return AS_GIVEN;
        }
        const { code, stderr, ...found } = await showPreview(args, up);
        if (code !== 0) return { kind: "ended", result: { code, stderr } };
        changes = found;
    }
    const foreseen = planWrites(changes, state);
    if (foreseen.kind === "eachStep" && foreseen.obstacles.length > 0)
        warn(
            `the whole state is written twice for each changed host, because this run also changes ${formatNames(foreseen.obstacles.map(({ name }) => name))}\n` +
                "  fix: for a faster run, deploy those changes separately (docs/large-sites.md)",
        );
    if (!isApproved && !(await askToUpdate(args, up))) {
        process.stderr.write("confirmation declined, not proceeding with the update\n");
        return { kind: "ended", result: { code: 1, stderr: "" } };
    }
    const added = ["--yes", "--skip-preview"];
    // A recovery, or a command that takes no lock, may have changed the state since.
    const current = foreseen.kind === "bulk" || state.pending !== undefined ? await stack.exportState() : undefined;
    if (up.isLockLost()) return { kind: "ended", result: { code: 1, stderr: "" } };
    const plan = current && planWrites(changes, current);
    if (current === undefined || plan?.kind !== "bulk") return { kind: "ready", added };
    const options = { input: markHosts(current.text, plan.run), timeoutSec: DEPLOYMENT_SEC, showErrors: true };
    const result = await stack.passStaleLock(() => stack.tryCommand(["stack", "import"], options), up.isLockStale);
    if (result.code !== 0) return { kind: "ended", result };
    return { kind: "ready", added: [...added, ...plan.targets], bulk: plan.run };
}
