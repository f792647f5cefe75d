/** `pools`: users, cgroups, directories and overrides. */
import { formatPath } from "../fieldPath";
import { expandRanges } from "../hostRanges";
import { poolDistribution } from "../plan/distribution";
import type { Distribution, PoolConfig, SiteConfig } from "../schema";
import { checkAttributes } from "./attributes";
import { checkDisks } from "./disks";
import { HostSuggestions } from "./hostSuggestions";
import { checkIsolation } from "./isolation";
import { checkName } from "./names";
import { checkRegistries } from "./registries";
import type { CheckInput, Report } from "./report";

function checkUsers(path: string, { users }: PoolConfig, report: Report): void {
    const names = new Set<string>();
    const owners = new Map<number, string>();
    users.forEach(({ name, uid }, index) => {
        const userPath = `${path}.users[${index}]`;
        if (!/^[a-z_][a-z0-9_-]{0,31}$/.test(name))
            report.addError("USER_NAME", `${userPath}.name`, "is not a valid login name", {
                value: name,
                allowed: "up to 32 lower-case letters, digits, _ and -",
            });
        if (names.has(name))
            report.addError("USER_TWICE", `${userPath}.name`, "the user is declared twice", { value: name });
        names.add(name);
        if (uid === undefined) return;
        const owner = owners.get(uid);
        if (owner !== undefined && owner !== name)
            report.addError(
                "UID_TWICE",
                `${userPath}.uid`,
                `${owner} and ${name} have the same uid, so each can read the other's files`,
                { value: uid },
            );
        owners.set(uid, name);
    });
}

/** A user needs the same uid in all pools: otherwise files that the pools share change their owner. */
function checkUidsAcrossPools({ pools }: SiteConfig, report: Report): void {
    const known = new Map<string, { readonly uid: number; readonly pool: string }>();
    for (const [pool, { users }] of Object.entries(pools))
        users.forEach(({ name, uid }, index) => {
            if (uid === undefined) return;
            const first = known.get(name);
            if (first === undefined) known.set(name, { uid, pool });
            else if (first.uid !== uid)
                report.addError(
                    "UID_DIFFERS",
                    `${formatPath(["pools", pool])}.users[${index}].uid`,
                    `${name} has another uid in the pool ${first.pool}`,
                    { value: uid, allowed: String(first.uid) },
                );
        });
}

function checkCgroups(path: string, pool: PoolConfig, flavour: "apache" | "clusterd", report: Report): void {
    const { flags, containerizers } = pool;
    const isV2 = Object.keys(flags).some((flag) => flag.replace(/^--/, "") === "enable_cgroupsv2");
    if (isV2 && flavour === "apache")
        report.addError(
            "CGROUPS_V2_APACHE",
            `${path}.flags.enable_cgroupsv2`,
            "Apache Mesos does not have this flag, only clusterd does",
            { fix: "set distribution.flavour: clusterd, or remove the flag" },
        );
    // https://github.com/m3scluster/clusterd/pull/2
    if (isV2 && containerizers.includes("mesos"))
        report.addError(
            "CGROUPS_V2_MESOS",
            `${path}.containerizers`,
            "the Mesos containerizer does not work with enable_cgroupsv2",
            { value: containerizers, allowed: "[docker]" },
        );
    if (flavour === "clusterd" && flags["cgroups_limit_swap"] === true)
        report.addError("CGROUPS_SWAP", `${path}.flags.cgroups_limit_swap`, "swap cannot be limited with cgroup v2");
}

function checkDirectory(path: string, directory: string | undefined, report: Report): void {
    if (directory !== undefined && /^\/(tmp|var\/tmp|run|dev\/shm)(\/|$)/.test(directory))
        report.addError(
            "DIRECTORY_TEMPORARY",
            path,
            "the system deletes files there: tasks and the registry would be lost",
            { value: directory, allowed: "a permanent directory, e.g. below /var/lib" },
        );
}

