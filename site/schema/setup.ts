/** `setup`: the site's own scripts, which run on hosts before the services. */
import * as z from "zod";
import { durationSec, integerField, nonEmptyText } from "./values";

const stepSchema = z.strictObject({
    name: nonEmptyText("Name of the step, e.g. `cvmfs`. It must be unique among the steps of a host."),
    script: nonEmptyText(
        "Script that root runs on the host. It must be safe to run more than once. The first line can name an interpreter, e.g. `#!/usr/bin/env python3`; otherwise, `sh -e` runs it, which stops at the first command that fails.",
    ).optional(),
    scriptFile: nonEmptyText("File with the script, relative to the project's folder; instead of `script`.").optional(),
    environment: z
        .record(z.string(), z.union([z.string(), z.number(), z.boolean()]))
        .default({})
        .describe(
            "Environment variables of the scripts. `${secret:NAME}` and `${config:NAME}` in a value stand for values of the stack's configuration.",
        ),
    version: integerField("Change this number to run the step again although its script stays the same.", 1),
    undo: nonEmptyText(
        "Script that runs when the step or its host is removed. Default: none; the step's changes stay on the host.",
    ).optional(),
    undoFile: nonEmptyText("File with the undo script; instead of `undo`.").optional(),
    timeoutSec: durationSec("Time limit for each script", 1800),
});

/** @param hosts completes "Scripts that run on …" */
export const setupSteps = (hosts: string) =>
    z
        .array(stepSchema)
        .default([])
        .describe(
            `Scripts that run on ${hosts}, in this order, before services are set up there. Each runs once, and again when its text, its environment or its \`version\` changes.`,
        );
