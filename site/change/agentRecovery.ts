/** Changed flags with which a restarted agent keeps its id, but loses its containers. Paths are below src/slave/containerizer of Mesos. */
import { normalizeDir, recoverySettings } from "../takeover/runningServer";

type Flags = Readonly<Record<string, string>>;

/** Where each containerizer looks for its containers, with Mesos' defaults. */
function readPlaces(containerizer: string, flags: Flags): Flags {
    if (containerizer === "docker")
        return { "flags.docker_socket": normalizeDir(flags["docker_socket"] ?? "/run/docker.sock") };
    return {
        ...recoverySettings(flags),
        "flags.cgroups_hierarchy": normalizeDir(flags["cgroups_hierarchy"] ?? "/sys/fs/cgroup"),
        "flags.network_cni_root_dir_persist": flags["network_cni_root_dir_persist"] ?? "false",
        "flags.docker_volume_checkpoint_dir": normalizeDir(
            flags["docker_volume_checkpoint_dir"] ?? "/run/mesos/isolators/docker/volume",
        ),
    };
}

/**
 * The agent destroys a container whose resources an isolator cannot update: one without a cgroup for devices
 * (mesos/isolators/gpu/isolator.cpp), or with volumes that are mounts instead of links, or the reverse (mesos/isolators/filesystem).
 */
const NEEDED_FROM_START = ["filesystem/linux", "gpu/nvidia"];

/** Only these isolators can release the volumes and network devices of their containers. */
const NEEDED_TO_END = ["filesystem/linux", "docker/volume", "volume/csi", "network/port_mapping"];

function compareIsolators(old: Flags, next: Flags): string[] {
    const has = ({ isolation = "" }: Flags, name: string): boolean => isolation.split(",").includes(name);
    const added = NEEDED_FROM_START.filter((name) => !has(old, name) && has(next, name));
    const removed = NEEDED_TO_END.filter((name) => has(old, name) && !has(next, name));
    return [
        ...added.map((name) => `running containers lack the isolator ${name}`),
        ...removed.map((name) => `running containers need the isolator ${name}`),
    ];
}

/** @returns one reason for each change that running containers do not survive, or after which they cannot be ended properly */
export function findRecoveryFaults(old: Flags, next: Flags): string[] {
    const listContainerizers = ({ containerizers = "mesos" }: Flags): string[] => containerizers.split(",");
    return listContainerizers(old).flatMap((containerizer) => {
        if (!listContainerizers(next).includes(containerizer)) return `the containerizer ${containerizer} is removed`;
        const places = readPlaces(containerizer, next);
        const moved = Object.entries(readPlaces(containerizer, old))
            .filter(([name, value]) => places[name] !== value)
            .map(([name, value]) => `${name} changes from ${value} to ${places[name] ?? ""}`);
        return containerizer === "mesos" ? [...moved, ...compareIsolators(old, next)] : moved;
    });
}
