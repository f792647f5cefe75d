/** The timers with which hosts save their data. */
import { join, relative } from "node:path/posix";
import { toSafePath } from "../../../clients/marathon/storage/ids";
import { groupBy } from "../../../common/groupBy";
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import { listNeeds } from "../../workloads/workload";
import { backupPrograms, formatMounts } from "./plan";
import { DATA_PROGRAMS, DATA_SETTINGS, dataPaths } from "./paths";
import type { PlanContext } from "../../plan/context";
import { dataSecret, type DataSet, listDataSets, volumePath } from "./dataSets";
import { enabledUnit, jsonFile, managedDirectory, managedFile, unitPath } from "../../plan/files";
import type { Host } from "../../plan/hosts";
import { isBelow, makeHostSpec, type ServiceSpec } from "../../plan/makeHostSpec";
import { agentPaths } from "../../plan/paths";
import { operatorPrincipal } from "../../plan/principals";
import { secretMark } from "../../plan/secrets";
import { targetAccess } from "./storeAccess";
import type { HostSpec, PoolPlan } from "../../plan/types";

const MODULES = [
    "mesos_arrival.py",
    "mesos_contents.py",
    "mesos_data.py",
    "mesos_directories.py",
    "mesos_guard.py",
    "mesos_history.py",
    "mesos_holds.py",
    "mesos_records.py",
    "mesos_restic.py",
    "mesos_restore.py",
    "mesos_save.py",
    "mesos_series.py",
];
const MAX_HOSTS_AT_ONCE = 50;

/** For `ExecStartPre` of a service that keeps data. It does nothing on a host without `backup.data`. */
export const DATA_GUARD = `+/bin/sh -c 'test ! -e ${DATA_PROGRAMS}/mesos_guard.py || exec python3 -B ${DATA_PROGRAMS}/mesos_guard.py %n ${DATA_SETTINGS}'`;

/** Of its service and its timer. */
const dataUnit = (name: string): string => `mesos-data-backup-${name}`;

interface DataHost {
    readonly site: SiteConfig;
    readonly host: Host;
    readonly agent: HostSpec | undefined;
}

type SourceSettings =
    | { readonly path: string }
    | {
          readonly volumePrefix: string;
          readonly agent: Readonly<Record<string, unknown>> & { readonly workDir: string };
      };

function describeSource({ source }: DataSet, { host, agent }: DataHost): SourceSettings {
    if (source.kind === "directory") return { path: source.path };
    if (agent?.service.kind !== "mesosAgent") throw new Error(`the plan has no agent on ${host.name}`);
    const { workDir, port, tlsMode } = agent.service;
    if (source.kind === "reserved") return { path: volumePath(workDir, source.role, source.id) };
    return {
        volumePrefix: `${toSafePath(source.app)}#`,
        agent: {
            workDir,
            port,
            address: host.address,
            tls: tlsMode && { mode: tlsMode, authorities: agentPaths.tls.authorities },
            credentials: agentPaths.httpCredentials,
            principal: operatorPrincipal,
        },
    };
}

/** Mesos looks these up by name, so their files must follow them to a host where they have other ids. */
function listTaskUsers({ site, agent }: DataHost): string[] {
    const ofFrameworks = Object.values(site.frameworks).flatMap(({ users }) => users);
    return [...new Set([...ofFrameworks, ...(agent?.users ?? []).map(({ name }) => name)])].sort();
}

/** The services that keep their data in a set's directory, whether the entry names them or only a path. */
function listServices(
    { source }: DataSet,
    { site, host }: DataHost,
): { unit: string; user: string; exclude: string[] }[] {
    if (source.kind !== "directory") return [];
    return listNeeds(site, "data").flatMap(({ service, path, exclude, host: name }) => {
        if (service === undefined || name !== host.name || !isBelow(path, source.path)) return [];
        return { ...service, exclude: exclude.map((pattern) => join(relative(source.path, path), pattern)) };
    });
}

