/** Runs Pulumi on a stack, with its backend and plugins. Messages go to standard error; there are none when everything is in place. */
import { spawn } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import type { PulumiProject } from "../../clients/pulumiProject";
import { UserError } from "../../common/errors";
import { importModule, importSteps } from "../../common/importModule";
import { PROJECT_DIR } from "../../common/project";
import { readRunContext, runContextEnv, updateRunContext } from "../../common/runContext";
import { runsPackageProgram } from "../program/packageProgram";
import { DEPLOYING_COMMANDS, readArguments, WRITING_COMMANDS } from "./arguments";
import { checkBackend, type CommandStack, findStateFile, type QueryEngine, writeRecord } from "./backends";
import { memoryEnv, previewEnv } from "./checkpoints";
import {
    acquisitionEnv,
    type FindBackend,
    findCommandProject,
    findNeededPlugins,
    findStack,
    offerPlugins,
    readResources,
} from "./commandStack";
import { pruneHistory } from "./history";
import { clearKilledRuns } from "./killedRuns";
import { endOnAbort, forwardSignals } from "./signals";
import { explainSize, explainSyntax } from "./stackFileFaults";
import type * as Substitutes from "./substitutes";

export { clearKilledRuns, previewEnv };

export interface PreparedEngine {
    /** The path of the program. */
    readonly pulumi: string;
    /** Its complete environment. */
    readonly env: NodeJS.ProcessEnv;
}

export interface PrepareOptions {
    /** The arguments of the command, as far as they are known. */
    readonly args?: readonly string[];
    /** @default - the current folder */
    readonly cwd?: string;
    /** Names of the plugins to prepare. @default - all, with their substitutes, for a caller that deploys with the engine itself */
    readonly needed?: readonly string[];
}

/** The engine, ready for a command on a stack. */
export interface StackRun {
    readonly stack: CommandStack;

    /** For other commands on the same stack. */
    readonly engine: PreparedEngine;
    /** Runs the command with this process's terminal. */
    readonly run: (args: readonly string[], options?: ForegroundOptions) => Promise<ForegroundResult>;
}

export interface ForegroundOptions {
    /** Further variables. */
    readonly env?: NodeJS.ProcessEnv;
    /** Returns the engine's error messages, besides showing them. @default false */
    readonly keepsErrors?: boolean;
    /** Shows nothing, and returns the error messages. @default false */
    readonly isSilent?: boolean;
    /** Lines of the standard error that contain this text are left out. @default - all are shown */
    readonly hiddenText?: string | undefined;
    /** An open file, which the engine gets as /dev/fd/3. */
    readonly file?: number;
}

export interface ForegroundResult {
    readonly code: number;
    readonly stderr: string;
}

interface RunOptions {
    /** Runs the command, if its stack is known. @default - it runs as it is */
    readonly runOnStack?: (args: readonly string[], engine: StackRun) => Promise<number>;
}

interface EngineModule {
    readonly ensureEngine: (
        options: Pick<PrepareOptions, "needed"> & { projectBackend?: string; command?: string },
    ) => Promise<PreparedEngine>;
    readonly ensurePlugins: (names: readonly string[]) => Promise<void>;
    readonly environment: (bin: string, home: string | undefined, env: NodeJS.ProcessEnv) => NodeJS.ProcessEnv;
    readonly findBackend: FindBackend;
}

const importEngine = (): Promise<EngineModule> => importModule("toolchain/engine.mjs");

/** Loaded late: a query needs no plugins, and starts the engine before it builds the schemas of the state's reader. */
const substitutePlugins: typeof Substitutes.substitutePlugins = async (...args) =>
    (await import("./substitutes")).substitutePlugins(...args);

export const importPlaces = (): Promise<{ cacheDir: () => string }> => importModule("toolchain/places.mjs");

const queryOf =
    ({ pulumi, env }: PreparedEngine): QueryEngine =>
    async (args, timeout) =>
        (await importSteps()).run(pulumi, args, { env, allowFailure: true, timeout });

