/** Elastic pools and their autoscaler. */
import { storeKindOf } from "../../../clients/backups/location";
import { formatPath } from "../../fieldPath";
import { expandNames, type Host, resolveHosts } from "../../plan/hosts";
import type { AutoscaleLimits } from "./schema";
import { listNeeds } from "../../workloads/workload";
import type { CheckInput, Report } from "../../checks/report";

/** Why a host cannot be created and deleted at any time. */
function findObstacle(
    { name, address, vm, protect, offline }: Host,
    pool: string,
    { site, uses }: CheckInput,
): string | undefined {
    if (vm === undefined) return "is not of kind openstack";
    if (protect) return "is protected";
    if (offline) return "is offline";
    if (vm.dataVolume !== undefined)
        return "has a data volume, which would be left behind each time the machine is deleted";
    const use = uses.find(({ host, role }) => host === name && role !== "mesosAgent" && role !== "nodeExporter");
    if (use !== undefined) return `is also in ${use.path}`;
    // It would get firewall rules, on which Metronome depends.
    if (site.metronome?.access.networks?.includes(`${address}/32`)) return "is in metronome.access.networks";
    const reservation = Object.entries(site.reservations).find(
        ([, entry]) => entry.pool === pool || expandNames(entry.hosts ?? [], "").some((host) => host.name === name),
    );
    return reservation && `has the reservation ${reservation[0]}`;
}

function checkLimits(pool: string, { min, max }: AutoscaleLimits, hostCount: number, report: Report): void {
    const path = formatPath(["pools", pool, "autoscale"]);
    if (min > max)
        report.addError("AUTOSCALE_LIMITS", `${path}.min`, "is larger than max", {
            value: min,
            allowed: `0 to ${max}`,
        });
    if (max > hostCount)
        report.addError("AUTOSCALE_LIMITS", `${path}.max`, "is larger than the number of the pool's hosts", {
            value: max,
            allowed: `up to ${hostCount}`,
            fix: "declare a name and an address for every machine that the pool may have",
        });
}

/** Each resize is a deployment, and backs up the state from the autoscaler's own checkout. */
function checkBackupStore({ site: { backup } }: CheckInput, report: Report): void {
    if (backup === undefined || storeKindOf(backup.to) !== "folder" || backup.to.startsWith("/")) return;
    if (backup.timer !== undefined && storeKindOf(backup.timer.to) !== "folder") return;
    report.addWarning(
        "AUTOSCALER_BACKUP",
        "backup.to",
        "is a relative path, so the autoscaler saves the state to a folder on its own host, and your backup of the state is out of date after every resize",
        { value: backup.to, fix: "name a store with ssh:// or s3://, or a mounted folder by its absolute path" },
    );
}

function checkAutoscaler({ site, uses }: CheckInput, report: Report): void {
    const { autoscaler, pools, marathon, metronome } = site;
    const elastic = Object.keys(pools).find((name) => pools[name]?.autoscale !== undefined);
    if (autoscaler === undefined) {
        if (elastic !== undefined)
            report.addError("AUTOSCALER_MISSING", formatPath(["pools", elastic, "autoscale"]), "needs an autoscaler", {
                fix: "declare autoscaler: {host: HOST, directory: /srv/site}; see docs/autoscaling.md",
            });
        return;
    }
    const agent = uses.find(({ host, role }) => host === autoscaler.host && role === "mesosAgent");
    if (agent !== undefined)
        report.addError(
            "AUTOSCALER_ON_AGENT",
            "autoscaler.host",
            `tasks could read the site's credentials, because the host is also in ${agent.path}`,
            { value: autoscaler.host, allowed: "a host that is in no pool", fix: "use a master, or a host of its own" },
        );
    if (elastic === undefined) report.addWarning("AUTOSCALER_UNUSED", "autoscaler", "no pool has `autoscale`");
    else if (
        (marathon ?? metronome) === undefined &&
        !listNeeds(site, "frameworks").some(({ growsPools }) => growsPools)
    )
        report.addWarning(
            "AUTOSCALER_UNUSED",
            "autoscaler",
            "pools never grow, because the site has no Marathon, no Metronome, and no workload that asks for agents",
        );
}

/** Checks `autoscaler`, and `autoscale` of every pool. */
export function checkAutoscale(input: CheckInput, report: Report): void {
    checkAutoscaler(input, report);
    if (Object.values(input.site.pools).some(({ autoscale }) => autoscale !== undefined))
        checkBackupStore(input, report);
    for (const [pool, { autoscale, hosts }] of Object.entries(input.site.pools)) {
        if (autoscale === undefined) continue;
        checkLimits(pool, autoscale, expandNames(hosts, "").length, report);
        const reported = new Set<string>();
        for (const host of resolveHosts(hosts, input.hosts)) {
            const obstacle = findObstacle(host, pool, input);
            if (obstacle === undefined || reported.has(obstacle)) continue;
            reported.add(obstacle);
            report.addError("AUTOSCALE_HOST", formatPath(["pools", pool, "hosts"]), `${host.name} ${obstacle}`, {
                value: host.name,
                allowed: "virtual machines that can be deleted at any time",
                fix: "move the host to a pool without `autoscale`",
            });
        }
    }
}
