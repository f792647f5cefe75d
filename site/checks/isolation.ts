/**
 * A pool's launcher, isolators and containerizers, which agents accept only in certain combinations. From `MesosContainerizer::create`
 * and each isolator's `create` in Mesos 1.11.
 */
import { findV1Isolators } from "../../clients/mesos/cgroups";
import { agentShapes } from "../plan/agents";
import type { Distribution, PoolConfig } from "../schema";
import type { Report } from "./report";
import { formatList } from "./typeFixes";

const LINUX = "filesystem/linux";

const needLinux: readonly string[] = [
    ...["namespaces/ipc", "namespaces/pid", "linux/devices", "gpu/nvidia"],
    ...["volume/csi", "volume/host_path", "volume/image", "volume/secret"],
];

const neededFlags: Readonly<Record<string, string>> = {
    "linux/seccomp": "seccomp_config_dir",
    "volume/csi": "csi_plugin_config_dir",
};

/** By the option of Mesos' `configure` that adds them. */
const optionalIsolators: Readonly<Record<string, string>> = {
    "disk/xfs": "--enable-xfs-disk-isolator",
    "linux/seccomp": "--enable-seccomp-isolator",
    "network/port_mapping": "--enable-port-mapping-isolator",
    "network/ports": "--enable-network-ports-isolator",
};

const isFilesystem = (name: string): boolean => name.startsWith("filesystem/");
const isNetwork = (name: string): boolean => name.startsWith("network/") && name !== "network/ports";

function checkRepeated(path: string, list: readonly string[], report: Report): void {
    const unique = [...new Set(list)];
    if (unique.length < list.length)
        report.addError("LIST_REPEATS", path, "the agents do not start if an item is listed twice", {
            value: list,
            fix: formatList(unique),
        });
}

function checkLauncher(path: string, { launcher, isolation }: PoolConfig, hasMesos: boolean, report: Report): void {
    const needsLinux = (name: string): boolean =>
        /^(cgroups|namespaces|filesystem\/linux)/.test(name) || (hasMesos && name === "network/ports");
    if (launcher === "posix" && isolation.some(needsLinux))
        report.addError("LAUNCHER_POSIX", `${path}.launcher`, "the posix launcher does not support these isolators", {
            value: isolation,
            allowed: "launcher: linux, or posix/cpu, posix/mem, disk/du",
        });
}

/** The first problem only, since its fix is the whole list. */
function findCombinationFault({
    isolation,
    imageProviders,
}: PoolConfig): [reason: string, fixed: string[]] | undefined {
    const names = [...new Set(isolation)];
    const needing =
        names.find((name) => needLinux.includes(name)) ?? (imageProviders.length > 0 ? "images" : undefined);
    const filesystem = needing === undefined && !names.includes(LINUX) ? names.find(isFilesystem) : LINUX;
    const network = names.find(isNetwork);
    const lacksDevices = names.includes("gpu/nvidia") && !names.some((name) => /^cgroups\/(all|devices)$/.test(name));
    const lacksLinux = filesystem === LINUX && !names.includes(LINUX);
    const kept = names.filter((name) =>
        isFilesystem(name) ? name === filesystem : !isNetwork(name) || name === network,
    );
    const fixed = [...kept, ...(lacksLinux ? [LINUX] : []), ...(lacksDevices ? ["cgroups/devices"] : [])];
    if (lacksLinux) return [`with ${needing ?? ""}, but without ${LINUX}`, fixed];
    if (lacksDevices) return ["with gpu/nvidia, but without cgroups/devices", fixed];
    return kept.length < names.length ? ["with two isolators for file systems, or two for networks", fixed] : undefined;
}

function checkIsolatorFlags(path: string, { isolation, flags }: PoolConfig, report: Report): void {
    isolation.forEach((name, index) => {
        const [flag, option] = [neededFlags[name], optionalIsolators[name]];
        if (flag !== undefined && flags[flag] === undefined)
            report.addError(
                "ISOLATOR_FLAG",
                `${path}.isolation[${index}]`,
                `the agents do not start with this isolator unless ${flag} is set`,
                {
                    value: name,
                    fix: `set ${path}.flags.${flag}, or remove the isolator`,
                },
            );
        if (option !== undefined)
            report.addWarning(
                "ISOLATOR_OPTIONAL",
                `${path}.isolation[${index}]`,
                `the agents start with this isolator only if Mesos was built with ${option}`,
                { value: name },
            );
    });
    const cniFlags = ["network_cni_config_dir", "network_cni_plugins_dir"];
    const [given, missing] = flags["network_cni_config_dir"] === undefined ? cniFlags.toReversed() : cniFlags;
    const usesCni = (isolation.find(isNetwork) ?? "network/cni") === "network/cni";
    if (
        usesCni &&
        given !== undefined &&
        missing !== undefined &&
        flags[given] !== undefined &&
        flags[missing] === undefined
    )
        report.addError(
            "ISOLATOR_FLAG",
            `${path}.flags.${given}`,
            `the agents do not start with this flag unless ${missing} is set`,
            {
                value: flags[given],
                fix: `set ${path}.flags.${missing}`,
            },
        );
}

