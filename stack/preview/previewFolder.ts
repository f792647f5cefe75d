/** A private folder for the time of a preview. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RunContext } from "../../common/runContext";
import type { StackState } from "../engine/stackCommands";

/**
 * @param state as it is now. The program then reads it from the folder, and need not start the engine to fetch it again
 * @param work gets the context that tells the program so
 */
export async function inPreviewFolder<T>(
    state: StackState | undefined,
    work: (context: RunContext, folder: string) => Promise<T>,
): Promise<T> {
    // Secrets in a state and in a plan are encrypted, but the site's configuration is not.
    const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-preview-"));
    try {
        if (state === undefined || state.resources.length === 0) return await work({}, folder);
        const stateFile = join(folder, "state.json");
        writeFileSync(stateFile, state.text, { mode: 0o600 });
        return await work({ stateFile }, folder);
    } finally {
        rmSync(folder, { recursive: true, force: true });
    }
}
