/** `resources.disks` of pools and their overrides. */
import { posix } from "node:path";
import { formatPath } from "../fieldPath";
import { expandRanges } from "../hostRanges";
import { isBelow } from "../plan/makeHostSpec";
import { zookeeperDirectories } from "../plan/zookeeper";
import type { PoolConfig, ResourcesConfig } from "../schema";
import type { CheckInput, Report } from "./report";

const normalize = (path: string): string => posix.resolve(path);

const systemDirectories = [
    "/boot",
    "/dev",
    "/etc",
    "/home",
    "/proc",
    "/root",
    "/run",
    "/sys",
    "/tmp",
    "/usr",
    "/var/lib",
    "/var/log",
];

/** The directories on the pool's hosts that hold something else, each with what that is. */
function listUsedDirectories({ site, uses }: CheckInput, pool: PoolConfig): (readonly [string, string])[] {
    const members = new Set(expandRanges(pool.hosts));
    const runs = (kind: string): boolean => uses.some(({ host, role }) => role === kind && members.has(host));
    return [
        ...systemDirectories.map((path) => [path, "the system's files"] as const),
        ...[pool.dataDir, pool.workDir ?? pool.dataDir, pool.runtimeDir].map(
            (path) => [path, "the agent's own files"] as const,
        ),
        ...(runs("zookeeper") ? zookeeperDirectories(site.zookeeper) : []).map(
            (path) => [path, "ZooKeeper's data"] as const,
        ),
        ...(runs("mesosMaster") ? [[site.masters.workDir, "the masters' registry"] as const] : []),
    ];
}

function checkDiskList(
    path: string,
    disks: ResourcesConfig["disks"] = [],
    listUsed: () => readonly (readonly [string, string])[],
    report: Report,
): void {
    disks.forEach(({ type, path: value }, index) => {
        const root = normalize(value);
        const fieldPath = `${path}[${index}].path`;
        const earlier = disks
            .slice(0, index)
            .find((other) => isBelow(root, normalize(other.path)) || isBelow(normalize(other.path), root));
        if (earlier !== undefined)
            report.addError(
                "DISK_TWICE",
                fieldPath,
                `this disk and ${earlier.path} are the same, or one is inside the other`,
                {
                    value,
                    fix: "give each disk a directory of its own",
                },
            );
        const [used, content] =
            (type === "mount" ? listUsed() : []).find(([directory]) => isBelow(normalize(directory), root)) ?? [];
        if (used !== undefined)
            report.addError(
                "DISK_IN_USE",
                fieldPath,
                `Mesos gives a mount disk to a task, and deletes everything on it afterwards; ${used} holds ${content ?? ""}`,
                { value, allowed: "a mount point that holds nothing else", fix: "use another disk, or `type: path`" },
            );
    });
}

export function checkDisks(input: CheckInput, name: string, pool: PoolConfig, report: Report): void {
    const listUsed = (): ReturnType<typeof listUsedDirectories> => listUsedDirectories(input, pool);
    checkDiskList(formatPath(["pools", name, "resources", "disks"]), pool.resources.disks, listUsed, report);
    for (const [range, { resources }] of Object.entries(pool.overrides))
        checkDiskList(
            formatPath(["pools", name, "overrides", range, "resources", "disks"]),
            resources?.disks,
            listUsed,
            report,
        );
}