/** From isolators/gpu/allocator.cpp. */
function checkGpus(path: string, pool: PoolConfig, hasMesos: boolean, report: Report): void {
    const devices = pool.flags["nvidia_gpu_devices"];
    const flagPath = `${path}.flags.nvidia_gpu_devices`;
    if (!pool.isolation.includes("gpu/nvidia")) {
        if (devices !== undefined)
            report.addError(
                "GPU_DEVICES",
                flagPath,
                "the agents do not start with this flag unless the isolator gpu/nvidia is enabled",
                {
                    value: devices,
                    fix: `add gpu/nvidia to ${path}.isolation, or remove the flag`,
                },
            );
        return;
    }
    if (!hasMesos || String(devices).startsWith("file://")) return;
    const count = devices === undefined ? 0 : new Set(String(devices).split(",").filter(Boolean)).size;
    const counts = new Set(agentShapes(pool).map(({ resources }) => resources.gpus ?? 0));
    const [gpus = 0] = [...counts].filter((one) => one !== count);
    if (counts.size === 0 || (counts.size === 1 && counts.has(count))) return;
    const indexes = Array.from({ length: Math.min(gpus, 64) }, (_, index) => index);
    const fix = gpus === 0 ? `set ${path}.resources.gpus to ${count}` : `"${indexes.join(",")}"`;
    report.addError(
        "GPU_DEVICES",
        flagPath,
        `the agents do not start unless this flag lists as many devices as they have GPUs (${gpus})`,
        {
            value: devices,
            fix: counts.size === 1 ? fix : "give hosts with another number of GPUs a pool of their own",
        },
    );
}

function checkClusterd(
    path: string,
    { isolation, launcher, systemdSupport, containerizers }: PoolConfig,
    report: Report,
): void {
    if (launcher !== "linux") return;
    for (const name of containerizers.includes("mesos") ? findV1Isolators(isolation) : [])
        report.addError(
            "ISOLATOR_CGROUP",
            `${path}.isolation[${isolation.indexOf(name)}]`,
            "clusterd does not start with this isolator on cgroup v2",
            {
                value: name,
                fix: name === "cgroups/blkio" ? "remove it, or use cgroups/all" : "remove it",
            },
        );
    // `systemd::initialize` in src/linux/systemd.cpp looks for a hierarchy of cgroup v1.
    if (systemdSupport === true)
        report.addWarning(
            "SYSTEMD_CGROUP",
            `${path}.systemdSupport`,
            "clusterd does not start with this setting on cgroup v2",
            {
                value: true,
                fix: "false",
            },
        );
}

export function checkIsolation(path: string, pool: PoolConfig, { flavour }: Distribution, report: Report): void {
    const { isolation, imageProviders, containerizers } = pool;
    const hasMesos = containerizers.includes("mesos");
    checkRepeated(`${path}.containerizers`, containerizers, report);
    checkLauncher(path, pool, hasMesos, report);
    checkGpus(path, pool, hasMesos, report);
    if (flavour === "clusterd") checkClusterd(path, pool, report);
    if (isolation.includes("docker/runtime") && !imageProviders.includes("docker"))
        report.addError("IMAGE_PROVIDER", `${path}.imageProviders`, "the isolator docker/runtime needs Docker images", {
            value: imageProviders,
            allowed: "[docker]",
            fix: formatList([...imageProviders, "docker"]),
        });
    // The Docker containerizer ignores the isolators.
    if (!hasMesos) return;
    // `Capabilities::create` in src/linux/capabilities.cpp refuses a kernel with capabilities that it does not know.
    if (flavour === "apache" && isolation.includes("linux/capabilities"))
        report.addWarning(
            "ISOLATOR_KERNEL",
            `${path}.isolation[${isolation.indexOf("linux/capabilities")}]`,
            "agents of Apache Mesos up to 1.11 do not start with this isolator on Linux 5.8 or newer",
            {
                value: "linux/capabilities",
                fix: "remove it, or use clusterd",
            },
        );
    const [reason, fixed] = findCombinationFault(pool) ?? [];
    if (fixed === undefined) checkRepeated(`${path}.isolation`, isolation, report);
    else
        report.addError("ISOLATOR_COMBINATION", `${path}.isolation`, `the agents do not start ${reason ?? ""}`, {
            value: isolation,
            fix: `${formatList(fixed)}${pool.launcher === "posix" && fixed.includes(LINUX) ? ", with launcher: linux" : ""}`,
        });
    checkIsolatorFlags(path, pool, report);
    if (isolation.every((item) => !item.startsWith("cgroups/")))
        report.addWarning("ISOLATION_NONE", `${path}.isolation`, "nothing limits the CPUs and memory of a task", {
            value: isolation,
            allowed: "with cgroups/cpu and cgroups/mem",
        });
}
