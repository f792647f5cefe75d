/** The site's lock for the command tree, and `pulumi-mesos unlock`. */
import { isUsageError, UserError } from "../../common/errors";
import { warn } from "../../common/warn";
import { createHolder, describeHolder } from "../../provider/lock/holder";
import { Share } from "../../provider/lock/share";
import { LockRefused, SiteLocked } from "../../provider/lock/siteLock";
import { locateStack, type StackLocation } from "../../stack/location";
import { holdLock } from "../../stack/lock/hold";
import { findLockHosts } from "../../stack/lock/hosts";
import type { SiteChange } from "../siteChange";
import type { UnlockOptions } from "./verb";

/** Runs a verb's action, or sets the exit status to 1 if it cannot have the lock. */
export async function runLocked(verb: string, change: SiteChange, action: () => Promise<void>): Promise<void> {
    let location: StackLocation;
    try {
        location = locateStack(change, false);
    } catch (error) {
        if (!isUsageError(error) && !(error instanceof UserError)) throw error;
        // The verb reports this in its own way. Pulumi may ask for the stack instead; then the plugin takes the lock.
        return action();
    }
    try {
        await holdLock(await findLockHosts(location, warn), createHolder(verb, change.isRoutine), action);
    } catch (error) {
        if (!(error instanceof SiteLocked || error instanceof LockRefused)) throw error;
        process.stderr.write(`error: nothing was changed: ${error.message}\n`);
        process.exitCode = 1;
    }
}

/** @returns the exit status */
export async function runUnlock({ force, ...options }: UnlockOptions): Promise<number> {
    const hosts = await findLockHosts(locateStack(options, false), warn);
    const holder = createHolder("unlock --force");
    const shares = hosts.map((host) => new Share(host, force ? "revoke" : "read", holder));
    await Promise.all(shares.map(({ ended }) => ended));
    for (const { target, state } of shares) if (state.kind === "unknown") warn(`${target.host}: ${state.reason}`);
    if (shares.length > 0 && shares.every(({ state }) => state.kind === "unknown"))
        throw new UserError("none of the hosts that keep the lock answers");
    const [rival] = shares.flatMap(({ state }) => (state.kind === "busy" ? [describeHolder(state.rival)] : []));
    if (rival === undefined) {
        process.stdout.write("the site is not locked\n");
        return 0;
    }
    process.stdout.write(
        force
            ? `took the lock from ${rival}, which will now stop; steps that it has already started on hosts will still finish\n`
            : `the site is locked by ${rival}\n  to stop that command and free the lock, add --force\n`,
    );
    return force ? 0 : 1;
}
