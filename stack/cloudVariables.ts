/**
 * Lets the plugins find the clouds of a stack. The engine starts them in the folder of the program's bundle, where they would look for
 * clouds.yaml and resolve relative paths. Variables are the only way to direct the OpenStack plugin elsewhere.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { currentEnvironment, type Environment, PLACEHOLDER_URL, readCloudsFile } from "../clients/openstack/cloudFiles";
import { findDomainUse, readCloudSettings } from "../clients/openstack/credentials";
import { UserError } from "../common/errors";
import { PROJECT_DIR } from "../common/project";
import { warn } from "../common/warn";
import { loadStack } from "../site/load";
import { peekField } from "../site/peekField";
import type { StackLocation } from "./location";

type Variables = Record<string, string>;

interface NamedCloud {
    readonly cloud: string;
    readonly region?: string;
}

const PATH_VARIABLES = ["OS_CLIENT_CONFIG_FILE", "OS_CLIENT_SECURE_FILE", "OS_CACERT", "OS_CERT", "OS_KEY"];

/** The plugins report faults in the files, and only if they need the cloud. @returns undefined after such a fault */
function tryReading<T>(read: () => T): T | undefined {
    try {
        return read();
    } catch (error) {
        if (error instanceof UserError) return undefined;
        throw error;
    }
}

/** The clouds of clouds.yaml that the projects of a stack file use. */
function listNamedClouds(file: string, { env }: Environment): NamedCloud[] {
    // Large stack files take a while to load.
    if (!existsSync(file) || !readFileSync(file, "utf8").includes("openstack")) return [];
    const { projects = {} } = peekField(loadStack(file).config, "openstack") ?? {};
    return Object.values(projects).flatMap(({ cloud, authUrl, region }) => {
        const name = cloud ?? (authUrl === undefined ? env["OS_CLOUD"] : undefined);
        return name ? [{ cloud: name, region: region || undefined }] : [];
    });
}

/** Values that name no file are left alone: a certificate's variable may also hold the certificate itself. */
function resolvePaths(folder: string, { env, cwd }: Environment): Variables {
    const variables: Variables = {};
    for (const name of PATH_VARIABLES) {
        const value = env[name];
        const path = value && [resolve(cwd, value), resolve(folder, value)].find((candidate) => existsSync(candidate));
        if (path) variables[name] = path;
    }
    return variables;
}

/** The environment as the plugins see it. */
const toPluginEnvironment = (environment: Environment, variables: Variables): Environment => ({
    ...environment,
    env: { ...environment.env, ...variables },
    cwd: join(PROJECT_DIR, "bin"),
});

const hasCredentials = (clouds: readonly NamedCloud[], plugin: Environment): boolean =>
    clouds.every((cloud) => tryReading(() => readCloudSettings(cloud, plugin)) !== undefined);

/** The project's own clouds.yaml comes first, unless only the usual one has the credentials for all clouds. */
function findOwnFile({ file, folder }: StackLocation, clouds: readonly NamedCloud[], plugin: Environment): Variables {
    const findBeside = (name: string): string | undefined =>
        [dirname(file), folder]
            .flatMap((place) => [join(place, `${name}.yaml`), join(place, `${name}.yml`)])
            .find((path) => existsSync(path));
    const path = findBeside("clouds");
    if (path === undefined || plugin.env["OS_CLIENT_CONFIG_FILE"]) return {};
    const variables = { OS_CLIENT_CONFIG_FILE: path };
    if (hasCredentials(clouds, toPluginEnvironment(plugin, variables))) return variables;
    if (hasCredentials(clouds, plugin)) return {};
    const secure = findBeside("secure");
    if (secure !== undefined) warn(`the OpenStack plugin does not read ${secure}; move it to ~/.config/openstack`);
    return variables;
}

/** The OpenStack plugin gets the default domain that our own client uses. */
function findDefaultDomain(clouds: readonly NamedCloud[], plugin: Environment): Variables {
    const uses = clouds.map(({ cloud, region }) => ({
        cloud,
        ...tryReading(() => findDomainUse(cloud, region, plugin)),
    }));
    const lacking = uses.filter(({ needsDefault }) => needsDefault);
    if (lacking.length === 0) return {};
    if (!uses.some(({ refusesDefault }) => refusesDefault)) return { OS_DEFAULT_DOMAIN: "default" };
    for (const { cloud } of lacking)
        warn(
            `the OpenStack plugin cannot log in to the cloud ${cloud} without a domain\n  fix: in ${readCloudsFile(plugin).path}, set user_domain_name beside username, and project_domain_name beside project_name`,
        );
    return {};
}

/**
 * The OpenStack plugin does not start without the entry of its cloud, although it logs in only at its first request. A preview makes
 * none, so an entry without credentials is enough.
 */
function writePlaceholders(clouds: readonly NamedCloud[], plugin: Environment): Variables {
    const present = tryReading(() => readCloudsFile(plugin));
    if (clouds.length === 0 || present === undefined || Object.keys(present.clouds).length > 0) return {};
    const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-clouds-"));
    process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
    const path = join(folder, "clouds.yaml");
    const entries = clouds.map(({ cloud }) => [cloud, { auth: { auth_url: PLACEHOLDER_URL } }] as const);
    writeFileSync(path, JSON.stringify({ clouds: Object.fromEntries(entries) }));
    return { OS_CLIENT_CONFIG_FILE: path };
}

/**
 * The variables `OS_*` to set before a command reaches a stack's clouds or starts the engine. None of them holds a secret.
 *
 * @param purpose a `preview` also works without any clouds.yaml
 */
export function prepareCloudVariables(
    location: StackLocation,
    purpose: "preview" | "change",
    environment = currentEnvironment(),
): Variables {
    const clouds = listNamedClouds(location.file, environment);
    const variables = resolvePaths(location.folder, environment);
    const plugin = (): Environment => toPluginEnvironment(environment, variables);
    Object.assign(variables, findOwnFile(location, clouds, plugin()));
    Object.assign(variables, findDefaultDomain(clouds, plugin()));
    if (purpose === "preview") Object.assign(variables, writePlaceholders(clouds, plugin()));
    return variables;
}
