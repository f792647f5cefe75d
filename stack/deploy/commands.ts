/** What `pulumi-mesos` does before and after Pulumi's own commands, once their stack is known. */
import { existsSync, readFileSync } from "node:fs";
import { hasOwnKey } from "../../clients/pulumiProject";
import { confirms, CONSENT_VARIABLE, consentTo } from "../../common/consent";
import { UserError } from "../../common/errors";
import { runContextEnv, updateRunContext } from "../../common/runContext";
import {
    DEPLOYING_COMMANDS,
    type EngineArguments,
    hasFlag,
    PREVIEW_COMMANDS,
    readArguments,
    STACK_REMOVALS,
} from "../engine/arguments";
import type { CommandStack } from "../engine/backends";
import { type ForegroundResult, runPulumi, type StackRun } from "../engine/run";
import { startPrepared } from "../engine/start";
import type { StackLocation } from "../location";
import { askForPassphrase, isInTerminal } from "../passphrase";
import type { EngineEvent } from "../preview/events";
import { inPreviewFolder } from "../preview/previewFolder";
import { PulumiStack } from "../pulumiStack";
import { checkCheckout, deploy, DeploymentRefused, type DeployRequest } from "./deploy";
import { type UpRequest, parseScope, parseUp } from "./deployment";
import { checkDestroy } from "./destroyCheck";
import { hasPlan, runInView, type UpDisplay } from "./display";
import { preparePreview, recover } from "./interrupted";
import { readOfflineHosts } from "./offlineHosts";
import { runUp, type UpOptions } from "./up";

const UP_COMMANDS = ["up", "update"];
/** Whether the command ends a key that only Pulumi Cloud has, while a running site or a kept file still needs it. */
export function endsNeededKey(given: EngineArguments, { backend, file }: CommandStack): boolean {
    if (given.command !== "stack" || !STACK_REMOVALS.includes(given.words[0] ?? "")) return false;
    const text = existsSync(file) ? readFileSync(file, "utf8") : "";
    if (!/^(https?:|$)/.test(backend) || hasOwnKey(text)) return false;
    return hasFlag(given, "--force", "f") || (hasFlag(given, "--preserve-config") && /\bsecure:/.test(text));
}

/** The program, the checks and the backup need it too, so the engine's own question would not do. */
async function requirePassphrase(
    { stack, engine: { env } }: StackRun,
    isInteractive: boolean,
): Promise<NodeJS.ProcessEnv> {
    const isKnown = (env["PULUMI_CONFIG_PASSPHRASE"] ?? env["PULUMI_CONFIG_PASSPHRASE_FILE"]) !== undefined;
    if (isKnown || !isInTerminal() || !isInteractive || !existsSync(stack.file)) return {};
    return /^encryptionsalt:/m.test(readFileSync(stack.file, "utf8"))
        ? { PULUMI_CONFIG_PASSPHRASE: await askForPassphrase(stack.name) }
        : {};
}

function wantsOwnDisplay({ isPlain, isInteractive, args }: UpRequest): boolean {
    const { PULUMI_MESOS_DISPLAY: chosen = "", TERM } = process.env;
    if (!["", "pulumi"].includes(chosen))
        throw new DeploymentRefused(
            `nothing was changed: PULUMI_MESOS_DISPLAY is "${chosen}"\n  allowed: pulumi, or no value`,
        );
    const setsDisplay = args.some((arg) => /^--(diff|color|suppress-progress)/.test(arg));
    return chosen === "" && TERM !== "dumb" && isInTerminal() && isPlain && isInteractive && !setsDisplay;
}

export type GuardOptions = UpOptions &
    Pick<DeployRequest, "backUp" | "consents"> & {
        /** Throws if an `up` must not start. @default - every one may */
        readonly admit?: (location: StackLocation, stack: PulumiStack) => Promise<void>;
        /** @default - a question in a terminal, and otherwise a refusal to undo the work of others */
        readonly staleCheckout?: DeployRequest["staleCheckout"];
        /** For an `up` or a preview in a terminal. @default - Pulumi's own */
        readonly createDisplay?: (location: StackLocation) => Promise<UpDisplay>;
    };

/** @param env what every command on this stack needs, such as the passphrase */
function openStack(prepared: StackRun, env: NodeJS.ProcessEnv) {
    const { name, fullName = name, folder, file } = prepared.stack;
    const run: StackRun["run"] = (all, more) =>
        prepared.run(all, { ...more, env: { ...env, ...runContextEnv(), ...more?.env } });
    const stack = new PulumiStack(folder, fullName, startPrepared(prepared.engine));
    return { location: { stack: fullName, folder, file }, stack, run };
}

