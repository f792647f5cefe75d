/** What `backup.data` names: directories and volumes, and the hosts that have them. */
import { volumesDirectory } from "../../clients/mesos/volumes";
import { expandRanges } from "../hostRanges";
import type { SiteConfig } from "../schema";
import type { WorkloadData } from "../workloads/needs";
import { workloads } from "../workloads/workload";

export type DataConfig = NonNullable<NonNullable<SiteConfig["backup"]>["data"]>[string];

export type DataSource =
    /** Those that Marathon has created, wherever it has placed them. */
    | { readonly kind: "volumes"; readonly app: string }
    | { readonly kind: "directory"; readonly path: string; readonly app?: string }
    | { readonly kind: "reserved"; readonly id: string; readonly role: string; readonly app?: string };

/** Data with one password. */
export interface DataSet {
    /** Its key in `backup.data`; `KEY.PART` if a workload has several. */
    readonly name: string;
    readonly key: string;
    readonly config: DataConfig;
    readonly hosts: readonly string[];
    readonly source: DataSource;
}

const SECRET_PREFIX = "backup-data-";

export const dataSecret = (name: string): string => `${SECRET_PREFIX}${name}`;

/** It is never renewed: a new value would not open the snapshots. */
export const isDataSecret = (secret: string): boolean => secret.startsWith(SECRET_PREFIX);

const selectHosts = ({ pools }: SiteConfig, { hosts, pool = "" }: Pick<DataConfig, "hosts" | "pool">): string[] => [
    ...new Set(expandRanges(hosts ?? pools[pool]?.hosts ?? [])),
];

/** The workloads' data, by each name that `backup.data` can use for it. */
export function listWorkloadData(site: SiteConfig): Map<string, readonly WorkloadData[]> {
    const byName = new Map<string, readonly WorkloadData[]>();
    for (const workload of workloads.list()) {
        const { data } = workload.listNeeds(site);
        if (data?.length === 0) byName.set(workload.name, []);
        for (const one of data ?? []) {
            const { section = workload.name, name } = one;
            byName.set(section, [...(byName.get(section) ?? []), one]);
            if (one.section !== undefined && name !== undefined)
                byName.set(`${section}.${name}`, [{ ...one, name: undefined }]);
        }
    }
    return byName;
}

function expandEntry(site: SiteConfig, key: string, config: DataConfig): DataSet[] {
    const { app, path, volume, workload } = config;
    if (workload !== undefined)
        return (listWorkloadData(site).get(workload) ?? []).map((data) => ({
            name: data.name === undefined ? key : `${key}.${data.name}`,
            key,
            config: { ...config, exclude: [...data.exclude, ...config.exclude] },
            hosts: [data.host],
            source: { kind: "directory", path: data.path, app: data.app },
        }));
    if (volume !== undefined)
        return Object.entries(site.reservations)
            .filter(([, { volumes }]) => Object.hasOwn(volumes, volume))
            .map(([name, reservation]) => ({
                name: `${key}.${name.replace(/[^\w-]/g, "-")}`,
                key,
                config,
                hosts: selectHosts(site, reservation),
                source: { kind: "reserved", id: volume, role: reservation.role, app },
            }));
    const set = { name: key, key, config, hosts: selectHosts(site, config) };
    if (path !== undefined) return [{ ...set, source: { kind: "directory", path, app } }];
    return app === undefined ? [] : [{ ...set, source: { kind: "volumes", app } }];
}

/** The site may have faults. */
export const listDataSets = (site: SiteConfig): DataSet[] =>
    Object.entries(site.backup?.data ?? {}).flatMap(([key, config]) => expandEntry(site, key, config));

/** @param root an agent's work directory, or a disk of the type `path` */
export const volumePath = (root: string, role: string, id: string): string =>
    `${volumesDirectory(root)}/${role.replaceAll("/", " ")}/${id}`;