function checkProtectedHosts(
    path: string,
    { attributes }: PoolConfig,
    members: readonly string[],
    { hosts }: CheckInput,
    report: Report,
): void {
    const names = members.filter((name) => hosts.get(name)?.protect);
    if (names.length > 0 && names.length < members.length && Object.keys(attributes).length === 0)
        report.addWarning(
            "PET_IN_HERD",
            `${path}.hosts`,
            `only some hosts of the pool are protected (${names.join(", ")}), and tasks cannot distinguish them`,
            { value: names, fix: "give them an attribute in `overrides`, or a pool of their own" },
        );
}

function checkOverrides(
    pool: string,
    { overrides, hosts: ranges }: PoolConfig,
    all: CheckInput["hosts"],
    distribution: Distribution,
    report: Report,
): void {
    const members = expandRanges(ranges);
    const known = new Set(members);
    const suggestions = HostSuggestions.fromNames(members);
    for (const [range, { attributes = {}, hosts }] of Object.entries(overrides)) {
        const path = formatPath(["pools", pool, "overrides", range]);
        checkAttributes(`${path}.attributes`, attributes, distribution, report);
        if (hosts !== undefined) {
            if (!range.startsWith("@"))
                report.addError("OVERRIDE_GROUP", `${path}.hosts`, "only a group can list its hosts", {
                    fix: `remove it, or rename the entry to "@${range}"`,
                });
            else if (!expandRanges(hosts).some((name) => known.has(name)))
                report.addError("OVERRIDE_GROUP", path, "no host of the pool is in this group", {
                    value: range,
                    fix: "move the entry to the pool of these hosts, or remove it",
                });
            for (const name of expandRanges(hosts).filter((one) => !all.has(one)))
                report.addError("HOST_UNKNOWN", `${path}.hosts`, "there is no such host", {
                    value: name,
                    fix: "correct its name, or declare it under hosts",
                });
            continue;
        }
        const unknown = expandRanges([range]).filter((name) => !known.has(name));
        const fix = unknown.length === 0 ? undefined : suggestions.suggest(range);
        for (const name of unknown)
            report.addError("OVERRIDE_UNKNOWN", path, "the pool does not have this host", { value: name, fix });
    }
}

/** Checks `pools`, and the data directories of all services. */
export function checkPools(input: CheckInput, report: Report): void {
    const { site } = input;
    checkDirectory("zookeeper.dataDir", site.zookeeper.dataDir, report);
    checkDirectory("zookeeper.dataLogDir", site.zookeeper.dataLogDir, report);
    checkDirectory("masters.workDir", site.masters.workDir, report);
    checkUidsAcrossPools(site, report);
    for (const [name, pool] of Object.entries(site.pools)) {
        const path = formatPath(["pools", name]);
        const members = expandRanges(pool.hosts);
        const distribution = poolDistribution(site, pool, input.hosts);
        checkName("POOL_NAME", path, name, report);
        if (pool.hosts.length === 0) report.addWarning("POOL_EMPTY", `${path}.hosts`, "the pool has no hosts");
        checkDirectory(`${path}.dataDir`, pool.dataDir, report);
        checkDirectory(`${path}.workDir`, pool.workDir, report);
        checkAttributes(`${path}.attributes`, pool.attributes, distribution, report);
        checkUsers(path, pool, report);
        checkCgroups(path, pool, distribution.flavour, report);
        checkIsolation(path, pool, distribution, report);
        checkDisks(input, name, pool, report);
        checkRegistries(site, name, pool, report);
        checkProtectedHosts(path, pool, members, input, report);
        checkOverrides(name, pool, input.hosts, distribution, report);
        if (pool.maxUnavailable > 1 && pool.maxUnavailable >= members.length)
            report.addWarning(
                "POOL_ALL_AT_ONCE",
                `${path}.maxUnavailable`,
                "a change takes all hosts of the pool out of service at once",
                { value: pool.maxUnavailable, allowed: `less than ${members.length}` },
            );
    }
}