/** A fault in Pulumi.yaml is printed without a stack trace. */
async function readProject(args: readonly string[], cwd: string | undefined): Promise<PulumiProject | undefined> {
    try {
        return findCommandProject(args, cwd);
    } catch (error) {
        throw error instanceof UserError ? new (await importSteps()).Failure(error.message) : error;
    }
}

/** Finds, downloads or builds the engine, and cleans up after killed runs. */
export async function preparePulumi({ args = [], cwd, needed }: PrepareOptions = {}): Promise<PreparedEngine> {
    const { ensureEngine, findBackend } = await importEngine();
    const { cacheDir } = await importPlaces();
    const project = await readProject(args, cwd);
    const { command, words } = readArguments(args);
    const engine = await ensureEngine({
        needed,
        projectBackend: project?.backend,
        command: [command, ...words.slice(0, 1)].join(" "),
    });
    const env: NodeJS.ProcessEnv = {
        NODE_COMPILE_CACHE: join(cacheDir(), "node"),
        ...process.env,
        ...engine.env,
        ...acquisitionEnv(project, process.env),
    };
    const backend = findBackend(env["PULUMI_HOME"], env, project?.backend);
    clearKilledRuns(backend, project?.folder ?? cwd ?? ".", (await importSteps()).say);
    return {
        pulumi: engine.pulumi,
        env: needed ? env : (await substitutePlugins(engine.pulumi, env)).env,
    };
}

/**
 * The environment for a command on a stack, so that it reaches the backend that keeps this stack.
 *
 * @throws {Error} when the backend in use lacks the stack and another one has it, or when the stack file is too large
 */
export async function chooseBackend(
    args: readonly string[],
    { pulumi, env, cwd }: PreparedEngine & { readonly cwd?: string },
): Promise<{ readonly env: NodeJS.ProcessEnv; readonly stack: CommandStack | undefined }> {
    const { environment, findBackend } = await importEngine();
    const stack = findStack(args, { env, cwd, findBackend });
    if (stack === undefined) return { env, stack };
    const { Failure, say } = await importSteps();
    const tooLarge = explainSize(stack.file);
    if (tooLarge !== undefined) throw new Failure(tooLarge);
    const choice = await checkBackend(stack, queryOf({ pulumi, env }));
    if (choice.kind === "current") return { env, stack };
    if (choice.kind === "refused") throw new Failure(choice.message);
    clearKilledRuns(choice.backend, stack.folder, say);
    const chosen = environment(dirname(pulumi), env["PULUMI_HOME"], { ...env, PULUMI_BACKEND_URL: choice.backend });
    return { env: { ...env, ...chosen, PATH: env["PATH"] }, stack: { ...stack, backend: choice.backend } };
}

const EMPTY_STATE_BYTES = 10_000;

/** @returns bytes; Infinity for a remote or compressed state */
export function measureState(stack: CommandStack): number {
    if (!stack.backend.startsWith("file://")) return Infinity;
    const file = findStateFile(stack.backend, stack);
    if (file === undefined) return 0;
    return file.endsWith(".json") ? statSync(file).size : Infinity;
}

function runInForeground(
    engine: PreparedEngine,
    args: readonly string[],
    { env, keepsErrors, isSilent = false, hiddenText, file }: ForegroundOptions = {},
): Promise<ForegroundResult> {
    const readsErrors = isSilent || keepsErrors === true || hiddenText !== undefined;
    const child = spawn(engine.pulumi, args, {
        stdio: ["inherit", isSilent ? "ignore" : "inherit", readsErrors ? "pipe" : "inherit", file],
        env: { ...engine.env, ...env },
    });
    const stopForwarding = forwardSignals(child);
    endOnAbort(child, "SIGKILL");
    let stderr = "";
    child.stderr?.setEncoding("utf8").on("data", (written: string) => {
        const lines = written.split(/^/m);
        const text = lines.filter((line) => hiddenText === undefined || !line.includes(hiddenText)).join("");
        stderr = (stderr + text).slice(-20_000);
        if (!isSilent) process.stderr.write(text);
    });
    return new Promise((resolve, reject) => {
        child.on("error", reject).on("close", (code, signal) => {
            stopForwarding();
            const isAborted = child.killed && signal === "SIGKILL";
            if (signal !== null && !isAborted) process.kill(process.pid, signal);
            resolve({ code: code ?? 1, stderr });
        });
    });
}

