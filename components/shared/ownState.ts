/** The stack's own state. The engine tells neither program nor plugin what a run will remove, so the program reads what exists. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { parseExport, type RecordedResource } from "../../clients/pulumiState";
import { projectOf, stackOf } from "../../clients/pulumiUrn";
import { readRunContext } from "../../common/runContext";

const EXPORT_TIMEOUT_MS = 300_000;

type OwnState = readonly RecordedResource[] | Error;

/** Creates a value once for each run. With the Automation API, one process runs many. */
export function oncePerRun<T>(create: () => T): () => T {
    const values = new WeakMap<object, T>();
    return () => {
        const run = pulumi.runtime.getStackResource() ?? create;
        const value = values.get(run) ?? create();
        values.set(run, value);
        return value;
    };
}

/** False under Pulumi's mocks, where there is no state. */
export const hasEngine = (): boolean => pulumi.runtime.getEngine() !== undefined;

/**
 * During an `up` the engine holds the stack's lock, so the result cannot be out of date. A stack reference would not do: a killed run
 * records resources, but no outputs.
 */
export function exportOwnState(...flags: readonly string[]): OwnState {
    const organization = pulumi.getOrganization();
    // Self-managed backends all have this organization, and old ones accept only the bare name.
    const prefix = organization === "organization" ? "" : `${organization}/${pulumi.getProject()}/`;
    const args = ["stack", "export", "--non-interactive", "--stack", `${prefix}${pulumi.getStack()}`, ...flags];
    const { status, stdout, stderr, error } = spawnSync("pulumi", args, {
        cwd: pulumi.getRootDirectory(),
        encoding: "utf8",
        maxBuffer: Infinity,
        timeout: EXPORT_TIMEOUT_MS,
    });
    return status === 0 ? parseExport(stdout) : new Error(`pulumi stack export: ${error?.message ?? stderr.trim()}`);
}

/** @returns undefined if the command has passed none. A program that starts other stacks passes its variables on to them. */
function readPassedState(): OwnState | undefined {
    const { stateFile } = readRunContext();
    const resources = stateFile === undefined ? [] : parseExport(readFileSync(stateFile, "utf8"));
    const { urn = "" } = resources[0] ?? {};
    return stackOf(urn) === pulumi.getStack() && projectOf(urn) === pulumi.getProject() ? resources : undefined;
}

/** The resources before this run, without their secrets; or why they cannot be read. */
export const readOwnResources = oncePerRun((): OwnState =>
    hasEngine() ? (readPassedState() ?? exportOwnState()) : new Error("the program runs without an engine"),
);
