/** The hosts save all data by themselves, and no agent gets the login that can delete other hosts' backups. */
import { storeKindOf } from "../../clients/backups/location";
import { abbreviateList } from "../../common/wording";
import { localName } from "../deployed/place";
import { type DeployedService, listDeployedServices, listFilePaths, readDeployedFile } from "../deployed/resources";
import { DATA_SETTINGS, timerPaths } from "../services/backup/paths";
import { isDataSecret, listDataSets } from "../services/backup/dataSets";
import { listDataOnlyHosts, listTimerHosts } from "../services/backup/storeAccess";
import type { ChangedDefault, Finder, Upgrade } from "./changedDefault";

const listTimers = ({ resources }: Upgrade): DeployedService[] =>
    ["backup", "dataBackup"].flatMap((kind) => listDeployedServices(resources, kind));

/** The passwords of data outlast the loss of all hosts. */
const hasTimers = (upgrade: Upgrade): boolean =>
    listTimers(upgrade).length > 0 ||
    upgrade.resources.some((one) => one.type.endsWith(":GeneratedSecret") && isDataSecret(localName(one)));

/** The texts of their settings. A refresh finds none on a host that was reinstalled. */
const readTimers = (upgrade: Upgrade): string[] =>
    listTimers(upgrade).flatMap((service) =>
        listFilePaths(service)
            .filter(
                (path) => path === timerPaths.settings || (path.startsWith(DATA_SETTINGS) && path.endsWith(".json")),
            )
            .map((path) => readDeployedFile(service, path))
            .filter((text) => text !== ""),
    );

/** A finder does not read the folders of apps, so the state tells whether these keep data. */
const hasAppData = ({ resources }: Upgrade): boolean =>
    resources.some(
        ({ type, inputs }) =>
            /:(MarathonApp|MarathonPod|MetronomeJob)$/.test(type) &&
            /persistent|"RW\\?"|"host\\?":/.test(JSON.stringify(inputs)),
    );

export const findBackupDefaults: Finder = (upgrade) => {
    const { site } = upgrade;
    const timer = site.backup?.timer;
    if (timer === undefined) return [];
    const sets = listDataSets(site);
    const implied = sets.filter(({ isImplied }) => isImplied);
    const [ofEntries, ofImplied] = [sets.filter((set) => !implied.includes(set)), implied].map((some) =>
        abbreviateList(listDataOnlyHosts(site, some)).join(", "),
    );
    const hasAppsWithData = hasAppData(upgrade);
    const kind = storeKindOf(timer.to);
    const describeHarm = (hosts: string | undefined): Pick<ChangedDefault, "harm"> => {
        if (kind === "ssh" || timer.access === "shared" || !hosts) return {};
        return {
            harm: `need ${kind === "s3" ? "a separate access key for the bucket" : "an SSH store in place of the folder"} for ${hosts}`,
        };
    };
    const harm = describeHarm(ofImplied || (hasAppsWithData ? "the agents with apps' data" : ""));
    if (!hasTimers(upgrade)) {
        const getsTimers = site.rehearsal === undefined && listTimerHosts(site).length + sets.length > 0;
        const risk = "the hosts make no backups";
        return getsTimers ? [{ path: ["backup", "timer"], keep: false, safe: {}, risk, ...harm }] : [];
    }
    const deployed = readTimers(upgrade);
    if (deployed.length === 0) return [];
    const changes: ChangedDefault[] = [];
    if (!deployed.some((text) => text.includes('"access"')) && (implied.length > 0 || hasAppsWithData)) {
        const risk = "only the entries of `backup.data` are saved";
        changes.push({ path: ["backup", "exclude"], keep: ["*"], safe: [], risk, ...harm });
    }
    if (!deployed.some((text) => text.includes('"perHost"')) && (kind === "ssh" || ofEntries !== "")) {
        const risk = "each host with a timer can delete every backup";
        const path = ["backup", "timer", "access"];
        changes.push({ path, keep: "shared", safe: "perHost", risk, ...describeHarm(ofEntries) });
    }
    return changes;
};
