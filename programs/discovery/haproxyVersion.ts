/** Adapts a configuration to the HAProxy of the host. */
import { spawnSync } from "node:child_process";

/** What `haproxy -v` prints; empty if it cannot be started. */
export function readHaproxyVersion(program: string): string {
    const { status, stdout } = spawnSync(program, ["-v"], { encoding: "utf8", timeout: 10_000 });
    return status === 0 ? stdout : "";
}

/** Versions before 2.6 may not know the option. Without it, a reload closes the idle connections of clients. */
export const adaptToVersion = (config: string, version: string): string =>
    /version 2\.[0-5]\b/.test(version) ? config.replaceAll("    option idle-close-on-response\n", "") : config;
