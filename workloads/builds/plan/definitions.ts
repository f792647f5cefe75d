/** Release builds: the store as an app, and each build and each check of pull requests as a job that the store launches. */
import type { Definition } from "../../../definitions/files";
import { readAttribute } from "../../../definitions/mesos/attributes";
import { type JsonObject, omitUndefined } from "../../../common/json";
import { programDigest } from "../../../common/programMark";
import { formatPath } from "../../../site/fieldPath";
import { expandNames } from "../../../site/plan/hosts";
import { domainUrl } from "../../../site/plan/pages";
import type { SitePlan, WorkloadsPlan } from "../../../site/plan/types";
import type { PoolConfig, SiteConfig } from "../../../site/schema";
import { bundleOf } from "../../../site/workloads/hostProgram";
import type { Job } from "../program/launcher/settings";
import { type BuildText, CHECK_LOGIN, type StoreText } from "../program/settings";
import hostProgram from "../program.json";
import type { BuildsConfig } from "../schema";
import type { BuildsPlan } from "../types";
import { launchesBuilds, launcherPaths } from "./launcher";
import {
    authoritiesFile,
    builderLogin,
    keysDir,
    loginsFile,
    productionsFile,
    releaseTokenFile,
    zookeeperFile,
} from "./logins";
import {
    checkBuildName,
    checkCopiesDir,
    checkJobId,
    checkPasswordFile,
    checksSettings,
    hasChecks,
    STORE_PAGE,
} from "./pullChecks";
import { checkUser, storeUserOf } from "./users";

type ReleaseConfig = BuildsConfig["releases"][string];
type BuilderConfig = BuildsConfig["builders"][string];
/** What the definitions depend on of the plan. */
type BuildsContext = Pick<SitePlan, "pools"> & Partial<Pick<SitePlan, "workloads">>;

export const storeAppId = "/builds/store";
export const buildJobId = (release: string, builder: string): string => `builds.${release}.${builder}`;
/** Name of a build's folder in the store. */
export const buildName = (release: string, builder: string): string => `${release}.${builder}`;

/** Under its own name, a changed build does not become the latest of its release. */
export const temporaryRelease = (release: string): string => `${release}.now`;

/** Attributes that all agents of a pool have in common, as constraints see them. */
function commonAttributes({ attributes, overrides, hosts }: PoolConfig): [name: string, value: string][] {
    const isOverridden = (name: string): boolean =>
        expandNames(hosts, "").length > 0 &&
        Object.values(overrides).some((override) => override.attributes?.[name] !== undefined);
    return Object.entries(attributes).flatMap(([name, value]) =>
        isOverridden(name) ? [] : [[name, readAttribute(String(value))]],
    );
}

/**
 * The attribute by which jobs are placed in a pool.
 * @returns the first one by name that no agent of other pools has; "none needed" for the only pool; undefined if there is none
 */
export function distinguishingAttribute(
    pools: SiteConfig["pools"],
    pool: string,
): { readonly attribute: string; readonly value: string } | "none needed" | undefined {
    const { [pool]: config, ...rest } = pools;
    if (config === undefined) return undefined;
    const others = Object.values(rest);
    if (others.length === 0) return "none needed";
    const otherAttributes = others.flatMap(({ attributes, overrides }) => [
        attributes,
        ...Object.values(overrides).map((override) => override.attributes ?? {}),
    ]);
    const [found] = commonAttributes(config)
        .filter(([name, value]) =>
            otherAttributes.every((attributes) => readAttribute(String(attributes[name] ?? "")) !== value),
        )
        .sort(([a], [b]) => (a < b ? -1 : 1));
    return found && { attribute: found[0], value: found[1] };
}

/** The name under which the store's agent registers. */
function storeHostname({ store }: BuildsConfig, plan: Pick<SitePlan, "pools">): string {
    const service = plan.pools.flatMap(({ agents }) => agents).find(({ host }) => host === store.host)?.service;
    return service?.kind === "mesosAgent" ? service.hostname : store.host;
}

/** Address of the store for builders. */
export function storeAddress({ store }: BuildsConfig, plan: Pick<SitePlan, "pools">): string {
    const agents = plan.pools.flatMap((pool) => pool.agents);
    return agents.find(({ host }) => host === store.host)?.connection.address ?? store.host;
}

