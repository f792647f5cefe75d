/** Finds a session's files as DDS does (`UserDefaults.cpp` of DDS 3.16). */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseIni } from "./workerPackage";

/** The first one that exists counts. */
const CONFIG_FILES = [
    "$DDS_CONFIG",
    "$HOME/.DDS/DDS.cfg",
    "$DDS_LOCATION/etc/DDS.cfg",
    "$DDS_LOCATION/DDS.cfg",
    "/etc/dds/DDS.cfg",
];

/**
 * @param env of the session's owner, with HOME
 * @returns the path of the file with the commander's address
 */
export function findServerInfo(session: string, env: NodeJS.ProcessEnv): string {
    const expandPath = (path: string): string =>
        path.replace(/^~(?=\/)/, "$HOME").replace(/\$([^/]+)/g, (text, name: string) => env[name] ?? text);
    const file = CONFIG_FILES.map(expandPath).find((path) => existsSync(path));
    const config = parseIni(file === undefined ? "" : readFileSync(file, "utf8").replace(/#.*/g, ""));
    return join(expandPath(config.get("server.work_dir") ?? "$HOME/.DDS"), "sessions", session, "server_info.cfg");
}
