/** `backup.data`: what each entry names, and on which hosts. */
import { storeKindOf } from "../../../clients/backups/location";
import { suggestName } from "../../../common/nearest";
import { formatPath } from "../../fieldPath";
import { type DataSet, isReplaceable, listDataSets, listWorkloadData } from "./dataSets";
import type { SiteConfig } from "../../schema";
import type { DataConfig } from "./schema";
import { poolOf } from "../../checks/hostUses";
import type { CheckInput, Report } from "../../checks/report";

const pathOf = (key: string, ...fields: string[]): string => formatPath(["backup", "data", key, ...fields]);

function checkChoices(key: string, config: DataConfig, report: Report): void {
    const listGiven = (...fields: (keyof DataConfig)[]): string[] => fields.filter((one) => config[one] !== undefined);
    const sources = listGiven("app", "path", "volume", "workload").join(" and ");
    const places = listGiven("hosts", "pool");
    const [implied] = listGiven("volume", "workload");
    if (!/^(app|workload|(app and )?(path|volume))$/.test(sources))
        report.addError("BACKUP_DATA_SOURCE", pathOf(key), "must name one kind of data", {
            value: sources || undefined,
            allowed: "`app`, `path`, `volume` or `workload`; `app` may accompany `path` and `volume`",
            fix: "give each kind an entry of its own, such as { app: /db, pool: POOL }",
        });
    else if (implied !== undefined && places.length > 0)
        report.addError("BACKUP_DATA_HOSTS", pathOf(key, ...places.slice(0, 1)), `\`${implied}\` decides the hosts`, {
            fix: "remove it",
        });
    else if (implied === undefined && places.length !== 1)
        report.addError("BACKUP_DATA_HOSTS", pathOf(key), "give either `pool` or `hosts`", {
            allowed: "exactly one of the two",
            fix: "name the hosts that may have the data",
        });
}

function checkNames(site: SiteConfig, key: string, config: DataConfig, report: Report): void {
    const known = {
        pool: Object.keys(site.pools),
        volume: Object.values(site.reservations).flatMap(({ volumes }) => Object.keys(volumes)),
        workload: [...listWorkloadData(site).keys()],
    };
    for (const field of ["pool", "volume", "workload"] as const) {
        const value = config[field];
        if (value !== undefined && !known[field].includes(value))
            report.addError("BACKUP_DATA_NAME", pathOf(key, field), `the site has no such ${field} to back up`, {
                value,
                allowed: known[field].join(", ") || undefined,
                fix: suggestName(value, known[field]) ?? "declare it, or remove this entry",
            });
    }
}

function checkSettings(key: string, { path, before, user, login }: DataConfig, to: string, report: Report): void {
    const refuse = (field: string, value: string, message: string, fix: string): void =>
        report.addError("BACKUP_DATA_SETTING", pathOf(key, field), message, { value, fix });
    if (path !== undefined && !isReplaceable(path))
        refuse(
            "path",
            path,
            "a restore could not replace this directory",
            "name a directory that holds only this data, without . or .. in its path",
        );
    if (user !== undefined && before === undefined)
        refuse("user", user, "there is no command to run as this user", "remove it, or set `before`");
    const reference = /\$\{(secret|config):[^}]*\}/.exec(before ?? "")?.[0];
    if (reference !== undefined)
        refuse(
            "before",
            reference,
            "references to the stack's secrets and configuration are not expanded in this command",
            "read the value from a file that a setup step writes",
        );
    if (login !== undefined && storeKindOf(to) === "folder")
        refuse(
            "login",
            login,
            "the backup store is a folder, which has no accounts to log in to",
            "remove it, or use an SSH or S3 store",
        );
}

function checkHosts({ site, uses }: CheckInput, { key, config, hosts, source }: DataSet, report: Report): void {
    // A workload checks its own.
    if (config.workload !== undefined) return;
    const path = pathOf(key, ...(["hosts", "pool", "volume"] as const).filter((field) => config[field]).slice(0, 1));
    const needsAgent = source.kind !== "directory";
    const usable = new Set(uses.filter(({ role }) => !needsAgent || role === "mesosAgent").map(({ host }) => host));
    const elastic = new Set(uses.filter((use) => site.pools[poolOf(use) ?? ""]?.autoscale).map(({ host }) => host));
    for (const value of hosts)
        if (!usable.has(value))
            report.addError(
                "BACKUP_DATA_HOSTS",
                path,
                `${value} runs no ${needsAgent ? "agent" : "service"} of this site`,
                {
                    value,
                    fix: suggestName(value, usable) ?? "name the hosts that have the data",
                },
            );
        else if (elastic.has(value))
            report.addError("BACKUP_DATA_HOSTS", path, `${value} is in an elastic pool, whose hosts come and go`, {
                value,
                fix: "keep the data in a pool without `autoscale`",
            });
}

/** Such as one for a pool without hosts, or for campaigns that are not declared yet. */
function checkCoverage(key: string, sets: readonly DataSet[], report: Report): void {
    const hasError = report.errors.some(({ path }) => `${path}.`.startsWith(`${pathOf(key)}.`));
    if (!hasError && !sets.some((set) => set.key === key && set.hosts.length > 0))
        report.addWarning("BACKUP_DATA_HOSTS", pathOf(key), "covers no host, so nothing is saved", {
            fix: "declare the hosts or the work that it refers to, or remove it",
        });
}

export function checkBackupData(input: CheckInput, report: Report): void {
    const { site } = input;
    const { data = {}, timer } = site.backup ?? {};
    if (Object.keys(data).length > 0 && timer === undefined)
        report.addError("BACKUP_DATA_TIMER", "backup.data", "the hosts have no backup store to save this data to", {
            fix: "set `backup.to` to ssh://USER@HOST/FOLDER or s3://BUCKET/FOLDER",
        });
    const sets = listDataSets(site).filter(({ isImplied }) => isImplied !== true);
    for (const [key, config] of Object.entries(data)) {
        checkChoices(key, config, report);
        checkNames(site, key, config, report);
        if (timer !== undefined) checkSettings(key, config, timer.to, report);
        checkCoverage(key, sets, report);
    }
    for (const set of sets) {
        checkHosts(input, set, report);
        if (set.source.kind === "volumes" && site.marathon?.members === undefined)
            report.addError(
                "BACKUP_DATA_SOURCE",
                pathOf(set.key, "app"),
                "an app's volumes can be restored only if this stack runs Marathon itself",
                {
                    value: set.source.app,
                    fix: "let the app write a dump to a directory of its host, and set `path` to that directory",
                },
            );
    }
}
