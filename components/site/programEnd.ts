/**
 * Finds the moment at which a program has declared everything: when it has nothing left to do but wait for its sites.
 *
 * Node.js reports that with `beforeExit`. The SDK leaves the first such event to libraries, and ends the run at the second
 * (cmd/run/index.ts of @pulumi/pulumi).
 */
import * as pulumi from "@pulumi/pulumi";
import { hasEngine } from "../shared/ownState";
import { findInspector } from "./inspector";

/** A test runner or a user of the Automation API keeps its process busy, so there a pause counts as the end. */
const PAUSE_MS = 250;

const waiting = new Set<() => void>();
/** Sites that wait for Outputs. */
const unplanned = new Set<{ readonly name: string }>();
let wasIdle = false;

process.prependListener("beforeExit", () => {
    wasIdle = true;
    const [stuck] = unplanned;
    if (waiting.size === 0 && stuck !== undefined && !pulumi.log.hasErrors()) {
        unplanned.clear();
        // Otherwise the engine would take the site for removed.
        throw new pulumi.RunError(
            `the site "${stuck.name}" waits for a value that never comes\n  fix: take none of its inputs from its own outputs, or from those of its OpenStackHosts`,
        );
    }
    for (const resume of waiting) setImmediate(resume);
});

function ownsProcess(): boolean {
    const { PULUMI_NODEJS_PROJECT: project, PULUMI_NODEJS_STACK: stack } = process.env;
    const isStartedByEngine = hasEngine() && project === pulumi.getProject() && stack === pulumi.getStack();
    return isStartedByEngine || findInspector() !== undefined;
}

export function waitForProgramEnd(): Promise<void> {
    return new Promise((resolve) => {
        const resume = (): void => {
            waiting.delete(resume);
            resolve();
        };
        waiting.add(resume);
        // The pause begins after the program's synchronous part, however long that takes.
        if (wasIdle || !ownsProcess()) setImmediate(() => setTimeout(resume, PAUSE_MS));
    });
}

/** Fails the run if the program ends before `work` does. */
export function requireBeforeEnd<T>(name: string, work: Promise<T>): Promise<T> {
    const site = { name };
    unplanned.add(site);
    return work.finally(() => unplanned.delete(site));
}
