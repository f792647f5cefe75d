/** Settings of the site's servers. Most take effect with a restart in turn, which ends no task. */
import { isFileWork, isProgramWork } from "../deployed/record";
import { readDeployedFiles, WORK } from "../deployed/resources";
import { followerPaths } from "../services/discovery/plan";
import { launcherPath } from "../plan/launchers";
import { DEFAULT_CRASH_LOOP_SEC, listsTaskKilling, MARATHON_TIMES } from "../plan/marathonDefaults";
import { findMesosDnsSetting, mesosDnsConfigPath, ZK_DETECTION } from "../services/discovery/mesosDns";
import { masterPaths } from "../plan/paths";
import { schedulerPaths } from "../plan/schedulers";
import { masterDefaults } from "../schema/masters";
import type { ChangedDefault, Upgrade } from "./changedDefault";

const has = ({ resources }: Upgrade, path: string, pattern: RegExp): boolean =>
    readDeployedFiles(resources, path).some((text) => pattern.test(text));

function lacks({ resources }: Upgrade, path: string, pattern: RegExp): boolean {
    const texts = readDeployedFiles(resources, path);
    return texts.length > 0 && !texts.some((text) => pattern.test(text));
}

function findOfMasters(upgrade: Upgrade): ChangedDefault[] {
    if (upgrade.site.masters.members === undefined) return [];
    const changes: ChangedDefault[] = [];
    if (has(upgrade, masterPaths.env, /^MESOS_RECOVERY_AGENT_REMOVAL_LIMIT=\W?20%/m))
        changes.push({
            path: ["masters", "recoveryAgentRemovalLimitPercent"],
            keep: 20,
            safe: masterDefaults.recoveryAgentRemovalLimitPercent,
            risk: "every new leader exits if more than 20 % of the agents are lost together with the old leader",
        });
    if (has(upgrade, masterPaths.env, /^MESOS_REGISTRY_FETCH_TIMEOUT=5mins$/m))
        changes.push({
            path: ["masters", "registryFetchTimeoutSec"],
            keep: 300,
            safe: masterDefaults.registryFetchTimeoutSec,
            risk: "a failover that hangs leaves the site without a leader for five minutes",
        });
    return changes;
}

const findLogging = (upgrade: Upgrade): ChangedDefault[] =>
    (["marathon", "metronome"] as const)
        .filter((kind) => upgrade.site[kind]?.members && lacks(upgrade, launcherPath(kind), /AppDefinition/))
        .map((kind) => ({
            path: [kind, "logDefinitions"],
            keep: true,
            safe: false,
            risk: "the journal contains the secrets in app or job definitions, and you should replace those secrets",
        }));

function findMarathonFlags(upgrade: Upgrade): ChangedDefault[] {
    const { marathon } = upgrade.site;
    if (marathon?.members === undefined) return [];
    const { env } = schedulerPaths("marathon");
    const changes: ChangedDefault[] = Object.entries(MARATHON_TIMES)
        .filter(([name]) => lacks(upgrade, env, new RegExp(name, "i")))
        .map(([name, { own, ms, risk }]) => ({ path: ["marathon", "settings", name], keep: own, safe: ms, risk }));
    if (!listsTaskKilling(marathon) && lacks(upgrade, env, /task_killing/))
        changes.push({
            path: ["marathon", "taskKilling"],
            keep: false,
            safe: true,
            risk: "tasks get new requests while they stop",
        });
    return changes;
}

function findRollback({ site: { marathon }, resources }: Upgrade): ChangedDefault[] {
    if (marathon === undefined || marathon.onFailure === "keep") return [];
    const apps = WORK.list(resources).flatMap(({ resource, onFailure, crashLoopSec }) => {
        if (resource.type.endsWith("Job")) return [];
        if (isFileWork(resource)) return [{ onFailure, crashLoopSec }];
        // A program's app that has the argument keeps it.
        return isProgramWork(resource) && onFailure === undefined ? [{ onFailure: "keep", crashLoopSec }] : [];
    });
    const changes: ChangedDefault[] = [];
    if (apps.some((app) => app.onFailure === "keep"))
        changes.push({
            path: ["marathon", "onFailure"],
            keep: "keep",
            safe: "rollBack",
            risk: "a failed update is not rolled back, and Marathon's next leader kills the instances that are still serving",
        });
    if (apps.some((app) => app.onFailure === "rollBack" && !app.crashLoopSec))
        changes.push({
            path: ["marathon", "crashLoopSec"],
            keep: 0,
            safe: DEFAULT_CRASH_LOOP_SEC,
            risk: "an update whose tasks keep crashing is not rolled back until it times out",
        });
    return changes;
}

function findOfFrontend(upgrade: Upgrade): ChangedDefault[] {
    const { monitoring, loadBalancer, discovery } = upgrade.site;
    const changes: ChangedDefault[] = [];
    if (monitoring && lacks(upgrade, "/etc/systemd/system/prometheus.service", /retention\.size/))
        changes.push({
            path: ["monitoring", "maxDiskPercent"],
            keep: 100,
            safe: monitoring.maxDiskPercent,
            risk: "metrics can fill the disk",
            harm: "delete the oldest metrics if they take more than half of it",
        });
    if (loadBalancer && has(upgrade, followerPaths("balance").settings, /"drainSec": 600\b/))
        changes.push({
            path: ["loadBalancer", "drainSec"],
            keep: 600,
            safe: 0,
            risk: "a new app, label or agent closes the long-lived connections of all apps ten minutes later",
        });
    const { name, ownSec } = ZK_DETECTION;
    const isOpen = discovery?.mesosDns && findMesosDnsSetting(discovery.mesosDns.settings, name) === undefined;
    if (isOpen && lacks(upgrade, mesosDnsConfigPath, new RegExp(name, "i")))
        changes.push({
            path: ["discovery", "mesosDns", "settings", name],
            keep: ownSec,
            safe: 0,
            risk: "Mesos-DNS exits after that many seconds without ZooKeeper",
        });
    return changes;
}

export const findServerDefaults = (upgrade: Upgrade): ChangedDefault[] =>
    [findOfMasters, findLogging, findMarathonFlags, findRollback, findOfFrontend].flatMap((find) => find(upgrade));
