/** The checks that a run must pass before it changes any host. */
import { guardAgentCredential } from "../shared/departures";
import type { Guard, GuardedRun, RunCheck } from "../shared/guard";
import { guardHosts } from "../shared/hostGuard";
import { warnAboutLostWork } from "../shared/lostWork";
import { guardPackages } from "../shared/packageGuard";
import { guardRemovals } from "../shared/removalGuard";
import { guardSecrets } from "../shared/secretGuard";
import { guardVolumes } from "../shared/volumeGuard";

/**
 * The rows run side by side, so that a host which is down costs one timeout. The guards of a row run in turn. The first row that fails is
 * reported: a wrong host explains other faults, and so does a site that belongs to another stack.
 */
const GUARDS: readonly (readonly Guard[])[] = [
    [guardHosts],
    [guardSecrets],
    [guardAgentCredential, guardVolumes, guardRemovals, warnAboutLostWork, guardPackages],
];

/** @returns undefined if there is nothing to check */
export function combineGuards(run: GuardedRun): RunCheck | undefined {
    const rows = GUARDS.map((row) => row.flatMap((guard) => guard(run) ?? []));
    if (rows.flat().length === 0) return undefined;
    return async (failed) => {
        const results = await Promise.allSettled(
            rows.map(async (checks) => {
                for (const check of checks) await check(failed);
            }),
        );
        for (const result of results) if (result.status === "rejected") throw result.reason;
    };
}