function planSet(
    set: DataSet,
    place: DataHost,
): Pick<ServiceSpec, "files" | "units"> & { packages: readonly string[] } {
    const { cluster, backup, rehearsal } = place.site;
    if (backup?.timer === undefined) throw new Error("the site has data backups, but no timer");
    const { name, hosts, config } = set;
    const { at = backup.timer.at, keep = backup.keep, keepMonthly } = config;
    const services = listServices(set, place);
    const exclude = [...new Set([...config.exclude, ...services.flatMap((service) => service.exclude)])];
    const users = [...new Set([...listTaskUsers(place), ...services.map(({ user }) => user)])];
    const access = targetAccess(place.site, backup.timer, `${DATA_SETTINGS}/${name}.`, { set, host: place.host.name });
    const [settings, passwordFile] = [dataPaths.settings(name), `${DATA_SETTINGS}/${name}.password`];
    const source = describeSource(set, place);
    const files = {
        ...access.files,
        [passwordFile]: managedFile(`${secretMark(dataSecret(name))}\n`),
        [settings]: jsonFile({
            ...{ cluster, name, host: place.host.name, hosts, recipients: backup.recipients, passwordFile },
            access: backup.timer.access,
            ...access.settings,
            mayBeEmpty: set.isImplied,
            isReadOnly: rehearsal && true,
            ...source,
            before: config.before && { command: config.before, user: config.user, timeoutSec: config.beforeTimeoutSec },
            ...{ exclude, keep, keepMonthly, users },
            units: services.length === 0 ? undefined : services.map(({ unit }) => unit),
        }),
    };
    if (rehearsal !== undefined) return { packages: access.packages, files, units: {} };
    const timer = `/etc/systemd/system/${dataUnit(name)}.timer`;
    const mounts = formatMounts("path" in source ? source.path : source.agent.workDir, backup.timer.to);
    const service = renderTemplate("data-backup.service", { name, program: dataPaths.program, settings, mounts });
    return {
        packages: access.packages,
        files: {
            ...files,
            [unitPath(dataUnit(name))]: managedFile(service),
            [timer]: managedFile(renderTemplate("data-backup.timer", { name, at })),
        },
        units: { [`${dataUnit(name)}.timer`]: enabledUnit([timer]) },
    };
}

function planHost(sets: readonly DataSet[], place: DataHost): HostSpec {
    const { site, host, agent } = place;
    const parts = sets.map((set) => planSet(set, place));
    const packages = new Set(["age", "restic", ...parts.flatMap((part) => part.packages)]);
    const healthTimeoutSec = site.backup?.timer?.healthTimeoutSec ?? 0;
    const { maxUnreachable } = agent?.rollout ?? {};
    const agentUsers = agent?.users ?? [];
    const owners = new Set(sets.flatMap((set) => listServices(set, place)).map(({ user }) => user));
    for (const { name } of agentUsers) owners.delete(name);
    return makeHostSpec(host, {
        rollout: { tier: "data-backup", maxUnavailable: MAX_HOSTS_AT_ONCE, maxUnreachable, healthTimeoutSec },
        packages: Array.from(packages, (name) => ({ name, isTool: true })),
        // A restore needs the owners of the data before it starts the agent or their services.
        users: [...agentUsers, ...Array.from(owners, (name) => ({ name }))],
        directories: { [DATA_PROGRAMS]: managedDirectory(), [DATA_SETTINGS]: managedDirectory("root", "0700") },
        files: {
            ...backupPrograms(DATA_PROGRAMS, MODULES),
            ...Object.fromEntries(parts.flatMap(({ files }) => Object.entries(files))),
        },
        units: Object.fromEntries(parts.flatMap(({ units }) => Object.entries(units))),
        service: { kind: "dataBackup", members: [{ name: host.name, address: host.address, zone: host.zone }] },
    });
}

/** @returns undefined if no host has data to save */
export function planDataBackups({ site, hosts }: PlanContext, pools: readonly PoolPlan[]): HostSpec[] {
    const uses = listDataSets(site).flatMap((set) => set.hosts.map((host) => ({ host, set })));
    if (uses.length === 0) return [];
    const agents = new Map(pools.flatMap((pool) => pool.agents).map((agent) => [agent.host, agent]));
    return [...groupBy(uses, ({ host }) => host)].flatMap(([name, own]) => {
        const host = hosts.get(name);
        const sets = own.map(({ set }) => set);
        return host === undefined ? [] : planHost(sets, { site, host, agent: agents.get(name) });
    });
}
