// Starts the command tree of cli/. In a checkout, it bundles the sources first if they have changed.
import { createRequire } from "node:module";
import { join } from "node:path";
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
