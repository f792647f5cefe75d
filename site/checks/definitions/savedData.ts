/** Finds the data that apps and jobs keep, and compares all of the site's data with what its backups cover. */
import { storeKindOf } from "../../../clients/backups/location";
import { demandOfApp, demandOfJob, demandOfPod } from "../../../definitions/marathon";
import { isResident, volumesOf } from "../../../definitions/marathon/defaults";
import { allowsAgent, type Capacity } from "../../../definitions/placement/agents";
import { groupBy } from "../../../common/groupBy";
import { type Issue, makeIssue } from "../../../common/issue";
import { suggestName } from "../../../common/nearest";
import { abbreviateList } from "../../../common/wording";
import { formatPath } from "../../fieldPath";
import { contains, describeData, isExcluded, listDataSets, listKnownData } from "../../services/backup/dataSets";
import { listDataOnlyHosts, listTimerHosts } from "../../services/backup/storeAccess";
import type { SitePlan } from "../../plan/types";
import type { SiteConfig } from "../../schema";
import { type DataConfig, defaultEntry } from "../../services/backup/schema";
import type { DeclaredItem, DeclaredJob } from "./work";
import { parseApp, type Volume } from "../../../definitions/marathon/parsed";
import { parseJob } from "../../../definitions/metronome/parsed";

type Item = DeclaredItem | (DeclaredJob & { readonly kind: "job" });

const demandOf = { app: demandOfApp, pod: demandOfPod, job: (job: DeclaredJob["definition"]) => demandOfJob(job, "*") };

/** Sockets, devices and shared software are mounted too, but are nobody's data. */
const NOT_DATA = /^\/(cvmfs|dev|proc|run|sys|tmp|var\/run|var\/tmp)(\/|$)/;

function listWrittenPaths({ kind, definition }: Item): string[] {
    const mounts = (parseApp(definition).containers ?? []).flatMap(({ volumeMounts = [] }) => volumeMounts);
    const volumes: Volume[] = kind === "job" ? (parseJob(definition).run?.volumes ?? []) : volumesOf(definition);
    return volumes
        .filter(({ mode, name }) =>
            kind !== "pod" ? mode === "RW" : mounts.some((mount) => mount.name === name && mount.readOnly !== true),
        )
        .map(({ hostPath, host }) => hostPath ?? host ?? "")
        .filter((path) => path.startsWith("/") && !NOT_DATA.test(path));
}

/** @returns an entry for each app's volumes, and for each directory that apps or jobs write to, before those below it */
export function listAppData(plan: SitePlan, items: readonly Item[], agents: readonly Capacity[]): DataConfig[] {
    const listHosts = ({ kind, definition, pools = [] }: Item): string[] => {
        const { constraints } = demandOf[kind](definition);
        const fitting = agents.filter((agent) => constraints.every((constraint) => allowsAgent(constraint, agent)));
        const hostnames = new Set(fitting.map(({ hostname }) => hostname));
        return plan.pools
            .flatMap((pool) => (pools.includes(pool.name) ? pool.agents : []))
            .flatMap(({ host, service }) => ("hostname" in service && hostnames.has(service.hostname) ? host : []));
    };
    const uses = items.flatMap((item) =>
        listWrittenPaths(item).map((path) => ({ path: path.replace(/(?<=.)\/+$/, ""), item })),
    );
    const directories = [...groupBy(uses, ({ path }) => path)].sort(([a], [b]) => (a < b ? -1 : 1));
    return [
        ...items
            .filter(({ definition }) => isResident(definition))
            .map((item) => defaultEntry({ app: item.definition.id, hosts: listHosts(item) })),
        ...directories.map(([path, users]) =>
            defaultEntry({
                path,
                app: users.find(({ item }) => item.kind !== "job")?.item.definition.id,
                hosts: [...new Set(users.flatMap(({ item }) => listHosts(item)))],
            }),
        ),
    ];
}

