/** Variables that spare the engine from writing the whole state at every step, where that is safe. */
import { PREVIEW_COMMANDS, readArguments } from "./arguments";

/** That of about 600 agents. */
export const LARGE_STATE_BYTES = 8 * 2 ** 20;

/**
 * On a small site, memory is cheaper than collecting it. A large one gets Go's defaults: near a limit, the engine would collect all the time.
 *
 * @param stateBytes Infinity if it is not known
 */
export const memoryEnv = (stateBytes: number, env = process.env): NodeJS.ProcessEnv =>
    stateBytes >= LARGE_STATE_BYTES ? {} : { GOMEMLIMIT: env["GOMEMLIMIT"] || "2200MiB", GOGC: env["GOGC"] || "400" };

/** By default the engine writes the whole state at every step, even in a preview, which keeps nothing. */
export function previewEnv(args: readonly string[], env = process.env, stateBytes = 0): NodeJS.ProcessEnv {
    if (!PREVIEW_COMMANDS.includes(readArguments(args).command)) return {};
    return { PULUMI_EXPERIMENTAL: "true", PULUMI_SKIP_CHECKPOINTS: "true", ...memoryEnv(stateBytes, env) };
}
