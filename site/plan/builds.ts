/** Release builds: the store as an app, each build as a job, and what both need on their hosts. */
import type { Definition } from "../../clients/definitions/files";
import { type JsonObject, omitUndefined } from "../../clients/json";
import { readAttribute } from "../../clients/mesos/attributes";
import type { BuildText, StoreText } from "../../programs/builds/settings";
import { formatPath } from "../fieldPath";
import type { PoolConfig, SiteConfig } from "../schema";
import { managedDirectory, managedFile } from "./files";
import { expandNames } from "./hosts";
import { schedulerServer } from "./schedulers";
import { secretMark } from "./secrets";
import { storeUserOf } from "./taskUsers";
import type { BuildsPlan, HostSpec, SecretPlan, SitePlan } from "./types";

export type BuildsConfig = NonNullable<SiteConfig["workloads"]["builds"]>;
type ReleaseConfig = BuildsConfig["releases"][string];
type BuilderConfig = BuildsConfig["builders"][string];
/** What the definitions depend on of the plan. */
type BuildsContext = Pick<SitePlan, "pools" | "schedulers"> & Partial<Pick<SitePlan, "workloads">>;

const passwordSecret = "builds-password";
/** The rsync user that may write to the store. */
const storeUser = "builder";
const etc = "/etc/mesos-builds";
const paths = { password: `${etc}/password`, logins: `${etc}/logins` };

export const storeAppId = "/builds/store";
export const buildJobId = (release: string, builder: string): string => `builds.${release}.${builder}`;
/** Name of a build's folder in the store. */
export const buildName = (release: string, builder: string): string => `${release}.${builder}`;

export function buildSecrets({ workloads: { builds } }: SiteConfig): SecretPlan[] {
    return builds === undefined ? [] : [{ name: passwordSecret, length: 32 }];
}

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
function storeAddress({ store }: BuildsConfig, plan: Pick<SitePlan, "pools">): string {
    const agents = plan.pools.flatMap((pool) => pool.agents);
    return agents.find(({ host }) => host === store.host)?.connection.address ?? store.host;
}

interface Build {
    readonly release: string;
    readonly builder: string;
    /** Address of the store. */
    readonly address: string;
}

/** The settings of a build. Their order is part of the job's definition. */
function buildText(
    { store, mirror }: BuildsConfig,
    { release, builder, address }: Build,
    { recipes, packages, defaults, arguments: args, environment, timeoutSec, qa, size }: ReleaseConfig,
    { architecture, program, sizes }: BuilderConfig,
): BuildText {
    return {
        name: buildName(release, builder),
        architecture,
        recipes,
        packages,
        defaults,
        arguments: args,
        environment,
        timeoutSec,
        qa,
        jobs: Math.max(1, Math.floor(sizes[size]?.cpus ?? 1)),
        program,
        store: {
            rsync: `${address}:${store.port}`,
            url: `http://${address}:${store.statusPort}`,
            user: storeUser,
            passwordFile: paths.password,
        },
        mirror: { url: `git://${address}:${store.gitPort}`, sources: mirror.sources, dir: mirror.dir },
        // Several heartbeats may be lost before the store gives a build up.
        heartbeatSec: Math.max(1, Math.min(10, Math.floor(store.lostSec / 5))),
    };
}

function jobDefinition(config: BuildsConfig, site: SiteConfig, build: Build): JsonObject | undefined {
    const builder = config.builders[build.builder];
    const release = config.releases[build.release];
    const size = release && builder?.sizes[release.size];
    if (builder === undefined || release === undefined || size === undefined) return undefined;
    const { schedule } = release;
    const mark = distinguishingAttribute(site.pools, builder.pool);
    const constraint = typeof mark === "object" && { attribute: mark.attribute, operator: "IS", value: mark.value };
    return omitUndefined({
        id: buildJobId(build.release, build.builder),
        description: `aliBuild of ${release.packages.join(", ")} for ${builder.architecture}`,
        run: {
            cmd: "exec /usr/bin/mesos-builds build",
            cpus: size.cpus,
            mem: size.memMiB,
            disk: size.diskMiB,
            user: config.user,
            env: { MESOS_BUILD: JSON.stringify(buildText(config, build, release, builder)) },
            placement: { constraints: constraint ? [constraint] : [] },
            maxLaunchDelay: schedule?.startWithinSec ?? 7200,
            // Time to report the reason and to upload logs.
            taskKillGracePeriodSeconds: 60,
            restart: { policy: "NEVER" },
        },
        schedules: schedule && [
            {
                id: "schedule",
                cron: schedule.cron,
                timezone: schedule.timezone,
                startingDeadlineSeconds: schedule.startWithinSec,
                concurrencyPolicy: "FORBID",
            },
        ],
    });
}

