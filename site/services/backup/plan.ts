/** Backups of ZooKeeper and the masters' registry: what their programs need to know, and the timers on the hosts. */
import { storeKindOf } from "../../../clients/backups/location";
import { quoteForUnit } from "../../../common/formats/systemd";
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import type { PlanContext } from "../../plan/context";
import { distributionOf, mesosInstall } from "../../plan/distribution";
import { enabledUnit, jsonFile, managedDirectory, managedFile, programFile } from "../../plan/files";
import { type Host, resolveHosts, resolveMembers } from "../../plan/hosts";
import { makeHostSpec } from "../../plan/makeHostSpec";
import { masterPaths } from "../../plan/paths";
import { operatorPrincipal } from "../../plan/principals";
import { targetAccess } from "./storeAccess";
import type { HostSpec, ManagedFile, SchedulerPlan } from "../../plan/types";
import { zookeeperMembers } from "../../plan/zookeeper";
import { zookeeperInstall } from "../../plan/zookeeperInstall";
import { frameworkStates } from "../../plan/zookeeperRoot";
import { timerPaths } from "./paths";

const MODULES = ["mesos_backup.py", "mesos_claims.py", "mesos_copies.py", "mesos_mounts.py", "mesos_stores.py"];

/** The programs of `programs/backup` that every backup needs, and `others`, as the files of a folder. */
export const backupPrograms = (folder: string, others: readonly string[] = []): Record<string, ManagedFile> => ({
    ...Object.fromEntries(
        [...MODULES, ...others].map((name) => [`${folder}/${name}`, programFile(`programs/backup/${name}`)]),
    ),
    // sftp and restic run it.
    [`${folder}/mesos_ssh.py`]: programFile("programs/backup/mesos_ssh.py", "0755"),
});

const paths = {
    ...timerPaths,
    directory: "/etc/pulumi-mesos/backup",
    service: "/etc/systemd/system/mesos-backup.service",
    timer: "/etc/systemd/system/mesos-backup.timer",
};

/** Arguments of Python with which a host shuts its predecessors out of the store. */
export const claimArguments = `${paths.programs}/mesos_backup.py ${paths.settings} claim`;

/** For `RequiresMountsFor` of a backup's unit. @param locations folders and stores */
export const formatMounts = (...locations: readonly string[]): string =>
    locations
        .filter((location) => storeKindOf(location) === "folder")
        .map(quoteForUnit)
        .join(" ");

/** The file in which a host records the last successful backup of a part. */
export const lastBackupFile = (part: string): string => `/var/lib/pulumi-mesos/backup/${part}.json`;

/** Settings of the programs in `programs/backup` for one part. They never contain secrets. */
export type BackupPartSettings = Readonly<Record<string, unknown>>;

/** @param statePaths nodes without which a framework of the site loses its id */
export function zookeeperBackupSettings(
    { cluster, zookeeper }: SiteConfig,
    statePaths: readonly string[],
): BackupPartSettings {
    const { dataDir, dataLogDir, clientPort } = zookeeper;
    const { classPath } = zookeeperInstall(zookeeper);
    return {
        cluster,
        part: "zookeeper",
        dataDir,
        dataLogDir,
        clientPort,
        classPath,
        paths: statePaths,
        user: "zookeeper",
    };
}

export function registryBackupSettings(site: SiteConfig, host: Host): BackupPartSettings {
    const { cluster, masters } = site;
    return {
        cluster,
        part: "registry",
        workDir: masters.workDir,
        program: `${mesosInstall(distributionOf(site, host)).binDir}/mesos-master`,
        port: masters.port,
        address: host.address,
        tls: masters.tls && { mode: masters.tls.mode, authorities: masterPaths.tls.authorities },
        credentials: masterPaths.credentials,
        principal: operatorPrincipal,
    };
}

/** Plans a timer for every ZooKeeper member and every master. The leader of a part backs it up. */
export function planBackups({ site, hosts }: PlanContext, frameworks: readonly SchedulerPlan[]): HostSpec[] {
    const { cluster, backup } = site;
    if (backup?.timer === undefined || site.rehearsal !== undefined) return [];
    const { at, healthTimeoutSec } = backup.timer;
    const access = targetAccess(site, backup.timer, `${paths.directory}/`);
    const ensemble = zookeeperMembers(site, hosts).map(({ name }) => name);
    const masters = resolveHosts(site.masters.members ?? [], hosts).map(({ name }) => name);
    const names = [...new Set([...ensemble, ...masters])];
    const members = resolveMembers(names, hosts);
    const statePaths = frameworkStates(frameworks).map(({ path }) => path);
    const shared: Record<string, ManagedFile> = {
        ...backupPrograms(paths.programs),
        ...access.files,
        [paths.service]: managedFile(
            renderTemplate("backup.service", {
                program: `${paths.programs}/mesos_backup.py`,
                settings: paths.settings,
                mounts: formatMounts(backup.timer.to),
            }),
        ),
        [paths.timer]: managedFile(renderTemplate("backup.timer", { at })),
    };
    return resolveHosts(names, hosts).map((host) => {
        const settings = {
            cluster,
            host: host.name,
            hosts: names,
            recipients: backup.recipients,
            keep: backup.keep,
            access: backup.timer?.access,
            ...access.settings,
            parts: [
                ...(ensemble.includes(host.name) ? [zookeeperBackupSettings(site, statePaths)] : []),
                ...(masters.includes(host.name) ? [registryBackupSettings(site, host)] : []),
            ],
        };
        return makeHostSpec(host, {
            // All hosts at once: a backup interrupts no service.
            rollout: { tier: "backup", maxUnavailable: names.length, healthTimeoutSec },
            preflight: { freeMiB: { "/var/tmp": 512 } },
            packages: ["age", ...access.packages].map((name) => ({ name })),
            directories: {
                [paths.programs]: managedDirectory(),
                [paths.directory]: managedDirectory("root", "0700"),
            },
            files: { ...shared, [paths.settings]: jsonFile(settings) },
            units: { "mesos-backup.timer": enabledUnit([paths.timer]) },
            service: { kind: "backup", members },
        });
    });
}
