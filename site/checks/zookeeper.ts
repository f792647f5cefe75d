/** `zookeeper`: members, their ids, snapshots and TLS. */
import { formatPath } from "../fieldPath";
import { isBelow } from "../plan/makeHostSpec";
import type { SiteConfig } from "../schema";
import { normalizeDir } from "../takeover/runningServer";
import { checkEitherOr } from "./names";
import type { CheckInput, Report } from "./report";
import { isOlderVersion } from "../../common/versions";
import { checkZoneSpread } from "./zones";
import { checkZooKeeperSettings } from "./zookeeperSettings";

type ZooKeeperConfig = SiteConfig["zookeeper"];

function checkMembers({ members, allowEven }: ZooKeeperConfig, report: Report): void {
    if (members === undefined) return;
    const count = Object.keys(members).length;
    if (count === 0)
        report.addError("ZK_EMPTY", "zookeeper.members", "there is no member", { allowed: "1, 3 or 5 members" });
    else if (count % 2 === 0 && !allowEven)
        report.addError(
            "ZK_EVEN",
            "zookeeper.members",
            `${count} members tolerate no more failures than ${count - 1}`,
            {
                value: count,
                allowed: "an odd number",
                fix: "add or remove one; while you add or remove several, set zookeeper.allowEven: true",
            },
        );
    if (count === 1)
        report.addWarning("ZK_SINGLE", "zookeeper.members", "the cluster stops when this single member is down", {
            allowed: "3 or 5",
        });
}

function checkServerIds({ members = {}, retiredIds }: ZooKeeperConfig, report: Report): void {
    const owners = new Map<number, string>();
    for (const [name, id] of Object.entries(members)) {
        const path = formatPath(["zookeeper", "members", name]);
        const owner = owners.get(id);
        if (owner !== undefined)
            report.addError("ZK_ID_TWICE", path, `${owner} and ${name} have the same server id`, { value: id });
        owners.set(id, name);
        if (retiredIds.includes(id))
            report.addError(
                "ZK_ID_RETIRED",
                path,
                `a former member has the server id ${id}, and would take part again if it was started`,
                {
                    value: id,
                    allowed: "an id that no member ever had",
                    fix: `e.g. ${Math.max(0, ...Object.values(members), ...retiredIds) + 1}`,
                },
            );
    }
}

function checkSnapshots({ snapshots, adminPort, version }: ZooKeeperConfig, report: Report): void {
    if (!snapshots) return;
    const allowed = "3.9.4 or newer";
    if (adminPort === undefined)
        report.addError("ZK_SNAPSHOT_PORT", "zookeeper.snapshots", "snapshots need the AdminServer, which is off", {
            fix: "set zookeeper.adminPort, e.g. 9181",
        });
    if (version === undefined)
        report.addWarning(
            "ZK_SNAPSHOT_VERSION",
            "zookeeper.snapshots",
            "the version is not pinned: with an older version, anybody can read or replace ZooKeeper's data (CVE-2025-58457)",
            { allowed, fix: "set zookeeper.version" },
        );
    else if (isOlderVersion(version, "3.9.4"))
        report.addError(
            "ZK_SNAPSHOT_VERSION",
            "zookeeper.version",
            "this version has no snapshots, or lets anybody read or replace its data (CVE-2025-58457)",
            { value: version, allowed, fix: "upgrade, or set zookeeper.snapshots: false" },
        );
}

function checkEnsembleTls({ tls, existing, version }: ZooKeeperConfig, report: Report): void {
    if (tls === undefined) return;
    if (existing !== undefined)
        report.addError("TLS_WHICH", "zookeeper.tls", "this site does not configure existing members", {
            fix: "remove this setting",
        });
    if (version !== undefined && isOlderVersion(version, "3.5.5"))
        report.addError("TLS_VERSION", "zookeeper.version", "this version does not support TLS between members", {
            value: version,
            allowed: "3.5.5 or newer",
            fix: "upgrade ZooKeeper, or accept plain text with `zookeeper.tls: false`",
        });
}

/** ZooKeeper silently limits the timeout of a session to between 2 and 20 ticks. */
function checkSessionTimeout({ zookeeper, masters }: SiteConfig, report: Report): void {
    if (zookeeper.members === undefined) return;
    const { zkSessionTimeoutSec } = masters;
    const minimumSec = (2 * zookeeper.tickTimeMs) / 1000;
    const maximumSec = (20 * zookeeper.tickTimeMs) / 1000;
    if (zkSessionTimeoutSec < minimumSec || zkSessionTimeoutSec > maximumSec)
        report.addError(
            "ZK_SESSION",
            "masters.zkSessionTimeoutSec",
            "is outside the range that ZooKeeper accepts, so ZooKeeper would use a different timeout",
            {
                value: zkSessionTimeoutSec,
                allowed: `${minimumSec}..${maximumSec} seconds: 2 to 20 ticks of zookeeper.tickTimeMs`,
            },
        );
}

function checkLogDirectory({ site: { zookeeper }, hosts }: CheckInput, report: Report): void {
    if (zookeeper.dataLogDir === undefined) return;
    const [snapshots, logs] = [normalizeDir(zookeeper.dataDir), normalizeDir(zookeeper.dataLogDir)];
    const refuse = (message: string, allowed: string): void =>
        report.addError("ZK_LOG_DIR", "zookeeper.dataLogDir", message, {
            value: zookeeper.dataLogDir,
            allowed,
            fix: JSON.stringify(`${snapshots}/log`),
        });
    const split = Object.keys(zookeeper.members ?? {}).find((name) => {
        const mount = hosts.get(name)?.vm?.dataVolume?.mount;
        return mount !== undefined && isBelow(snapshots, mount) !== isBelow(logs, mount);
    });
    if (/^\/(etc|home|mnt|opt|srv|usr|var|var\/lib|var\/log)?$/.test(logs) && logs !== snapshots)
        refuse("this system directory would become readable only by ZooKeeper's user", "a directory of its own");
    else if (isBelow(logs, `${snapshots}/version-2`) || isBelow(snapshots, `${logs}/version-2`))
        refuse(
            "one of dataDir and dataLogDir is inside the other's version-2 folder, which a restore replaces",
            "a directory of its own",
        );
    else if (split !== undefined)
        refuse(
            `a new machine for ${split} would keep either the snapshots or the logs, but needs both`,
            "both dataDir and dataLogDir on the data volume, or neither",
        );
}

/** Checks `zookeeper`. */
export function checkZooKeeper(input: CheckInput, report: Report): void {
    const { zookeeper } = input.site;
    checkEitherOr("ZK_WHICH", "zookeeper", zookeeper, ["members", "existing"], report);
    checkMembers(zookeeper, report);
    checkServerIds(zookeeper, report);
    checkSnapshots(zookeeper, report);
    checkEnsembleTls(zookeeper, report);
    checkZooKeeperSettings(zookeeper, report);
    checkLogDirectory(input, report);
    checkSessionTimeout(input.site, report);
    checkZoneSpread("zookeeper", "zookeeper.members", input, report);
}
