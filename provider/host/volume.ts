/** A data volume that must be mounted before anything else is written to its host. */
import type { Connection } from "../../clients/ssh/connection";
import type { Ssh } from "../../clients/ssh/ssh";
import type { DataVolume } from "./config";
import { runOnHost, toPython } from "./library";

/** Includes the installation of the filesystem's tools. */
const MOUNT_TIMEOUT_SEC = 300;

/**
 * Mounts the volume, and formats it first when it is blank.
 *
 * @returns whether it was not mounted before, and why it cannot be
 * @throws {HostError} when the host is out of reach
 */
export async function mountVolume(
    ssh: Ssh,
    host: string,
    connection: Connection,
    volume: DataVolume,
): Promise<{ readonly isNew: boolean; readonly fault?: string }> {
    const code = `
volume, changes, answer = ${toPython(volume)}, [], {}
try:
    if volume["filesystem"] == "xfs" and not shutil.which("mkfs.xfs"):
        install_packages([{"name": "xfsprogs"}])
    mount_volume(volume, changes)
except (OSError, RuntimeError) as error:
    answer["fault"] = str(error)
print(json.dumps({**answer, "isNew": bool(changes)}))
`;
    const program = { modules: ["host_install"], code, step: "data volume", timeoutSec: MOUNT_TIMEOUT_SEC } as const;
    return (await runOnHost(ssh, host, connection, program)) as {
        isNew: boolean;
        fault?: string;
    };
}
