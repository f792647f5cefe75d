/** What this run's refresh has found. In `up --refresh`, the engine starts the program before it has stored that in the state. */
import type { HostConfigInputs } from "../host/config";

/** By URN, the inputs from which the program tells that a host has lost its setup steps. */
const refreshed = new Map<string, object>();

export function noteRefreshed(urn: string, { lostSteps, files }: HostConfigInputs): void {
    // Without the contents, which have secrets.
    const paths = Object.keys(files).map((path) => [path, {}] as const);
    refreshed.set(urn, { lostSteps, files: Object.fromEntries(paths) });
}

export const listRefreshed = (): Promise<{ inputs: string }> =>
    Promise.resolve({ inputs: JSON.stringify(Object.fromEntries(refreshed)) });
