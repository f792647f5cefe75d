/** The one way to change a stack. Whoever starts a deployment gets the same safeguards. */
import { existsSync, readFileSync } from "node:fs";
import {
    adviseConsent,
    confirms,
    CONSENT_VARIABLE,
    describeConsentForm,
    isNarrowConsent,
    parseConsents,
    readVariableConsents,
} from "../../common/consent";
import { firstLine, UserError } from "../../common/errors";
import { updateRunContext } from "../../common/runContext";
import { wrapLines } from "../../common/wrapping";
import { warn } from "../../common/warn";
import { createHolder, readInheritedHolder } from "../../provider/lock/holder";
import { loadStack } from "../../site/load";
import { peekField } from "../../site/peekField";
import { ABORT_SIGNAL } from "../engine/signals";
import type { StackLocation } from "../location";
import { holdLock } from "../lock/hold";
import { findLockHosts } from "../lock/hosts";
import { askLine, isInTerminal } from "../passphrase";
import { PulumiStack, type StackState } from "../pulumiStack";
import { compareCheckout, type Comparison } from "./lastDeployment";
import { findRestartFile, restartMetronomes } from "./restartMetronome";
import { hasNewerWork } from "./workFiles";

/** A deployment that has ended. */
export interface Deployed {
    readonly location: StackLocation;
    readonly stack: PulumiStack;
    readonly state: StackState;
    readonly hasSucceeded: boolean;
}

export interface DeployRequest {
    readonly location: StackLocation;
    /** @default - that of the location */
    readonly stack?: PulumiStack;
    /** Names the holder of the site's lock. */
    readonly verb: string;
    /** Others wait for it, and it gives way to them at once. @default false */
    readonly isRoutine?: boolean;
    /**
     * If the checkout may undo the last deployment: `protect` needs a consent if that came from another user or folder; `ask` asks in a
     * terminal, and otherwise does the same; `refuse` asks too, but otherwise needs a consent if a commit is missing, whoever has deployed
     * it; `ignore` is for work that deploys nothing from the checkout.
     */
    readonly staleCheckout: "ignore" | "warn" | "protect" | "ask" | "refuse";
    /** @default - those of the location's site */
    readonly consents?: readonly string[];
    readonly backUp: (deployed: Deployed) => Promise<void>;
}

export interface Outcome {
    readonly hasSucceeded: boolean;
    /** The state afterwards. @default - it is read */
    readonly state?: StackState;
}

/** Nothing was changed, and the exit status is 1. */
export class DeploymentRefused extends UserError {}

function readDeclaration({ file, recorded }: StackLocation, field: "cluster" | "confirm"): string {
    if (recorded !== undefined) return peekField(recorded.config, field) ?? "";
    // Large stack files take a while to load.
    const isMentioned = existsSync(file) && readFileSync(file, "utf8").includes(field);
    return (isMentioned ? peekField(loadStack(file).config, field) : undefined) ?? "";
}

/** A mistyped consent would otherwise show only when its step is refused, half-way through the run. */
function checkVariable(): void {
    const wrong = readVariableConsents().find((text) => !isNarrowConsent(text));
    if (wrong !== undefined)
        throw new DeploymentRefused(
            `nothing was changed: ${CONSENT_VARIABLE} has "${wrong}"\n  allowed: ${describeConsentForm("CLUSTER")}`,
        );
}

/**
 * Says what was deployed last.
 *
 * @returns whether that was this checkout, and no app or job has been edited since
 * @throws {DeploymentRefused} if the run must not go on with this checkout
 */
export async function checkCheckout(
    location: StackLocation,
    stack: PulumiStack,
    mode: DeployRequest["staleCheckout"],
): Promise<boolean> {
    const last = mode === "ignore" ? undefined : await stack.findLastDeployment();
    if (last instanceof Error) warn(`this checkout was not compared with the last deployment: ${firstLine(last)}`);
    if (last === undefined || last instanceof Error) return false;
    const comparison = await compareCheckout(last, location);
    process.stderr.write(`${wrapLines(comparison.text, process.stderr)}\n`);
    if (comparison.isStale && mode !== "warn") await admitStaleCheckout(location, comparison, mode);
    // The history has whole seconds.
    return comparison.isRecorded === true && !hasNewerWork(stack, Date.parse(last.startTime) + 1000);
}

async function admitStaleCheckout(
    location: StackLocation,
    { lacksCommit, undoesOthers }: Comparison,
    mode: DeployRequest["staleCheckout"],
): Promise<void> {
    const site = { cluster: readDeclaration(location, "cluster"), confirm: readDeclaration(location, "confirm") };
    const asks = mode !== "protect" && isInTerminal();
    if ((mode === "refuse" || !asks) && confirms(site, "rollback", "checkout")) return;
    if (asks) {
        if (!/^y(es)?$/i.test((await askLine("Continue with this checkout? [y/N] ")).trim()))
            throw new DeploymentRefused("nothing was changed");
    } else if ((mode === "refuse" ? lacksCommit : undoesOthers) === true)
        throw new DeploymentRefused(
            `nothing was changed: this checkout may undo the last deployment\n  fix: get the deployed files first; to deploy this checkout anyway, ${adviseConsent(site.cluster, "rollback", "checkout")}`,
        );
}

/** A failure must not block a repair, so it is only reported. */
async function backUpState({ location, backUp }: DeployRequest, stack: PulumiStack, outcome: Outcome): Promise<void> {
    try {
        const state = outcome.state ?? (await stack.exportState());
        if (state !== undefined) await backUp({ location, stack, state, hasSucceeded: outcome.hasSucceeded });
    } catch (error) {
        warn(`the state was not backed up: ${(error as Error).message}\n  the next deployment tries again`);
    }
}

/**
 * Takes the site's lock, compares the checkout, passes the consents on, runs the work, and backs up the state. A run that fails is
 * backed up too, because hosts may have its new secrets.
 *
 * @param work runs the engine. `PulumiStack` removes the state's lock of a killed run, and `runUp` finishes what that run has begun.
 * `isRecorded` says whether the last deployment was one of this checkout
 * @throws {SiteLocked} when another command has the lock
 * @throws {DeploymentRefused} before the work
 */
export async function deploy<T extends Outcome>(
    request: DeployRequest,
    work: (isLockLost: () => boolean, isRecorded: boolean) => Promise<T>,
): Promise<T> {
    const { location, verb, isRoutine = false, stack = new PulumiStack(location.folder, location.stack) } = request;
    // The command tree locks a verb from its start.
    if (readInheritedHolder() === undefined) {
        const hosts = await findLockHosts(location, warn);
        return holdLock(hosts, createHolder(verb, isRoutine), () => deploy(request, work), isRoutine ? 0 : undefined);
    }
    checkVariable();
    const isRecorded = await checkCheckout(location, stack, request.staleCheckout);
    const restartFile = findRestartFile(location);
    updateRunContext({
        restartFile,
        consents: request.consents ?? parseConsents(readDeclaration(location, "confirm")),
    });
    const lock = { isLost: false };
    const noteLoss = (): void => void (lock.isLost = true);
    process.on(ABORT_SIGNAL, noteLoss);
    let outcome: T | undefined;
    try {
        outcome = await work(() => lock.isLost, isRecorded);
        return outcome;
    } finally {
        process.off(ABORT_SIGNAL, noteLoss);
        if (!lock.isLost) {
            await backUpState(request, stack, outcome ?? { hasSucceeded: false });
            await restartMetronomes(restartFile, async () => (await stack.exportState())?.resources ?? []);
        }
    }
}