async function deployOnStack(
    deployment: UpRequest,
    prepared: StackRun,
    options: GuardOptions,
    verb = "up",
): Promise<ForegroundResult> {
    const { location, stack, run } = openStack(prepared, await requirePassphrase(prepared, deployment.isInteractive));
    if (deployment.isRefreshed) updateRunContext({ offline: readOfflineHosts(location.file) });
    await options.admit?.(location, stack);
    const { staleCheckout = deployment.isApproved || !deployment.isInteractive ? "protect" : "ask" } = options;
    const display = wantsOwnDisplay(deployment) ? await options.createDisplay?.(location) : undefined;
    return deploy({ ...options, location, stack, verb, staleCheckout }, (isLockLost, isRecorded) =>
        runUp(deployment, { ...options, stack, run, display, isLockLost, isRecorded }),
    );
}

async function runOnStack(
    args: readonly string[],
    prepared: StackRun,
    options: GuardOptions,
): Promise<ForegroundResult> {
    const given = readArguments(args);
    const { command } = given;
    const { name, file } = prepared.stack;
    if (hasFlag(given, "--help", "h")) return prepared.run(args);
    if (endsNeededKey(given, prepared.stack) && !confirms({ cluster: name }, "forget", "key"))
        throw new DeploymentRefused(
            `nothing was changed: only Pulumi Cloud has the key of ${name}, and deletes it with the stack. Secrets in the stack file and in exported states could never be read again\n` +
                `  fix: to replace the state, run adopt or restore state with --discard-state. To remove the stack anyway, set ${CONSENT_VARIABLE}=${consentTo(name, "forget", "key")}`,
        );
    if (!DEPLOYING_COMMANDS.includes(command)) return prepared.run(args);
    if (UP_COMMANDS.includes(command) && !hasFlag(given, "--preview-only"))
        return deployOnStack(parseUp(args, given), prepared, options, command);
    const env = await requirePassphrase(prepared, !hasFlag(given, "--non-interactive"));
    const { location, stack, run } = openStack(prepared, env);
    const scope = parseScope(given);
    if (scope.isRefreshed) updateRunContext({ offline: readOfflineHosts(file) });
    // Of a part of the stack, the plugin checks each step.
    const ofRehearsal = command === "destroy" && !scope.isTargeted ? await checkDestroy(stack, location) : undefined;
    if (PREVIEW_COMMANDS.includes(command)) {
        const [{ before, context }] = await Promise.all([
            preparePreview(stack),
            checkCheckout(location, stack, "warn"),
        ]);
        const display = wantsOwnDisplay(parseUp(args, given)) ? await options.createDisplay?.(location) : undefined;
        return inPreviewFolder(before, async (passed) => {
            const variables = runContextEnv({ ...context, ...passed });
            if (display === undefined) return run(args, { env: variables });
            const events: EngineEvent[] = [];
            const view = display.openView("preview");
            const result = await runInView({ run, args, env: variables }, view, (event) => events.push(event));
            if (hasPlan(result, events)) await display.showReport(events);
            return result;
        });
    }
    if (hasFlag(given, "--preview-only")) return run(args);
    const request = { ...options, ...(ofRehearsal && { consents: ofRehearsal }), location, stack, verb: command };
    // A site that is half destroyed must not become the one that a restore brings back.
    const backUp = command === "destroy" ? () => Promise.resolve() : options.backUp;
    return deploy({ ...request, backUp, staleCheckout: "ignore" }, async (isLockLost) => {
        const { code, stderr } = await recover(stack);
        if (code !== 0 || isLockLost()) return { code, stderr, hasSucceeded: false };
        const result = await stack.passStaleLock(() => run(args, { keepsErrors: true }));
        return { ...result, hasSucceeded: result.code === 0 };
    });
}

/** Prepares the engine for these arguments, and prints a refusal as the engine would. */
async function runPrepared(
    args: readonly string[],
    work: (prepared: StackRun) => Promise<ForegroundResult>,
): Promise<ForegroundResult> {
    let stderr = "";
    const code = await runPulumi(args, {
        async runOnStack(_, prepared) {
            try {
                const result = await work(prepared);
                stderr = result.stderr;
                return result.code;
            } catch (error) {
                if (!(error instanceof UserError)) throw error;
                process.stderr.write(`error: ${error.message}\n`);
                return 1;
            }
        },
    });
    return { code, stderr };
}

/** Runs a command of Pulumi with this process's terminal. Those that change the stack are a `deploy()`. */
export const runGuarded = (args: readonly string[], options: GuardOptions): Promise<ForegroundResult> =>
    runPrepared(args, (prepared) => runOnStack(args, prepared, options));

/** The same for a deployment that the pipeline has built. Its branch is what the site should be, and it has checked the plan. */
export function runDeployment(
    { folder, stack }: StackLocation,
    deployment: UpRequest,
    options: GuardOptions,
): Promise<ForegroundResult> {
    const args = deployment.args.toSpliced(1, 0, "-C", folder, "-s", stack);
    return runPrepared(args, (prepared) =>
        deployOnStack({ ...deployment, args }, prepared, { ...options, staleCheckout: "warn" }),
    );
}
