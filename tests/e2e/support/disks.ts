/** Copies the disk of a lab host that is off. */
import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { must } from "./processes";

/**
 * These hold nearly all of a disk's bytes. Only apt and dpkg write there, and they replace a file without changing the old one, so
 * copies can share the files.
 */
const SHARED_FOLDERS = [
    "usr/lib/jvm",
    "usr/lib/mesos",
    "usr/lib/x86_64-linux-gnu",
    "usr/share/java",
    "var/cache/apt/archives",
];

/** An overlay records deletions as devices and as extended attributes. Unless these are named, cp ignores a failure to copy them. */
const EXACTLY = ["--archive", "--preserve=xattr"];

/** Links everything first, and then replaces the links to files that the host may change. Both must be on one file system. */
export async function copyDisk(from: string, to: string): Promise<void> {
    mkdirSync(dirname(to), { recursive: true });
    await must("cp", [...EXACTLY, "--link", "--no-target-directory", from, to]);
    const skipShared = SHARED_FOLDERS.flatMap((folder) => ["-path", `./upper/${folder}`, "-prune", "-o"]);
    const copy = ["cp", ...EXACTLY, "--reflink=auto", "--remove-destination", "--parents", "--target-directory", to];
    await must("find", [".", ...skipShared, "-type", "f", "-exec", ...copy, "{}", "+"], { cwd: from });
}
