/** Has the engine decrypt the state while a query loads its code and plans: deriving the key is its longest step. */
import { importModule } from "../common/importModule";
import type { ProcessResult } from "../common/process";
import { COMMAND_SEC, startEngine } from "./engine/start";
import { locateStack } from "./stackFiles";

export interface HeadStart {
    /** An excerpt of the state with its secrets. Undefined after any failure: the query then reads the state itself, and reports why not. */
    readonly exported?: Promise<ProcessResult | undefined>;
}

type Options = Parameters<typeof locateStack>[0];

async function exportState(options: Options, onStart: () => void): Promise<ProcessResult | undefined> {
    const { stack, folder } = locateStack(options);
    const { hasEngine } = await importModule<{ hasEngine: () => Promise<boolean> }>("toolchain/engine.mjs");
    // The query may turn out not to need one.
    if (!(await hasEngine())) return undefined;
    const args = ["stack", "export", "--show-secrets", "--non-interactive", "--stack", stack];
    const result = await startEngine(args, { cwd: folder, timeoutSec: COMMAND_SEC, isExcerpt: true, onStart });
    return result.code === 0 ? result : undefined;
}

/** Resolves when the engine runs. */
export const startExport = (options: Options): Promise<HeadStart> =>
    new Promise((resolve) => {
        const proceed = (): void => resolve({ exported });
        const exported = exportState(options, proceed)
            .catch(() => undefined)
            .finally(proceed);
    });
