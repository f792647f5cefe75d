/** The rules for deleting a virtual machine in order to replace it. */
import { HostError } from "../../common/errors";
import { zookeeperPaths } from "../../site/plan/paths";
import type { HostConfigInputs } from "../host/config";

export interface Obstacle {
    readonly reason: string;
    readonly fix: string;
}

/** What this run knows about a machine's successor. A deletion itself gets only the inputs of the last run. */
export interface ReplacementTerms {
    /** That of its pool, as declared now. */
    readonly maxUnavailable?: number;
    /** Why the successor could not be created, or why that is unknown. */
    readonly obstacle?: Obstacle;
    /** Nova still has the machine, and it has not failed. @default false */
    readonly isIntact?: boolean;
    /** Nova has answered that it no longer has the machine. @default false */
    readonly isGone?: boolean;
}

/** By Nova's id. The check of the cloud fills it before the program registers any machine. */
export const replacementTerms = new Map<string, ReplacementTerms>();

/** @throws {HostError} unless the cloud can be expected to create the successor */
export function requireSuccessor(host: string, instance: string): void {
    const obstacle = replacementTerms.get(instance)?.obstacle;
    if (obstacle !== undefined)
        throw new HostError(host, "replacement", `the machine is not deleted: ${obstacle.reason}`, obstacle.fix);
}

/** Names the data that would end with a service's machine, because no other member and no data volume has it. */
export function findOnlyCopy({ service, files, volume }: HostConfigInputs): string | undefined {
    if ((service.kind !== "zookeeper" && service.kind !== "mesosMaster") || service.members.length > 1)
        return undefined;
    const directory =
        service.kind === "mesosMaster"
            ? service.workDir
            : /^dataDir=(.+)$/m.exec(files[zookeeperPaths.config]?.content ?? "")?.[1];
    if (volume !== undefined && `${directory}/`.startsWith(volume.mount.replace(/\/*$/, "/"))) return undefined;
    return service.kind === "zookeeper" ? "ZooKeeper's data" : "the masters' registry";
}
