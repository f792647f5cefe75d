/** The latest backup of each part of a site, whether the hosts' timer or `pulumi-mesos backup` has made it. */
import type { BackupStore } from "../../clients/backups/backupStore";
import type { RecordedResource } from "../../clients/pulumiState";
import type { Ssh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { planSite } from "../../site";
import type { SitePlan } from "../../site/plan/types";
import type { StackLocation, ValidSite } from "../../stack/location";
import { SiteStack } from "../../stack/siteStack";
import { type BackupRecord, readHostRecords, readStoreRecords } from "./records";
import { type DataAge, readDataAges } from "./dataBackups";
import { hostParts, type BackupPart } from "../rescue/manifest";
import { addMembers, type RescueSite } from "../rescue/site";
import { connectMachines, openSiteStore } from "../rescue/siteStore";
import { isModifiedAfter, listStores } from "./stateBackup";

export interface BackupStatus {
    readonly part: BackupPart | `data ${string}`;
    /** Its age is shown, but is no problem: no timer backs up Pulumi's state beside the hosts' parts. @default false */
    readonly isOptional?: boolean;
    /** ISO 8601; undefined when there is no backup, or none could be read. */
    readonly at?: string;
    readonly ageHours?: number;
    readonly trouble?: string;
}

export interface Backups {
    /** Empty when the backups were not read. */
    readonly parts: readonly BackupStatus[];
    /** The highest age allowed, hours. */
    readonly maxHours?: number;
    /** Why there are no parts. */
    readonly trouble?: string;
}

const storeTimeoutSec = 10;
const hourMs = 3_600_000;

/**
 * Each part is copied from its current leader, so the latest record of all hosts counts. The store also has the backups of hosts that
 * are down or were replaced.
 */
export async function readBackups(
    { zookeeper, masters }: Pick<SitePlan, "zookeeper" | "masters">,
    ssh: Ssh,
    now: Date,
    stored: Promise<readonly BackupRecord[]> = Promise.resolve([]),
): Promise<BackupStatus[]> {
    const members = { zookeeper: zookeeper.members, registry: masters.members };
    const hosts = new Map([...zookeeper.members, ...masters.members].map((spec) => [spec.host, spec]));
    const [ofStore, ...ofHosts] = await Promise.allSettled([
        stored,
        ...Array.from(hosts.values(), (spec) => readHostRecords(spec, ssh)),
    ]);
    const results = [...ofHosts, ofStore];
    const records = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
    const errors = results.flatMap((result) => (result.status === "rejected" ? [firstLine(result.reason)] : []));
    const isUnknown = errors.length > 0 && ofHosts.every(({ status }) => status === "rejected");
    const trouble = isUnknown ? `not checked: ${errors[0] ?? ""}` : ["no backup yet", ...errors].join("; ");
    const describe = (part: BackupPart): BackupStatus => {
        const times = records.filter((record) => record.part === part).map(({ time }) => Math.round(time * 1000));
        if (times.length === 0) return { part, trouble };
        const latest = Math.max(...times);
        const ageHours = Math.round(((now.getTime() - latest) / hourMs) * 10) / 10;
        return { part, at: new Date(latest).toISOString(), ageHours };
    };
    const parts = hostParts.filter((part) => members[part].length > 0);
    return [...parts.map(describe), { ...describe("pulumi"), isOptional: parts.length > 0 }];
}

function describeData({ name, timeMs, trouble }: DataAge, now: Date): BackupStatus {
    if (timeMs === undefined) return { part: `data ${name}`, trouble };
    const ageHours = Math.round(((now.getTime() - timeMs) / hourMs) * 10) / 10;
    return { part: `data ${name}`, at: new Date(timeMs).toISOString(), ageHours, trouble };
}

export type BackupReader = (now: Date) => Promise<BackupStatus[]>;

/**
 * Asks the hosts and `backup.to`. State and secrets are read only once, however often it is called.
 *
 * @param readDeployed the site's resources, to compare the backup of the state with. @default - it is not compared
 */
export function createBackupReader(
    declared: ValidSite,
    ssh: Ssh,
    readDeployed?: () => Promise<readonly RecordedResource[]>,
): BackupReader {
    const { site, plan } = declared;
    const { backup } = site;
    if (backup === undefined || site.rehearsal !== undefined) return () => Promise.resolve([]);
    const context = { site: addMembers(declared), stack: new SiteStack(declared).readOnly() };
    let connected: RescueSite | undefined;
    const stores = new Map<string, BackupStore>();
    const readStore = async (location = backup.to): Promise<BackupRecord[]> => {
        const store = stores.get(location) ?? (await openSiteStore(context, location, storeTimeoutSec));
        stores.set(location, store);
        return readStoreRecords(store, plan.cluster);
    };
    const compareState = async (status: BackupStatus): Promise<BackupStatus> => {
        if (status.part !== "pulumi" || status.at === undefined || readDeployed === undefined) return status;
        const resources = await readDeployed();
        if (!isModifiedAfter(resources, Date.parse(status.at))) return status;
        // A colleague's deployment may be in the timer's store only. A store that cannot be read proves nothing.
        const records = await Promise.all(listStores(context.site, false).map(readStore)).catch(() => undefined);
        const isCurrent = ({ part, time }: BackupRecord): boolean =>
            part === "pulumi" && !isModifiedAfter(resources, time * 1000);
        if (records === undefined || records.flat().some(isCurrent)) return status;
        return { ...status, isOptional: false, trouble: "older than the last deployment; run pulumi-mesos backup" };
    };
    return async (now) => {
        // Without the state, the failures of single hosts are reported.
        connected ??= await connectMachines(context).catch(() => undefined);
        const [parts, data] = await Promise.all([
            readBackups(connected?.plan ?? plan, ssh, now, readStore()),
            readDataAges(connected ?? declared, ssh),
        ]);
        return [...(await Promise.all(parts.map(compareState))), ...data.map((age) => describeData(age, now))];
    };
}

/** @param maxHours the highest age allowed */
export function formatBackup({ at, ageHours, trouble }: BackupStatus, maxHours?: number): string {
    const limit = maxHours === undefined ? "" : `; limit ${maxHours} h`;
    return trouble ?? `${ageHours ?? "?"} h old (${at ?? "?"}${limit})`;
}

/** @returns nothing when each part has a recent backup */
export function backupProblems({ parts, maxHours, trouble }: Backups): string[] {
    if (trouble !== undefined) return [trouble];
    return parts
        .filter((backup) => backup.trouble !== undefined || (backup.ageHours ?? Infinity) > (maxHours ?? Infinity))
        .map((backup) => `${backup.part}: ${formatBackup(backup, maxHours)}`);
}

/**
 * Reads the backups for a report.
 *
 * @param config the stack's `pulumi-mesos:site`
 * @param canConnect whether to connect to the hosts
 */
export async function readDeclaredBackups(
    config: unknown,
    location: StackLocation,
    canConnect: boolean,
    ssh: Ssh,
    now = new Date(),
): Promise<Backups> {
    const result = planSite(config);
    if ("issues" in result) return { parts: [], trouble: "not checked: the site has errors" };
    const { plan, site } = result;
    if (site.backup === undefined) return { parts: [], trouble: "none is declared (`backup`)" };
    const maxHours = site.backup.maxAgeHours;
    if (!canConnect) return { parts: [], maxHours, trouble: "not checked (--look no)" };
    const parts = await createBackupReader({ ...location, site, plan }, ssh)(now);
    return { parts: parts.filter(({ isOptional }) => isOptional !== true), maxHours };
}
