/** Mounts and grows the data volume of a host. */
import type { Connection } from "../../clients/ssh/connection";
import type { Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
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

export interface SizedVolume extends Pick<DataVolume, "id" | "mount"> {
    readonly sizeGiB: number;
}

/** @throws {HostError} */
async function fitVolume(ssh: Ssh, host: string, connection: Connection, volume: SizedVolume, mayGrow: boolean) {
    const code = `print(json.dumps(fit_volume(${toPython(volume)}, ${toPython(mayGrow)})))`;
    const program = { code, step: "data volume", timeoutSec: MOUNT_TIMEOUT_SEC };
    const answer = (await runOnHost(ssh, host, connection, program)) as {
        sizeGiB?: number;
        changes?: string[];
        fault?: string;
    };
    if (answer.fault !== undefined) throw new HostError(host, program.step, answer.fault);
    return answer;
}

/** @returns the size of its file system in GiB; undefined if it is not mounted */
export const measureVolume = async (
    ssh: Ssh,
    host: string,
    connection: Connection,
    volume: SizedVolume,
): Promise<number | undefined> => (await fitVolume(ssh, host, connection, volume, false)).sizeGiB;

/** Grows its file system while it is in use. One that is not mounted grows when `up` mounts it. @returns what has changed */
export const growVolume = async (
    ssh: Ssh,
    host: string,
    connection: Connection,
    volume: SizedVolume,
): Promise<string[]> => (await fitVolume(ssh, host, connection, volume, true)).changes ?? [];