/** A release or a check on one builder. */
interface Build {
    readonly jobId: string;
    /** In the store. */
    readonly name: string;
    /** In the stack file. */
    readonly path: string;
    readonly builder: string;
    readonly release: ReleaseConfig;
    /** Set for a check. */
    readonly checkedSource?: string;
}

/** Releases first. */
function listBuilds({ releases, checks }: BuildsConfig): Build[] {
    const ofReleases = Object.entries(releases).flatMap(([name, release]) =>
        release.builders.map((builder) => ({
            jobId: buildJobId(name, builder),
            name: buildName(name, builder),
            path: formatPath(["workloads", "builds", "releases", name]),
            builder,
            release,
        })),
    );
    const ofChecks = Object.entries(checks).flatMap(([name, check]) =>
        check.builders.map((builder) => ({
            jobId: checkJobId(name, builder),
            name: checkBuildName(name, builder),
            path: formatPath(["workloads", "builds", "checks", name]),
            builder,
            release: check,
            checkedSource: check.source,
        })),
    );
    return [...ofReleases, ...ofChecks];
}

/**
 * The settings of a build.
 * @param address of the store
 */
function buildText(
    config: BuildsConfig,
    { name, release, checkedSource }: Build,
    builder: BuilderConfig,
    address: string,
    hasTls: boolean,
): BuildText {
    const { store, mirror, publicStores } = config;
    const { recipes, packages, defaults, tags, arguments: args, environment, timeoutSec, qa, size } = release;
    const { architecture, program, sizes } = builder;
    const isCheck = checkedSource !== undefined;
    return {
        name,
        architecture,
        recipes,
        packages,
        defaults,
        tags,
        arguments: args,
        environment,
        hostEnvironment: builder.environment,
        publicStores,
        checkedSource,
        follow: release.follow && { source: release.follow.source, hasSchedule: release.schedule !== undefined },
        timeoutSec,
        qa,
        jobs: Math.max(1, Math.floor(sizes[size]?.cpus ?? 1)),
        program,
        store: {
            rsync: `${address}:${store.port}`,
            url: `http://${address}:${store.statusPort}`,
            authoritiesFile: hasTls ? authoritiesFile : undefined,
            ...(isCheck ? { user: CHECK_LOGIN.user, passwordFile: checkPasswordFile } : builderLogin),
        },
        mirror: {
            url: `git://${address}:${store.gitPort}`,
            sources: mirror.sources,
            replaces: mirror.replaces,
            dir: isCheck ? checkCopiesDir(config) : mirror.dir,
        },
        // Several heartbeats may be lost before the store gives a build up.
        heartbeatSec: Math.max(1, Math.min(10, Math.floor(store.lostSec / 5))),
    };
}

export interface PlannedJob {
    readonly id: string;
    /** In the stack file. */
    readonly path: string;
    readonly pool: string;
    readonly job: Job & { readonly build: BuildText };
}

/**
 * Releases first. Those with an unknown builder or size are left out.
 * @param address of the store
 */
export function planJobs(config: BuildsConfig, site: SiteConfig, address: string): PlannedJob[] {
    return listBuilds(config).flatMap((build) => {
        const builder = config.builders[build.builder];
        const size = builder?.sizes[build.release.size];
        if (builder === undefined || size === undefined) return [];
        const { schedule } = build.release;
        const mark = distinguishingAttribute(site.pools, builder.pool);
        const job = {
            command: "exec /usr/bin/mesos-builds build",
            user: build.checkedSource === undefined ? config.user : checkUser,
            ...size,
            mark: typeof mark === "object" ? mark : undefined,
            startWithinSec: schedule?.startWithinSec ?? 7200,
            schedule: schedule && { cron: schedule.cron, timezone: schedule.timezone },
            build: buildText(config, build, builder, address, site.pages?.tls !== undefined),
        };
        return { id: build.jobId, path: build.path, pool: builder.pool, job };
    });
}

