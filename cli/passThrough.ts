/**
 * Pulumi's own commands. They work on the same stack as the other verbs: the selected one, or the only one that has a file. A stack
 * that was never created is created first, so that the first preview of a new site works.
 */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { findPulumiProject, findSelectedStack, hasOwnKey, shortStackName } from "../clients/pulumiProject";
import { UserError } from "../common/errors";
import { importSteps } from "../common/importModule";
import { PROJECT_DIR } from "../common/project";
import { prepareCloudVariables } from "../stack/cloudVariables";
import { checkDestroy, DestroyRefused } from "../stack/deploy/destroyCheck";
import { runWithSafeguards } from "../stack/deploy/safeguards";
import { PREVIEW_COMMANDS, readArguments, splitAtDashes } from "../stack/engine/arguments";
import { runPulumi } from "../stack/engine/run";
import { locateStack, type StackLocation } from "../stack/location";

const ENGINE = join(PROJECT_DIR, "toolchain", "pulumi.mjs");
/** For these, a stack that was never created is created first. */
const CREATING_COMMANDS = ["preview", "pre", "up", "update", "refresh", "import", "config"];
const STACK_COMMANDS = [...CREATING_COMMANDS, "destroy", "logs", "watch"];

const wasCreated = (file: string): boolean => hasOwnKey(readFileSync(file, "utf8"));

/** @returns undefined when Pulumi has to find the stack itself, or to say why it cannot */
function tryLocateStack(options: { readonly stack?: string; readonly cwd?: string }): StackLocation | undefined {
    try {
        return locateStack(options);
    } catch {
        return undefined;
    }
}

/** Shows the progress of the first use, but not that the stack exists, which is fine. */
function createStack({ stack, folder }: StackLocation): Promise<void> {
    const args = [ENGINE, "-C", folder, "stack", "init", stack, "--no-select", "--non-interactive"];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "inherit", "pipe"] });
    let exists = false;
    createInterface({ input: child.stderr }).on("line", (line) => {
        if (line.endsWith("already exists")) exists = true;
        else process.stderr.write(`${line}\n`);
    });
    return new Promise((resolve, reject) => {
        child.on("error", reject).on("close", (code) => {
            if (code === 0 || exists) resolve();
            else reject(new UserError(`cannot create the stack ${stack}`));
        });
    });
}

async function prepareArguments([command = "", ...rest]: readonly string[]): Promise<readonly string[]> {
    const args = [command, ...rest];
    const [options, operands] = splitAtDashes(rest);
    if (!STACK_COMMANDS.includes(command) || options.includes("--help") || options.includes("-h")) return args;
    const { stack, cwd } = readArguments(args);
    const location = tryLocateStack({ stack, cwd });
    if (location === undefined) return args;
    const project = findPulumiProject(location.folder);
    const selected = project && findSelectedStack(project);
    // Pulumi selects existing stacks only, and notes them with organization and project.
    const exists = shortStackName(selected ?? "") === shortStackName(location.stack) || wasCreated(location.file);
    if (!exists && CREATING_COMMANDS.includes(command)) await createStack(location);
    if (command !== "config")
        Object.assign(
            process.env,
            prepareCloudVariables(location, PREVIEW_COMMANDS.includes(command) ? "preview" : "change"),
        );
    // Of a part of the stack, the plugin checks each step.
    if (command === "destroy" && !rest.some((word) => /^(-t|-x|--target|--exclude(=|$))/.test(word)))
        Object.assign(process.env, await checkDestroy(ENGINE, location));
    return stack === undefined && selected === undefined
        ? [command, ...options, "--stack", location.stack, ...operands]
        : args;
}

/** Sets the exit status: Pulumi's own; 1 if the command is refused or the engine is not available; 3 if the stack cannot be prepared. */
export async function runPulumiVerb(args: readonly string[]): Promise<void> {
    try {
        const prepared = await prepareArguments(args);
        await (await importSteps()).main(() => runPulumi(prepared, { runOnStack: runWithSafeguards }));
    } catch (error) {
        process.stderr.write(`error: ${(error as Error).message}\n`);
        process.exitCode = error instanceof DestroyRefused ? 1 : 3;
    }
}
