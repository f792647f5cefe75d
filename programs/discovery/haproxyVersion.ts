/** Adapts a configuration to the HAProxy of the host. */
import { spawnSync } from "node:child_process";

/** What `haproxy -v` prints; empty if it cannot be started. */
export function readHaproxyVersion(program: string): string {
    const { status, stdout } = spawnSync(program, ["-v"], { encoding: "utf8", timeout: 10_000 });
    return status === 0 ? stdout : "";
}

/** Before 2.6, that was experimental. */
export const canAddServers = (version: string): boolean => !/version 2\.[0-5]\b/.test(version);

export function adaptToVersion(config: string, version: string): string {
    if (!/version 2\.[0-5]\b/.test(version)) return config;
    // Versions before 2.6 may not know these. Without the option, a reload closes the idle connections of clients.
    const adapted = config
        .replaceAll("    option idle-close-on-response\n", "")
        .replace(/ hdr Host \S+:%\[bc_dst_port\]$/gm, " hdr Host 127.0.0.1");
    // Before 2.2, the headers of a check follow its version.
    return /version 2\.[01]\b/.test(version)
        ? adapted.replaceAll("\n    http-check send ver HTTP/1.1 hdr Host ", String.raw` HTTP/1.1\r\nHost:\ `)
        : adapted;
}