/** @returns the names of the plugins that a deployment needs, and the environment in which the engine finds them */
async function preparePlugins(
    args: readonly string[],
    stack: CommandStack | undefined,
    engine: PreparedEngine,
): Promise<{ readonly plugins: readonly string[]; readonly env: NodeJS.ProcessEnv }> {
    // The engine asks for the stack, or it is a command with another name, such as `down`.
    if (stack === undefined) {
        const folder = readRunContext().projectFolder;
        if (folder === undefined) return { plugins: [], env: engine.env };
        const own = runsPackageProgram(folder) ? undefined : { folder, resources: [], downloads: [] };
        return { plugins: [], env: (await substitutePlugins(engine.pulumi, engine.env, own)).env };
    }
    const [{ ensurePlugins }, { say }] = await Promise.all([importEngine(), importSteps()]);
    const plugins = await findNeededPlugins(args, stack, queryOf(engine));
    await ensurePlugins(plugins);
    const downloads = await offerPlugins(stack, plugins, { env: process.env, prepare: ensurePlugins, say });
    const { folder } = stack;
    const own = runsPackageProgram(folder)
        ? undefined
        : { folder, downloads, resources: await readResources(stack, queryOf(engine)) };
    const { env, substitutes } = await substitutePlugins(engine.pulumi, engine.env, own);
    updateRunContext({ substitutes });
    return { plugins, env: { ...env, ...runContextEnv() } };
}

/** @returns a line to follow Pulumi's error if a command looks for the package's policy pack in the wrong place, else "" */
function explainPolicyPacks(args: readonly string[]): string {
    const folder = resolve(readArguments(args).cwd ?? ".");
    const missing = args
        .flatMap((arg, index) =>
            args[index - 1] === "--policy-pack" ? arg : (/^--policy-pack=(.*)/.exec(arg)?.[1] ?? []),
        )
        .find((pack) => basename(pack) === "policy" && !existsSync(resolve(folder, pack)));
    if (missing === undefined) return "";
    return `  fix: there is no folder ${missing}; for the package's policies, use --policy-pack ${relative(folder, join(PROJECT_DIR, "policy"))}\n`;
}

/**
 * Runs Pulumi with this process's terminal.
 *
 * @returns its exit status
 */
export async function runPulumi(args: readonly string[], { runOnStack }: RunOptions = {}): Promise<number> {
    updateRunContext({ projectFolder: (await readProject(args, undefined))?.folder });
    const engine = await preparePulumi({ args, needed: [] });
    const { env: backendEnv, stack } = await chooseBackend(args, engine);
    const { command } = readArguments(args);
    const isDeployment = stack !== undefined && DEPLOYING_COMMANDS.includes(command);
    const { plugins, env } = [...DEPLOYING_COMMANDS, "down", "dn"].includes(command)
        ? await preparePlugins(args, stack, { ...engine, env: backendEnv })
        : { plugins: [], env: backendEnv };
    const { say } = await importSteps();
    const stateBytes = stack === undefined ? 0 : measureState(stack);
    // A first deployment may grow to any size.
    const stackEnv = { ...env, ...memoryEnv(stateBytes < EMPTY_STATE_BYTES ? Infinity : stateBytes) };
    const commandEnv = { ...stackEnv, ...previewEnv(args, process.env, stateBytes) };
    const run: StackRun["run"] = (all, options) => runInForeground({ ...engine, env: commandEnv }, all, options);
    const code =
        stack && runOnStack
            ? await runOnStack(args, { stack, engine: { ...engine, env: stackEnv }, run })
            : (await run(args)).code;
    if (code !== 0 && stack !== undefined) process.stderr.write(explainSyntax(stack.file) + explainPolicyPacks(args));
    if (isDeployment && (code === 0 || findStateFile(stack.backend, stack) !== undefined)) writeRecord(stack, plugins);
    // After a failure, somebody may need any of the earlier states.
    if (isDeployment && code === 0 && WRITING_COMMANDS.includes(command)) pruneHistory(stack, say);
    return code;
}
