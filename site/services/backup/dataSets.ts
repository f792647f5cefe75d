/** The data that the hosts save: directories and volumes, with or without an entry in `backup.data`. */
import { volumesDirectory } from "../../../clients/mesos/volumes";
import { expandRanges } from "../../hostRanges";
import { oncePerSite } from "../../oncePerSite";
import type { SiteConfig } from "../../schema";
import { type DataConfig, defaultEntry } from "./schema";
import type { WorkloadData } from "../../workloads/needs";
import { listAllNeeds } from "../../workloads/workload";
import { isBelow } from "../../plan/makeHostSpec";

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
    /** No entry names it. @default false */
    readonly isImplied?: true;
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
    const byName = new Map<string, WorkloadData[]>();
    for (const { workload, needs } of listAllNeeds(site)) {
        const { data } = needs;
        if (data?.length === 0) byName.set(workload, []);
        for (const one of data ?? []) {
            const { section = workload, name } = one;
            if (!byName.has(section)) byName.set(section, []);
            byName.get(section)?.push(one);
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

/** The key of the entry that is implied for an id or a path. Stores have it in their folders' names, so it must never change. */
const toDataKey = (text: string): string =>
    text
        .toLowerCase()
        .replace(/[^a-z0-9]+/g, "-")
        .replace(/^-|-$/g, "");

/** A restore replaces the whole directory. */
export const isReplaceable = (path: string): boolean => !/^\/*$|^\/(etc|usr|var|var\/lib)\/*$|\/\.\.?(\/|$)/.test(path);

/** All data that the site is known to have, as it is saved if no entry names it. */
export function listKnownData(site: SiteConfig, appData = site.appData ?? []): DataSet[] {
    const sections = [...listWorkloadData(site).keys()].filter((name) => !name.includes("."));
    const volumes = new Set(Object.values(site.reservations).flatMap((one) => Object.keys(one.volumes)));
    return [
        ...sections.flatMap((workload) => expandEntry(site, workload, defaultEntry({ workload }))),
        ...[...volumes].flatMap((volume) => expandEntry(site, toDataKey(volume), defaultEntry({ volume }))),
        ...appData.flatMap((config) => expandEntry(site, toDataKey(config.path ?? config.app ?? ""), config)),
    ];
}

/** Whether the first source has all files of the second, on a host that has both. */
export function contains(outer: DataSource, inner: DataSource): boolean {
    if (outer.kind === "directory") return inner.kind === "directory" && isBelow(inner.path, outer.path);
    if (outer.kind === "volumes") return inner.kind === "volumes" && inner.app === outer.app;
    return inner.kind === "reserved" && inner.id === outer.id && inner.role === outer.role;
}

export const isExcluded = ({ backup }: SiteConfig, { name, key }: DataSet): boolean =>
    backup?.exclude.some((one) => one === "*" || one === name || one === key) === true;

/** A restore could not tell which of the two to believe. */
function conflicts(first: DataSet, second: DataSet): boolean {
    if (first.name === second.name) return true;
    if (!contains(first.source, second.source) && !contains(second.source, first.source)) return false;
    return first.source.kind === "volumes" || first.hosts.some((host) => second.hosts.includes(host));
}

function listImpliedSets(site: SiteConfig, declared: readonly DataSet[]): DataSet[] {
    const pools = Object.values(site.pools).filter(({ autoscale }) => autoscale === undefined);
    const agents = new Set(expandRanges(pools.flatMap(({ hosts }) => hosts)));
    const implied: DataSet[] = [];
    for (const known of listKnownData(site)) {
        const { config, source } = known;
        const hosts = known.hosts.filter((host) => config.workload !== undefined || agents.has(host));
        const set = { ...known, hosts, isImplied: true as const };
        const isRestorable =
            source.kind === "directory"
                ? isReplaceable(source.path)
                : source.kind === "reserved" || site.marathon?.members !== undefined;
        if (hosts.length === 0 || !isRestorable || isExcluded(site, set)) continue;
        if (![...declared, ...implied].some((other) => conflicts(other, set))) implied.push(set);
    }
    return implied;
}

/** The entries of `backup.data`, and all other data that the hosts can save. The site may have faults. */
export const listDataSets = oncePerSite((site): DataSet[] => {
    const declared = Object.entries(site.backup?.data ?? {}).flatMap(([key, config]) => expandEntry(site, key, config));
    return site.backup?.timer === undefined ? declared : [...declared, ...listImpliedSets(site, declared)];
});

/** @param root an agent's work directory, or a disk of the type `path` */
export const volumePath = (root: string, role: string, id: string): string =>
    `${volumesDirectory(root)}/${role.replaceAll("/", " ")}/${id}`;

export function describeData({ name, source }: DataSet): string {
    if (source.kind === "volumes") return `${name} (the volumes of ${source.app})`;
    return `${name} (${source.kind === "reserved" ? `the reserved volume ${source.id}` : source.path})`;
}
