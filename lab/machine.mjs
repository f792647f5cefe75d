// What the lab needs of this machine. Nothing here installs or changes anything: the test runner asks before the build, too.
import { spawnSync } from "node:child_process";
import { accessSync, constants, existsSync, readFileSync, statfsSync } from "node:fs";
import { dirname } from "node:path";
import { listHierarchies } from "./cgroups.mjs";

/** Their bits, from linux/capability.h. */
const CAPABILITIES = { NET_ADMIN: 12n, SYS_CHROOT: 18n, SYS_ADMIN: 21n, MKNOD: 27n };

/** File systems that cannot be the upper layer of an overlay, or are too small for it, by their numbers in linux/magic.h. */
const UNFIT_FILE_SYSTEMS = new Map([
    [0x794c7630, "an overlay"],
    [0x01021994, "tmpfs"],
    [0x858458f6, "ramfs"],
    [0x6969, "NFS"],
]);

/** @param {string} path */
function isWritable(path) {
    try {
        accessSync(path, constants.W_OK);
        return true;
    } catch {
        return false;
    }
}

/** @returns {string | undefined} what root lacks here, as in a container */
function findMissingPrivilege() {
    if (!/^\s*0\s+0\s+4294967295\s*$/.test(readFileSync("/proc/self/uid_map", "utf8")))
        return "is only the root of a user namespace";
    const granted = BigInt(`0x${/^CapEff:\s*(\w+)/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1] ?? "0"}`);
    const lacking = Object.entries(CAPABILITIES).filter(([, bit]) => ((granted >> bit) & 1n) === 0n);
    if (lacking.length > 0) return `lacks ${lacking.map(([name]) => `CAP_${name}`).join(", ")}`;
    if (!listHierarchies().some(({ dir }) => isWritable(dir))) return "may not create cgroups";
    const { status, error } = spawnSync("unshare", ["--mount", "--net", "true"]);
    return status === 0 || error !== undefined ? undefined : "may not create namespaces";
}

/**
 * @param {string} labDir where the hosts' disks would be
 * @returns {string | undefined} why the lab cannot run here, as the rest of a sentence about it
 */
export function explainNoLab(labDir) {
    if (process.platform !== "linux")
        return `needs Linux, and this is ${process.platform === "darwin" ? "macOS" : process.platform}`;
    if (process.arch !== "x64") return `needs an x86-64 processor for its Mesos, and this is ${process.arch}`;
    if (!existsSync("/etc/debian_version")) return "needs apt to install its tools, and is tested on Debian 12 and 13";
    if (process.getuid() !== 0) return "needs root, to create network bridges, mounts and cgroups";
    const privilege = findMissingPrivilege();
    if (privilege !== undefined) return `needs a machine or a privileged container: here, root ${privilege}`;
    let dir = labDir;
    while (!existsSync(dir)) dir = dirname(dir);
    const type = UNFIT_FILE_SYSTEMS.get(statfsSync(dir).type);
    return (
        type &&
        `cannot keep its hosts' disks in ${labDir}, which is on ${type}: set PULUMI_MESOS_LAB to a directory on ext4, xfs or btrfs`
    );
}

/** Whether the controllers that Apache Mesos uses by default are mounted as cgroup v1. */
export const hasCgroupV1 = () =>
    ["cpu", "memory", "freezer"].every((name) =>
        listHierarchies().some(({ type, options }) => type === "cgroup" && options.split(",").includes(name)),
    );
