/** `workloads.builds`: the store, the builders, and releases that fit them. */
import { isSecretName } from "../../../programs/service/settings";
import { poolOf } from "../../../site/checks/hostUses";
import { reportUnknownName } from "../../../site/checks/names";
import type { CheckInput, Report } from "../../../site/checks/report";
import { formatPath } from "../../../site/fieldPath";
import type { SiteConfig } from "../../../site/schema";
import { distinguishingAttribute } from "../plan/definitions";
import { principalOf } from "../plan/launcher";
import { storeUserOf } from "../plan/users";
import type { BuildsConfig } from "../schema";
import { checkPullChecks } from "./pullChecks";

type ReleaseConfig = BuildsConfig["releases"][string];

const pathOf = (...keys: string[]): string => formatPath(["workloads", "builds", ...keys]);

/** Arguments of aliBuild that the build sets itself. */
const ownArguments = [
    "-a",
    "--architecture",
    "-w",
    "--work-dir",
    "-c",
    "--config-dir",
    "--remote-store",
    "--write-store",
    "--reference-sources",
];

/** With these, aliBuild leaves no tarball of a package that was asked for. */
const fruitlessArguments = ["--no-remote-store", "--only-deps", "--dry-run", "-n", "--aggressive-cleanup"];

/** What aliBuild 1.17.48 accepts without being forced (`VALID_ARCHS_RE` in its args.py). */
const knownArchitectures = [/^slc\d\d?_(x86-64|aarch64|ppc64)$/, /^(fedora|osx|ubt|ubuntu)\d*_(x86-64|arm64)$/];

/** @param keys the path of the section that has the variables */
function checkEnvironment(keys: readonly string[], environment: object, report: Report): void {
    for (const variable of Object.keys(environment).filter(isSecretName))
        report.addError(
            "RELEASE_SECRET",
            pathOf(...keys, "environment", variable),
            "looks like a secret, and environment variables are not secret",
            { fix: "put the secret into a file on the builders, and set a variable to the file's path" },
        );
}

/** The name becomes part of the ids of tasks, in which dots and underscores separate the parts. */
function checkJobName(code: string, path: string, name: string, report: Report): void {
    if (!/^[a-z0-9]+(-[a-z0-9]+)*$/.test(name))
        report.addError(code, path, "is not a valid name", {
            value: name,
            allowed: "lower-case letters, digits and single dashes",
        });
}

function checkUsers(builds: BuildsConfig, storePool: string, site: SiteConfig, report: Report): void {
    const builderPools = Object.values(builds.builders).map(({ pool }) => pool);
    const isShared = builds.store.user === undefined;
    // The rights of an existing server are not known.
    const marathon = site.marathon?.members === undefined ? undefined : site.marathon.principal;
    const uses = [
        { path: pathOf("user"), user: builds.user, pools: builderPools, principal: principalOf(builds) },
        {
            path: isShared ? pathOf("user") : pathOf("store", "user"),
            user: storeUserOf(builds),
            pools: isShared && builderPools.includes(storePool) ? [] : [storePool],
            principal: marathon,
        },
    ];
    for (const { path, user, pools, principal = "" } of uses) {
        for (const pool of user === "root" || user === "nobody" ? [] : new Set(pools))
            if (site.pools[pool]?.users.every(({ name }) => name !== user) === true)
                report.addError("BUILDS_USER", path, `the pool ${pool} does not create this user`, {
                    value: user,
                    fix: `users: [{ name: ${user} }] under pools.${pool}`,
                });
        const framework = site.frameworks[principal];
        if (framework?.users.includes(user) === false)
            report.addError("BUILDS_USER", path, `the principal ${principal} may not use this user`, {
                value: user,
                allowed: framework.users.join(", "),
                fix: `remove \`taskUsers: shared\`, or add it to frameworks.${principal}.users`,
            });
    }
}

function checkStore({ store, mirror }: BuildsConfig, storePool: string, input: CheckInput, report: Report): void {
    const { site, hosts } = input;
    const host = hosts.get(store.host);
    const pool = site.pools[storePool];
    if (host !== undefined && pool === undefined)
        report.addError(
            "STORE_AGENT",
            pathOf("store", "host"),
            "is not an agent, and the store runs as an app on one",
            {
                value: store.host,
                fix: "put the host into a pool",
            },
        );
    if (host?.protect === false)
        report.addWarning("STORE_UNPROTECTED", pathOf("store", "host"), "the host with all packages is not protected", {
            value: store.host,
            fix: "protect: true under hosts",
        });
    const temporary = [mirror.dir, pool?.workDir ?? `${pool?.dataDir ?? ""}/agent`, pool?.runtimeDir ?? ""];
    for (const dir of temporary)
        if (dir !== "" && `${store.dir}/`.startsWith(`${dir}/`))
            report.addError("STORE_DIR", pathOf("store", "dir"), `is in ${dir}, where files are deleted`, {
                value: store.dir,
                fix: "use a folder of its own, such as /srv/builds",
            });
    const diskMiB = pool?.resources.diskMiB ?? Infinity;
    if (store.freeMiB > diskMiB)
        report.addWarning(
            "STORE_FREE",
            pathOf("store", "freeMiB"),
            "is more than the disk space that the pool offers",
            {
                value: store.freeMiB,
                allowed: `below ${diskMiB}`,
            },
        );
}

