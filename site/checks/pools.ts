/** `pools`: users, cgroups, directories and overrides. */
import { formatAttribute, parseAttribute } from "../../definitions/mesos/attributes";
import { formatPath } from "../fieldPath";
import { expandRanges } from "../hostRanges";
import { poolDistribution } from "../plan/distribution";
import { hasSecretReference } from "../plan/mesosSecrets";
import type { Distribution, PoolConfig, SiteConfig } from "../schema";
import { checkDisks } from "./disks";
import { HostSuggestions } from "./hostSuggestions";
import { checkIsolation } from "./isolation";
import { checkName } from "./names";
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

function checkValue(path: string, value: string, { flavour }: SiteConfig["distribution"], report: Report): void {
    const parsed = parseAttribute(value);
    if (parsed.type === "invalid") {
        const plain = value.replace(/[{}[\]()\s]/g, "");
        report.addError("ATTRIBUTE_VALUE", path, `agents with this value do not start: ${parsed.reason}`, {
            value,
            allowed: "a number, text without brackets, or ranges such as [1-5,8-9]",
            fix: plain === "" ? undefined : `"${plain}"`,
        });
        return;
    }
    if (parsed.type === "unsupportedNumber" && flavour === "apache") {
        report.addError(
            "ATTRIBUTE_VALUE",
            path,
            "agents with this value do not start: Mesos accepts only finite numbers of 0 or more",
            { value, fix: `text that is not a number, such as "n${value.replace(/[\s+-]/g, "")}"` },
        );
        return;
    }
    const seen = formatAttribute(parsed);
    if (seen !== value)
        report.addWarning("ATTRIBUTE_READ", path, `Mesos reads this value as ${seen}`, {
            value,
            fix:
                parsed.type === "scalar"
                    ? `use ${seen} in constraints; to keep the spelling, add a letter, such as "n${value.trim()}"`
                    : `write "${seen}", here and in constraints`,
        });
}

/** Attributes of agents: their names, and whether Mesos reads the values as they are meant. */
function checkAttributes(
    path: string,
    attributes: PoolConfig["attributes"],
    distribution: SiteConfig["distribution"],
    report: Report,
): void {
    for (const [name, given] of Object.entries(attributes)) {
        const value = String(given);
        const attributePath = `${path}${formatPath(["x", name]).slice(1)}`;
        if (!/^[A-Za-z][A-Za-z0-9_./-]*$/.test(name))
            report.addError("ATTRIBUTE_NAME", attributePath, "is not a valid attribute name", {
                value: name,
                allowed: "a letter, then letters, digits, _ . / -; Mesos uses ; and : as separators",
            });
        if (/^[A-Za-z0-9_./,+{}[\]=@ -]+$/.test(value)) checkValue(attributePath, value, distribution, report);
        else
            report.addError("ATTRIBUTE_VALUE", attributePath, "is not a valid attribute value", {
                value,
                allowed: "letters, digits and _ . / , + = @ - and spaces; Mesos uses ; and : as separators",
            });
    }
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

const isRegistry = (name: string): boolean => /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?(:\d{1,5})?$/.test(name);

function checkRegistryName(path: string, name: string, report: Report): void {
    if (isRegistry(name)) return;
    const meant = name.replace(/^\w+:\/\/|\/.*$/g, "").toLowerCase();
    report.addError("REGISTRY_NAME", path, "is not the name of a registry", {
        value: name,
        allowed: "HOST or HOST:PORT, as in the names of its images",
        fix: isRegistry(meant) ? `"${meant}"` : undefined,
    });
}

/** The value of `docker_config` is never shown: it may hold a login. */
function checkRegistries({ authentication }: SiteConfig, name: string, pool: PoolConfig, report: Report): void {
    const { registries, flags, containerizers, imageProviders } = pool;
    const path = formatPath(["pools", name]);
    const names = Object.keys(registries);
    const config = flags["docker_config"];
    for (const registry of names)
        checkRegistryName(formatPath(["pools", name, "registries", registry]), registry, report);
    if (config !== undefined && names.length > 0)
        report.addError("REGISTRY_TWICE", `${path}.flags.docker_config`, "cannot be set together with `registries`", {
            fix: "move its logins to `registries`, and remove it",
        });
    else if (config !== undefined && !hasSecretReference(config))
        report.addWarning(
            "REGISTRY_LOGGED",
            `${path}.flags.docker_config`,
            "the agents write the registry logins in this flag to their logs",
            {
                fix: `declare them in ${path}.registries, which keeps them secret`,
            },
        );
    if (names.length > 0 && !containerizers.includes("docker") && !imageProviders.includes("docker"))
        report.addWarning("REGISTRY_UNUSED", `${path}.registries`, "the pool cannot run Docker images", {
            fix: "set imageProviders: [docker]",
        });
    if (authentication.http === false && (names.length > 0 || Object.values(flags).some(hasSecretReference)))
        report.addWarning(
            "SECRET_SHOWN",
            `${path}.${names.length > 0 ? "registries" : "flags"}`,
            "the agents show their flags, with these secrets, to everybody who can reach them",
            {
                fix: "remove authentication.http: false",
            },
        );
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
