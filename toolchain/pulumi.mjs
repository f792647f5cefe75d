// Pulumi on this project's engine, without the checks and defaults of the command `pulumi-mesos`: npm run -s pulumi -- ARGUMENTS
import { createRequire } from "node:module";
import { checkNode, ensureBundle } from "./project.mjs";
import { isProgram, main } from "./steps.mjs";

/** @returns the exports of stack/engine/run.ts, after a new build if a source has changed */
export async function loadEngineRunner() {
    checkNode();
    await ensureBundle();
    return createRequire(import.meta.url)("../bin/engineRunner.js");
}

if (isProgram(import.meta.url)) await main(async () => (await loadEngineRunner()).runPulumi(process.argv.slice(2)));
