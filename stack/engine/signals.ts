/**
 * Passes each signal on to the engine exactly once: to the engine, the first means "finish the current steps" and the second "stop now".
 * A terminal, `timeout` or a service manager signals the whole process group, so the engine has that signal already. Node.js does not
 * tell to whom a signal was sent, but an idle process in the same group does: it survives only if this process alone was meant.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** Signals within this time are one: npm and `timeout` send their child another copy. */
const COPIES_MS = 200;

class Witness {
    private readonly child = spawn("cat", { stdio: ["pipe", "ignore", "ignore"] });
    private readonly result = new Promise<boolean>((resolve) => {
        this.child.on("error", () => resolve(false)).on("exit", (_, signal) => resolve(signal !== null));
        this.child.stdin.on("error", () => undefined);
    });

    /** @returns whether a signal had ended it before */
    public end(): Promise<boolean> {
        this.child.stdin.end();
        return this.result;
    }
}

/** @returns a function that ends the forwarding */
export function forwardSignals(engine: ChildProcess): () => void {
    let witness: Witness | undefined = new Witness();
    let isEnded = false;
    const forward = async (signal: NodeJS.Signals): Promise<void> => {
        const current = witness;
        if (current === undefined) return;
        witness = undefined;
        await sleep(COPIES_MS);
        if (!isEnded) witness = new Witness();
        if (!(await current.end())) engine.kill(signal);
    };
    const listener = (signal: NodeJS.Signals): void => void forward(signal);
    for (const name of SIGNALS) process.on(name, listener);
    return () => {
        isEnded = true;
        for (const name of SIGNALS) process.off(name, listener);
        void witness?.end();
    };
}

/** Tells a process of this package that the site's lock is lost. An engine that ended in order would write its outdated state. */
export const ABORT_SIGNAL = "SIGUSR2";

/** @param signal `SIGKILL` for the engine, {@link ABORT_SIGNAL} for a process that starts it */
export function endOnAbort(child: ChildProcess, signal: NodeJS.Signals): void {
    const end = (): void => void child.kill(signal);
    process.on(ABORT_SIGNAL, end);
    child.once("close", () => process.off(ABORT_SIGNAL, end));
}
