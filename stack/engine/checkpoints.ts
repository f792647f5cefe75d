/** Variables that spare the engine from writing the whole state at every step, where that is safe. */
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { shortStackName } from "../../clients/pulumiProject";
import { PREVIEW_COMMANDS, readArguments, WRITING_COMMANDS } from "./arguments";
import { LARGE_STATE_BYTES } from "./stateExcerpt";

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

/**
 * The engine writes the whole state at every step: with many apps that is most of the time of an `up`, and it grows with the square of
 * their number. A stack with only apps, jobs and quotas can do without, because a killed run's objects are found again by their names.
 * Machines and generated secrets cannot be found again: every step is written if a stack file mentions hosts, or might.
 */
export function checkpointEnv(args: readonly string[], folder = process.cwd(), env = process.env): NodeJS.ProcessEnv {
    const { command, stack = "", cwd = "" } = readArguments(args);
    const file = join(resolve(folder, cwd), `Pulumi.${shortStackName(stack)}.yaml`);
    if (env["PULUMI_SKIP_CHECKPOINTS"] !== undefined || !WRITING_COMMANDS.includes(command) || !existsSync(file))
        return {};
    const text = readFileSync(file, "utf8");
    const isWithoutHosts =
        /^ *pulumi-mesos:site:/m.test(text) && !/\b(hosts|hostFiles|openstack|pools|members)\b/.test(text);
    return isWithoutHosts ? { PULUMI_SKIP_CHECKPOINTS: "true" } : {};
}
