/** Completes the plan of a service on a host with what follows from the host: connection, zone and disks. */
import { quoteForUnit } from "../../common/formats/systemd";
import { managedFile } from "./files";
import type { Host, VirtualMachineEntry } from "./hosts";
import { requireMounts } from "./startDropIns";
import { releaseArtifact } from "./systems";
import type { HostSpec, ManagedFile, Preflight, Rollout, Service } from "./types";

/** What a planner decides about a service on a host. */
export interface ServiceSpec extends Pick<HostSpec, "packages" | "files" | "units" | "service" | "repositoryKey"> {
    /** `maxUnavailable` is 1 by default. */
    readonly rollout: Pick<Rollout, "tier" | "healthTimeoutSec"> & Partial<Rollout>;
    /** By default, neither free space nor a cgroup version is required. */
    readonly preflight?: Partial<Preflight> | undefined;
    readonly artifacts?: HostSpec["artifacts"];
    readonly users?: HostSpec["users"];
    readonly directories?: HostSpec["directories"];
}

function findPageFiles({ pageFiles = [] }: Host, service: Service): HostSpec["files"] {
    const own = pageFiles.filter(
        ({ kind, port }) =>
            kind === service.kind && (port === undefined || ("port" in service && port === service.port)),
    );
    return Object.fromEntries(own.flatMap(({ files }) => Object.entries(files)));
}

export function makeHostSpec(host: Host, service: ServiceSpec): HostSpec {
    const { tier, maxUnavailable = 1, maxUnreachable, healthTimeoutSec, testTasks } = service.rollout;
    const { freeMiB = {}, cgroup = "any" } = service.preflight ?? {};
    const spec: HostSpec = {
        host: host.name,
        connection: host.connection,
        offline: host.offline,
        rollout: { tier, maxUnavailable, maxUnreachable, healthTimeoutSec, testTasks },
        preflight: { ...service.preflight, ports: host.ports?.[service.service.kind], freeMiB, cgroup },
        packages: service.packages,
        artifacts: service.artifacts ?? [],
        repositoryKey: service.repositoryKey,
        nodejs: host.nodejs && releaseArtifact("node", host.nodejs),
        users: service.users ?? [],
        directories: service.directories ?? {},
        files: { ...service.files, ...findPageFiles(host, service.service) },
        units: service.units,
        service: service.service,
        protect: host.protect,
    };
    const volume = host.vm?.dataVolume;
    return requireMounts({ ...(volume === undefined ? spec : requireVolume(spec, volume)), zone: host.zone });
}

/** Makes the units wait for the data volume. Free space below its mount point can only be checked once it is mounted. */
function requireVolume(
    spec: HostSpec,
    { mount, filesystem }: NonNullable<VirtualMachineEntry["dataVolume"]>,
): HostSpec {
    const comment = "# Written by pulumi-mesos: the service never writes under the mount point of a missing volume.";
    const dropIn = managedFile(`${comment}\n[Unit]\nRequiresMountsFor=${quoteForUnit(mount)}\n`);
    const dropIns = Object.keys(spec.units).map((unit) => [`/etc/systemd/system/${unit}.d/data-volume.conf`, dropIn]);
    const freeMiB = Object.entries(spec.preflight.freeMiB).filter(([path]) => !isBelow(path, mount));
    return {
        ...spec,
        mount,
        packages: filesystem === "xfs" ? [...spec.packages, { name: "xfsprogs" }] : spec.packages,
        files: { ...spec.files, ...(Object.fromEntries(dropIns) as Record<string, ManagedFile>) },
        preflight: { ...spec.preflight, freeMiB: Object.fromEntries(freeMiB) },
    };
}

/** Whether a path is the directory or below it. */
export function isBelow(path: string, directory: string): boolean {
    return path === directory || path.startsWith(directory.endsWith("/") ? directory : `${directory}/`);
}
