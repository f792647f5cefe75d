/**
 * Finds the moment at which a program has declared everything: when it has nothing left to do but wait for its sites.
 *
 * Node.js reports that with `beforeExit`. The SDK leaves the first such event to libraries, and ends the run at the second
 * (cmd/run/index.ts of @pulumi/pulumi).
 */
import * as pulumi from "@pulumi/pulumi";
import { hasEngine } from "../shared/ownState";
import { readSdkStore } from "../shared/sdkStore";
import { findInspector } from "./inspector";

/** A test runner or a user of the Automation API keeps its process busy, so there a pause counts as the end. */
const PAUSE_MS = 250;

const waiting = new Set<() => void>();
/** Sites and their work that wait for Outputs. */
const unfinished = new Set<{ readonly message: string }>();
let wasIdle = false;

process.prependListener("beforeExit", () => {
    wasIdle = true;
    const [stuck] = unfinished;
    if (waiting.size === 0 && stuck !== undefined && !pulumi.log.hasErrors() && !readSdkStore().terminated) {
        unfinished.clear();
        // Otherwise the engine would take the resources for removed.
        throw new pulumi.RunError(stuck.message);
    }
    for (const resume of waiting) setImmediate(resume);
});

function ownsProcess(): boolean {
    const { PULUMI_NODEJS_PROJECT: project, PULUMI_NODEJS_STACK: stack } = process.env;
    const isStartedByEngine = hasEngine() && project === pulumi.getProject() && stack === pulumi.getStack();
    return isStartedByEngine || findInspector() !== undefined;
}

function waitForProgramEnd(): Promise<void> {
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

/** Fails the run with the message if the program ends before `work` does. */
export function requireBeforeEnd<T>(message: string, work: Promise<T>): Promise<T> {
    const entry = { message };
    unfinished.add(entry);
    return work.finally(() => unfinished.delete(entry));
}

/** The time in which a program can add to a site. */
export class SiteDeadline {
    private readonly delays: Promise<unknown>[] = [waitForProgramEnd()];
    private isClosed = false;

    /** @param title of what is added, for the message */
    public requireOpen(title: string): void {
        if (this.isClosed)
            throw new pulumi.RunError(
                `${title} comes too late: its site has already been planned\n  fix: declare it without waiting for a site's outputs; in a test or with the Automation API, pass the code that declares it to site.waitFor()`,
            );
    }

    public waitFor(work: Promise<unknown>): void {
        this.requireOpen("the call of waitFor()");
        this.delays.push(work);
    }

    /** Plans the site when that time is over. */
    public plan<T>(name: string, create: () => Promise<T>): Promise<T> {
        return requireBeforeEnd(
            `the site "${name}" waits for a value that never resolves\n  fix: do not derive the site's inputs from its own outputs, or from the outputs of its OpenStackHosts`,
            this.close().then(create),
        );
    }

    private async close(): Promise<void> {
        // The list may grow meanwhile.
        for (const delay of this.delays) await delay;
        this.isClosed = true;
        // What comes after the error was never declared, so the plan would be incomplete.
        if (pulumi.log.hasErrors())
            throw new pulumi.RunError("the site was not planned, because the program has failed");
    }
}
