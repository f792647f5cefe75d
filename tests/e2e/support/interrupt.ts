/** Ends the engine in the middle of a run, as the loss of its machine would. */
import { copyDir } from "./places";
import { parentOf, processesLike } from "./processes";
import { forgetOutputs, startUp } from "./stack";

/** @returns whether it was still running */
export function killEngine(): boolean {
    const [plugin] = processesLike(new RegExp(`${copyDir()}/bin/plugin/plugin\\.js`));
    const engine = plugin === undefined ? undefined : parentOf(plugin);
    return engine !== undefined && process.kill(engine, "SIGKILL");
}

/** Starts an `up`, and kills its engine once it has printed all of these. */
export async function interruptUp(...patterns: readonly RegExp[]): Promise<void> {
    const running = startUp();
    for (const pattern of patterns) await running.says(pattern);
    if (!killEngine()) throw new Error(`the run has ended before it could be killed:\n${running.text}`);
    await running.ended;
    forgetOutputs();
}
