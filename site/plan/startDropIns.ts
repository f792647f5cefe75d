/** What systemd ensures before a service starts. A running one does not need it, so a change restarts none. */
import { quoteForUnit, quoteUnitArgument } from "../../common/formats/systemd";
import { managedFile, programFile } from "./files";
import { listDataFolders } from "./hostSpec";
import type { HostSpec, ManagedFile } from "./types";

const LEFTOVERS_PROGRAM = "/usr/local/lib/pulumi-mesos/mesos_leftovers.py";

/** Makes the units wait for the disks of their data. It must be applied again to a spec that has gained folders. */
export function requireMounts(spec: HostSpec): HostSpec {
    const folders = listDataFolders(spec);
    if (folders.length === 0) return spec;
    const comment = "# Written by pulumi-mesos: the service never starts on the bare mount point of its data.";
    const dropIn = managedFile(`${comment}\n[Unit]\nRequiresMountsFor=${folders.map(quoteForUnit).join(" ")}\n`);
    const files = { ...spec.files };
    for (const unit of Object.keys(spec.units))
        if (unit.endsWith(".service")) files[`/etc/systemd/system/${unit}.d/mounts.conf`] = dropIn;
    return { ...spec, files };
}

/** @param folder the agent's work directory, or the one with ZooKeeper's transaction logs */
export function leftoversDropIn(
    unitFile: string,
    server: "agent" | "zookeeper",
    folder: string,
): Record<string, ManagedFile> {
    const comment = "# Written by pulumi-mesos: some leftovers of a crash would keep the server from starting.";
    const command = `/usr/bin/env python3 ${LEFTOVERS_PROGRAM} ${server} ${quoteUnitArgument(folder)}`;
    return {
        [`${unitFile}.d/leftovers.conf`]: managedFile(`${comment}\n[Service]\nExecStartPre=-${command}\n`),
        [LEFTOVERS_PROGRAM]: { ...programFile("programs/cleaner/mesos_leftovers.py"), isShared: true },
    };
}