function followSettings(config: BuildsConfig): StoreText["follow"] {
    const builds = listBuilds(config).flatMap(({ jobId, name, release: { follow } }) =>
        follow === undefined ? [] : { job: jobId, build: name, ...follow },
    );
    return builds.length === 0 ? undefined : { builds };
}

function storeDefinition(config: BuildsConfig, site: SiteConfig, plan: BuildsContext): JsonObject {
    const { store, mirror } = config;
    const launcher = { settingsFile: launcherPaths.settings, tokenFile: launcherPaths.token };
    const settings: StoreText = {
        dir: store.dir,
        keepRuns: store.keepRuns,
        keepReleases: store.keepReleases,
        freeMiB: store.freeMiB,
        lostSec: store.lostSec,
        ports: { rsync: store.port, git: store.gitPort, page: store.statusPort },
        user: builderLogin.user,
        secretsFile: loginsFile,
        mirror: {
            sources: mirror.sources,
            everySec: mirror.everySec,
            credentialFile: mirror.credentialFile,
            automatic: mirror.automatic ? undefined : false,
        },
        launcher: launchesBuilds(site) ? launcher : undefined,
        checks: checksSettings(
            config,
            domainUrl(site, STORE_PAGE) ?? `http://${storeAddress(config, plan)}:${store.statusPort}`,
        ),
        deliveries: plan.workloads?.deliveries?.urls,
        // No campaign can use a release without a delivery.
        ...(plan.workloads?.deliveries && { keysDir, productionsFile }),
        follow: followSettings(config),
        chains: plan.workloads?.releaseChains,
        readers: config.readers,
        zookeeperFile,
        tokenFile: releaseTokenFile,
    };
    return {
        id: storeAppId,
        cmd: "exec /usr/bin/mesos-builds store",
        cpus: store.cpus,
        mem: store.memMiB,
        instances: 1,
        user: storeUserOf(config),
        env: omitUndefined({
            MESOS_BUILDS_STORE: JSON.stringify(settings),
            // Marathon restarts the store for a new version of its program.
            MESOS_BUILDS_SHA256: programDigest(bundleOf(hostProgram)),
            NODE_EXTRA_CA_CERTS: store.caFile,
        }),
        constraints: [["hostname", "LIKE", storeHostname(config, plan).replaceAll(".", "\\.")]],
        portDefinitions: [],
        healthChecks: [
            {
                protocol: "MESOS_HTTP",
                path: "/health",
                port: store.statusPort,
                delaySeconds: 2,
                gracePeriodSeconds: 60,
                intervalSeconds: 10,
                timeoutSeconds: 10,
                maxConsecutiveFailures: 6,
            },
        ],
        // A healthy instance ends at once. One that has lost its folder to another user is not healthy, and Marathon ends it only
        // when its successor runs, which needs room for a second instance. The store's port keeps two from working at a time.
        upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: store.user === undefined ? 0 : 1 },
    };
}

/** The store, in the form of a definition that was read from a file. */
export function buildDefinitions(site: SiteConfig, plan: BuildsContext): Definition[] {
    const { builds } = site.workloads;
    if (builds === undefined) return [];
    const store = storeDefinition(builds, site, plan);
    return [{ kind: "app", definition: store, source: "workloads.builds.store" }];
}

export function planBuilds(site: SiteConfig, plan: Pick<SitePlan, "pools">): BuildsPlan | undefined {
    const { builds } = site.workloads;
    if (builds === undefined) return undefined;
    const address = storeAddress(builds, plan);
    const { port, statusPort, gitPort } = builds.store;
    return {
        url: `http://${address}:${statusPort}/`,
        store: `rsync://${address}:${port}/store`,
        remoteStore: `http://${address}:${statusPort}/store`,
        mirror: `git://${address}:${gitPort}`,
    };
}

export function planBuildMetrics(site: SiteConfig, plan: Pick<SitePlan, "pools">): WorkloadsPlan["buildMetrics"] {
    const { builds } = site.workloads;
    if (builds === undefined) return undefined;
    const { host, statusPort } = builds.store;
    return {
        name: host,
        address: storeAddress(builds, plan),
        port: statusPort,
        hasChecks: hasChecks(builds),
        launchesBuilds: launchesBuilds(site),
    };
}