/** @returns each piece of data that no backup covers, and that the file does not leave out */
export function listUnsavedData(site: SiteConfig, appData?: readonly DataConfig[]): string[] {
    const sets = listDataSets(site);
    return listKnownData(site, appData).flatMap((data) => {
        if (isExcluded(site, data)) return [];
        const saved = new Set(sets.flatMap(({ source, hosts }) => (contains(source, data.source) ? hosts : [])));
        const others = data.hosts.filter((host) => !saved.has(host));
        if (others.length === data.hosts.length) return describeData(data);
        return others.length === 0 ? [] : `${describeData(data)} on ${abbreviateList(others).join(", ")}`;
    });
}

const STORES = "ssh://USER@HOST/FOLDER or s3://BUCKET/FOLDER";

/** Warns of whatever a lost disk would take with it. */
export function checkCoverage(site: SiteConfig, appData: readonly DataConfig[]): Issue[] {
    const { backup, declinesBackup, rehearsal } = site;
    if (declinesBackup === true || rehearsal !== undefined) return [];
    const unsaved = listUnsavedData(site, appData);
    if (backup === undefined) {
        // Such as a team's stack of apps.
        if (listTimerHosts(site).length === 0 && (unsaved.length === 0 || Object.keys(site.hosts).length === 0))
            return [];
        const fix = `add backup: {recipients: [KEY], to: ssh://USER@HOST/FOLDER} (docs/runbooks/backup.md), or \`backup: false\` if you want no backups`;
        return [makeIssue("BACKUP_NONE", "backup", "is not declared, so nothing is backed up", { fix })];
    }
    const known = listKnownData(site, appData).flatMap(({ name, key }) => [key, name]);
    const unknown = backup.exclude
        .filter((name) => name !== "*" && !known.includes(name))
        .map((value) =>
            makeIssue("BACKUP_DATA_NAME", "backup.exclude", "the site has no such data", {
                value,
                allowed: [...new Set(known)].join(", ") || undefined,
                fix: suggestName(value, known) ?? "remove it",
            }),
        );
    if (unsaved.length === 0) return unknown;
    const remedy =
        backup.timer === undefined
            ? `the hosts save their data only to a store that they can reach: set \`backup.to\` to ${STORES}`
            : "give the data an entry in `backup.data`, on hosts of a pool without `autoscale` (docs/runbooks/data.md)";
    const fix = `${remedy}; or list its name in \`backup.exclude\``;
    return [...unknown, makeIssue("BACKUP_UNSAVED", "backup", `does not cover ${unsaved.join("; ")}`, { fix })];
}

/** Root on a host can delete whatever it has mounted. Only deployments are refused, so that old backups can be read. */
export function checkSharedFolder(site: SiteConfig): Issue[] {
    const timer = site.backup?.timer;
    if (timer?.access !== "perHost" || storeKindOf(timer.to) !== "folder" || site.rehearsal !== undefined) return [];
    const hosts = abbreviateList(listDataOnlyHosts(site)).join(", ");
    if (hosts === "") return [];
    return [
        makeIssue(
            "BACKUP_SHARED",
            "backup.timer.to",
            `${hosts} would save data to this folder, and could delete every backup in it`,
            {
                value: timer.to,
                fix: "use ssh://USER@HOST/FOLDER of the machine that has the folder; to accept the risk, add `access: shared`",
            },
        ),
    ];
}

/** Warnings only: another stack or client of Marathon may declare the app. */
export function checkSavedApps(site: SiteConfig, items: readonly Item[]): Issue[] {
    const ids = items.map(({ definition }) => definition.id);
    return listDataSets(site).flatMap(({ key, config: { app }, source, isImplied }) => {
        if (app === undefined || isImplied || (site.apps.length === 0 && items.length === 0)) return [];
        const path = formatPath(["backup", "data", key, "app"]);
        const item = items.find(({ definition }) => definition.id === app);
        if (item === undefined)
            return makeIssue("BACKUP_DATA_APP", path, "is not a declared app or pod", {
                value: app,
                fix: suggestName(app, ids) ?? "declare it, so that a restore can create its volumes",
            });
        if (source.kind !== "volumes" || isResident(item.definition)) return [];
        return makeIssue("BACKUP_DATA_APP", path, "has no persistent volume, so nothing is saved", {
            value: app,
            fix: `to save a directory of its host, add \`path: ${listWrittenPaths(item)[0] ?? "DIRECTORY"}\``,
        });
    });
}
