// Starts the command tree of cli/. In a checkout, it bundles the sources first if they have changed.
import { existsSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { projectDir } from "./places.mjs";
import { checkNode, ensureBundle } from "./project.mjs";
import { main } from "./steps.mjs";

/** Runs `pulumi-mesos` with these arguments in this process, and sets the exit status. */
export const runCommandLine = (args) =>
    main(async () => {
        checkNode();
        await ensureBundle();
        await createRequire(import.meta.url)(join(projectDir, "bin", "pulumi-mesos.js")).runCommandLine(args);
    });

/**
 * If Node.js was started with this module, runs a verb with the arguments of the process.
 * @param {string} url of the module
 * @param {string[]} verb its words
 */
export function runVerbIfMain(url, verb) {
    const [, program = "", ...args] = process.argv;
    if (!existsSync(program) || realpathSync(program) !== fileURLToPath(url)) return;
    // Not awaited: the verb imports the module, which has to finish loading first.
    void runCommandLine([...verb, ...args]);
}
