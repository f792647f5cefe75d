/** Starts the engine for a command whose output this process reads. */
import { join } from "node:path";
import { importSteps } from "../../common/importModule";
import { type ProcessOptions, type ProcessResult, runProcess } from "../../common/process";
import { PROJECT_DIR } from "../../common/project";
import { runContextEnv } from "../../common/runContext";
import { DEPLOYING_COMMANDS, readArguments } from "./arguments";
import { findStateFile } from "./backends";
import { LARGE_STATE_BYTES, memoryEnv } from "./checkpoints";
import { chooseBackend, importPlaces, measureState, type PreparedEngine, preparePulumi } from "./run";
import { ABORT_SIGNAL, endOnAbort } from "./signals";
import { explainSyntax } from "./stackFileFaults";

/** For a command that deploys nothing. */
export const COMMAND_SEC = 120;

export interface StartOptions extends ProcessOptions {
    /** An export may lack most hosts' resources. @default false */
    readonly isExcerpt?: boolean;
}

export type StartEngine = (args: readonly string[], options: StartOptions) => Promise<ProcessResult>;

/** The variables in which a command differs from this process. */
const selectOwn = (env: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv =>
    Object.fromEntries(Object.entries(env).filter(([name, value]) => value !== process.env[name]));

/** For a stack whose engine and backend are known. */
export const startPrepared =
    ({ pulumi, env }: PreparedEngine): StartEngine =>
    (args, options) =>
        runProcess(pulumi, args, {
            ...options,
            env: { ...process.env, ...env, ...runContextEnv(), ...selectOwn(options.env) },
            onStart(child) {
                endOnAbort(child, "SIGKILL");
                options.onStart?.(child);
            },
        });

const startDirectly: StartEngine = async (args, options) => {
    const { cwd } = options;
    const engine = await preparePulumi({ args, cwd, needed: [] });
    const { env, stack } = await chooseBackend(args, { ...engine, cwd });
    const size = stack && !options.input ? measureState(stack) : Infinity;
    const isShortened = options.isExcerpt && args[1] === "export" && size >= LARGE_STATE_BYTES;
    const file = isShortened && stack && findStateFile(stack.backend, stack);
    // A query starts the engine before it builds the schemas of the state's reader.
    const excerpt = file && (await import("./stateExcerpt")).findExcerpt(file, (await importPlaces()).cacheDir());
    const own = excerpt ? { ...memoryEnv(0), PULUMI_BACKEND_URL: excerpt } : memoryEnv(size);
    const start = startPrepared({ ...engine, env: { ...env, ...own } });
    const result = await start(args, options);
    return result.code === 0 || !stack ? result : { ...result, stderr: result.stderr + explainSyntax(stack.file) };
};

/** A deployment needs its plugins, and other variables may lead to another engine or backend: these get a process of their own. */
export const startEngine: StartEngine = async (args, options) => {
    const hasOwnVariables = Object.keys(selectOwn(options.env)).some((name) => !(name in runContextEnv()));
    if (hasOwnVariables || DEPLOYING_COMMANDS.includes(readArguments(args).command))
        return runProcess(process.execPath, [join(PROJECT_DIR, "toolchain", "pulumi.mjs"), ...args], {
            ...options,
            onStart: (child) => endOnAbort(child, ABORT_SIGNAL),
        });
    try {
        return await startDirectly(args, options);
    } catch (error) {
        if (!(error instanceof (await importSteps()).Failure)) throw error;
        return { code: 1, stdout: Buffer.alloc(0), stderr: `error: ${error.message}\n` };
    }
};