/** The scheduled builds, whose runs the store watches; undefined if Metronome requires a login. */
function patrolSettings({ releases }: BuildsConfig, site: SiteConfig, plan: BuildsContext): StoreText["patrol"] {
    const { urls, ca, user } = schedulerServer("metronome", site, plan);
    const jobs = Object.entries(releases).flatMap(([release, { builders, schedule }]) =>
        schedule === undefined
            ? []
            : builders.map((builder) => ({
                  job: buildJobId(release, builder),
                  build: buildName(release, builder),
                  startWithinSec: schedule.startWithinSec,
              })),
    );
    return jobs.length === 0 || urls.length === 0 || user !== undefined ? undefined : { urls: [...urls], ca, jobs };
}

function storeDefinition(config: BuildsConfig, site: SiteConfig, plan: BuildsContext): JsonObject {
    const { store, mirror } = config;
    const settings: StoreText = {
        dir: store.dir,
        keepRuns: store.keepRuns,
        freeMiB: store.freeMiB,
        lostSec: store.lostSec,
        ports: { rsync: store.port, git: store.gitPort, page: store.statusPort },
        user: storeUser,
        secretsFile: paths.logins,
        mirror: { sources: mirror.sources, everySec: mirror.everySec, credentialFile: mirror.credentialFile },
        patrol: patrolSettings(config, site, plan),
        deliveries: plan.workloads?.deliveries?.urls,
    };
    return {
        id: storeAppId,
        cmd: "exec /usr/bin/mesos-builds store",
        cpus: store.cpus,
        mem: store.memMiB,
        instances: 1,
        user: storeUserOf(config),
        env: { MESOS_BUILDS_STORE: JSON.stringify(settings) },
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

/** The store and all builds, in the form of definitions that were read from files. */
export function buildDefinitions(site: SiteConfig, plan: BuildsContext): Definition[] {
    const { builds } = site.workloads;
    if (builds === undefined) return [];
    const path = ["workloads", "builds"];
    const address = storeAddress(builds, plan);
    const jobs = Object.entries(builds.releases).flatMap(([release, { builders }]) =>
        builders.flatMap((builder): Definition[] => {
            const definition = jobDefinition(builds, site, { release, builder, address });
            const source = formatPath([...path, "releases", release]);
            return definition === undefined ? [] : [{ kind: "job", definition, source }];
        }),
    );
    const store = storeDefinition(builds, site, plan);
    return [{ kind: "app", definition: store, source: formatPath([...path, "store"]) }, ...jobs];
}

export function planBuilds(site: SiteConfig, plan: Pick<SitePlan, "pools">): BuildsPlan | undefined {
    const { builds } = site.workloads;
    if (builds === undefined) return undefined;
    const address = storeAddress(builds, plan);
    const { port, statusPort, gitPort } = builds.store;
    return {
        url: `http://${address}:${statusPort}/`,
        store: `rsync://${address}:${port}/store`,
        mirror: `git://${address}:${gitPort}`,
    };
}

/** Adds what builds need on an agent of their pool, and what the store needs on its host. */
export function withBuildFiles({ workloads: { builds } }: SiteConfig, pool: string, spec: HostSpec): HostSpec {
    if (builds === undefined) return spec;
    const { user, store, mirror, builders } = builds;
    const isBuilder = Object.values(builders).some((builder) => builder.pool === pool);
    const isStore = spec.host === store.host;
    if (!isBuilder && !isStore) return spec;
    // The group stays root: not every user has a group of the same name.
    const directory = (owner: string, mode?: string) => ({ ...managedDirectory("root", mode), owner });
    const secretFile = (owner: string, content: string) => ({ ...managedFile(content), owner });
    const present = new Set(spec.packages.map(({ name }) => name));
    const packages = ["mesos-builds", ...(isBuilder ? ["alibuild"] : [])].filter((name) => !present.has(name));
    return {
        ...spec,
        packages: [...spec.packages, ...packages.map((name) => ({ name }))],
        directories: {
            ...spec.directories,
            [etc]: managedDirectory(),
            // Sources may be private.
            ...(isBuilder && { [mirror.dir]: directory(user, "0700") }),
            ...(isStore && { [store.dir]: directory(storeUserOf(builds)) }),
        },
        files: {
            ...spec.files,
            ...(isBuilder && { [paths.password]: secretFile(user, secretMark(passwordSecret)) }),
            ...(isStore && {
                [paths.logins]: secretFile(storeUserOf(builds), `${storeUser}:${secretMark(passwordSecret)}\n`),
            }),
        },
        preflight: {
            ...spec.preflight,
            freeMiB: { ...spec.preflight.freeMiB, ...(isStore && { [store.dir]: store.freeMiB }) },
        },
    };
}
