/** A site's error in a unit test. */
import { hasEngine } from "../shared/ownState";
import { readSdkStore } from "../shared/sdkStore";
import { findInspector } from "./inspector";

/**
 * Under mocks, nothing ends a program after an error: each promise that waits for the site would report it, and `disconnect()` would
 * wait for the site's resources forever. So the error rejects `disconnect()` instead, or is one unhandled rejection without that call.
 *
 * Call it before a resource waits for the site.
 *
 * @returns under mocks, a promise that stays pending after an error
 */
export function failOnceUnderMocks<T>(site: Promise<T>): Promise<T> {
    if (hasEngine() || findInspector() !== undefined) return site;
    const { settings } = readSdkStore();
    settings.rpcDone = Promise.all([settings.rpcDone, site]);
    return site.catch(() => new Promise<never>(() => undefined));
}
