import { runProcess } from "../../common/process";
import type { StartEngine } from "../../stack/engine/start";

/** Runs a script of Node.js in place of the engine. */
export const startScript =
    (file: string): StartEngine =>
    (args, options) =>
        runProcess(process.execPath, [file, ...args], options);