function checkBuilder(
    name: string,
    { pool: poolName, architecture, sizes, environment = {} }: BuildsConfig["builders"][string],
    { pools }: SiteConfig,
    report: Report,
): void {
    const path = pathOf("builders", name);
    checkJobName("BUILDER_NAME", path, name, report);
    checkEnvironment(["builders", name], environment, report);
    if (!knownArchitectures.some((pattern) => pattern.test(architecture)))
        report.addWarning(
            "BUILDER_UNKNOWN_ARCHITECTURE",
            `${path}.architecture`,
            "is unknown to aliBuild, so recipes may not handle it",
            {
                value: architecture,
                fix: "compare it with what `aliBuild architecture` prints on a builder",
            },
        );
    const pool = pools[poolName];
    if (pool === undefined) {
        reportUnknownName("BUILDER_POOL", `${path}.pool`, "pool", poolName, Object.keys(pools), report);
        return;
    }
    if (distinguishingAttribute(pools, poolName) === undefined)
        report.addError("BUILDER_MARK", `${path}.pool`, "no attribute distinguishes its agents from other pools", {
            value: poolName,
            fix: `attributes: { builder: ${name} } under ${formatPath(["pools", poolName])}`,
        });
    const declared = pool.attributes["architecture"];
    if (declared !== undefined && declared !== architecture)
        report.addError(
            "BUILDER_ARCHITECTURE",
            `${path}.architecture`,
            `the pool ${poolName} has another architecture`,
            {
                value: architecture,
                allowed: String(declared),
            },
        );
    if (Object.keys(sizes).length === 0) report.addError("EMPTY", `${path}.sizes`, "must not be empty");
    for (const [size, amounts] of Object.entries(sizes))
        for (const [resource, amount] of Object.entries(amounts)) {
            const maximum = pool.resources[resource as keyof typeof amounts];
            if (amount > maximum)
                report.addError(
                    "BUILDER_SIZE",
                    `${path}.sizes.${size}.${resource}`,
                    `is more than an agent of ${poolName} has`,
                    { value: amount, allowed: `at most ${maximum}` },
                );
        }
}

function checkReleaseBuilders(path: string, release: ReleaseConfig, { builders }: BuildsConfig, report: Report): void {
    const known = new Map<string, string>();
    release.builders.forEach((builderName, index) => {
        const builderPath = `${path}.builders[${index}]`;
        const builder = builders[builderName];
        if (builder === undefined) {
            reportUnknownName("RELEASE_BUILDER", builderPath, "builder", builderName, Object.keys(builders), report);
            return;
        }
        const first = known.get(builder.architecture);
        if (first !== undefined)
            report.addError(
                "RELEASE_TWICE",
                builderPath,
                `${first} already builds this release for ${builder.architecture}`,
                {
                    value: builderName,
                },
            );
        known.set(builder.architecture, builderName);
        if (builder.sizes[release.size] === undefined)
            reportUnknownName(
                "RELEASE_SIZE",
                `${path}.size`,
                `size of the builder ${builderName}`,
                release.size,
                Object.keys(builder.sizes),
                report,
            );
    });
}

/** Also for what a check of pull requests has in common with a release. */
function checkRelease(
    section: string,
    name: string,
    release: ReleaseConfig,
    builds: BuildsConfig,
    report: Report,
): void {
    const path = pathOf(section, name);
    checkJobName("RELEASE_NAME", path, name, report);
    checkReleaseBuilders(path, release, builds, report);
    const { recipes, environment, arguments: given } = release;
    const { sources } = builds.mirror;
    if (!recipes.source.includes("://") && sources[recipes.source] === undefined)
        reportUnknownName(
            "RELEASE_RECIPES",
            `${path}.recipes.source`,
            "source in the mirror",
            recipes.source,
            Object.keys(sources),
            report,
        );
    checkEnvironment([section, name], environment, report);
    given.forEach((argument, index) => {
        if (fruitlessArguments.includes(argument))
            report.addError(
                "RELEASE_FRUITLESS",
                `${path}.arguments[${index}]`,
                "with this argument, aliBuild leaves nothing to publish",
                {
                    value: argument,
                    fix: "remove it",
                },
            );
        if (ownArguments.includes(argument.split("=")[0] ?? ""))
            report.addError("RELEASE_ARGUMENT", `${path}.arguments[${index}]`, "the build sets this argument itself", {
                value: argument,
                fix: "remove it",
            });
    });
}

/** Checks `workloads.builds`. */
export function checkBuilds(input: CheckInput, report: Report): void {
    const { site, uses } = input;
    const { builds } = site.workloads;
    if (builds === undefined) return;
    const storePool =
        uses.filter(({ host }) => host === builds.store.host).flatMap((use) => poolOf(use) ?? [])[0] ?? "";
    checkUsers(builds, storePool, site, report);
    checkStore(builds, storePool, input, report);
    const sources = Object.keys(builds.mirror.sources);
    for (const name of Object.keys(builds.mirror.replaces ?? {}).filter((one) => !sources.includes(one)))
        reportUnknownName(
            "MIRROR_REPLACES",
            pathOf("mirror", "replaces", name),
            "source in the mirror",
            name,
            sources,
            report,
        );
    for (const [name, builder] of Object.entries(builds.builders)) checkBuilder(name, builder, site, report);
    for (const section of ["releases", "checks"] as const)
        for (const [name, release] of Object.entries<ReleaseConfig>(builds[section]))
            checkRelease(section, name, release, builds, report);
    checkPullChecks(site, builds, storePool, report);
}
