/** Finds a cloud in clouds.yaml, secure.yaml and clouds-public.yaml, as OpenStack's clients do. */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import type { Scalar } from "yaml";
import { UserError } from "../../common/errors";
import { asObject, asString, isObject, type Json, type JsonObject, objectsIn } from "../../common/json";
import type { Key } from "../../common/source/positions";
import { parseYamlSettings, readSourceFile } from "../../common/source/sourceFile";
import { YamlReader } from "../../common/source/yamlReader";

/** Replaced in tests. */
export interface Environment {
    readonly env: Readonly<Record<string, string | undefined>>;
    /** @returns undefined when there is no such file */
    read(path: string): string | undefined;
    readonly home: string;
    readonly cwd: string;
}

export const currentEnvironment = (): Environment => ({
    env: process.env,
    read: (path) => (existsSync(path) ? readSourceFile(path) : undefined),
    home: homedir(),
    cwd: process.cwd(),
});

function mergeObjects(base: JsonObject, changes: JsonObject): JsonObject {
    const merged = { ...base };
    for (const [key, value] of Object.entries(changes)) {
        const present = merged[key];
        merged[key] = isObject(present) && isObject(value) ? mergeObjects(present, value) : value;
    }
    return merged;
}

/** Every value but null keeps its text, as in gophercloud, which reads the file into strings: `password: 012389` is not a number. */
class CloudsReader extends YamlReader {
    protected override readScalar(_path: readonly Key[], { value, source }: Scalar.Parsed): Json {
        return value === null ? null : source;
    }

    protected override readKey(_path: readonly Key[], { source }: Scalar.Parsed): string {
        return source;
    }
}

/** The `auth_url` of an entry that only holds the place of a missing cloud. Names in `.invalid` never resolve (RFC 6761). */
export const PLACEHOLDER_URL = "https://no-clouds-yaml.invalid/v3";

interface CloudsFile {
    readonly path: string;
    readonly clouds: JsonObject;
}

/**
 * The first file that exists counts, even if it lacks the cloud.
 * @param given replaces the usual folders if it exists
 */
function readClouds(name: string, given: string | undefined, key: string, environment: Environment): CloudsFile {
    const { home, cwd } = environment;
    const folders = [cwd, join(home, ".config", "openstack"), "/etc/openstack"];
    const usual = folders.flatMap((folder) => [join(folder, `${name}.yaml`), join(folder, `${name}.yml`)]);
    for (const path of given ? [given, ...usual] : usual) {
        const text = environment.read(path);
        if (text === undefined) continue;
        return { path, clouds: asObject(parseYamlSettings(path, text, CloudsReader)[key]) };
    }
    return { path: `${name}.yaml`, clouds: {} };
}

function readProfile(cloud: JsonObject, environment: Environment): JsonObject {
    const name = cloud["profile"] ?? cloud["cloud"];
    if (typeof name !== "string") return {};
    const { path, clouds } = readClouds("clouds-public", undefined, "public-clouds", environment);
    const profile = clouds[name];
    if (!isObject(profile))
        throw new UserError(
            `${path} has no profile "${name}"\n  fix: replace \`profile\` in clouds.yaml by the cloud's auth_url, or define the profile`,
        );
    return profile;
}

/** The clouds.yaml in use; it has no clouds if there is none. */
export const readCloudsFile = (environment: Environment): CloudsFile =>
    readClouds("clouds", environment.env["OS_CLIENT_CONFIG_FILE"], "clouds", environment);

/** The first one that a cloud's entry lists. Unlike openstacksdk, the OpenStack plugin prefers `region_name` to `regions`. */
export function findDefaultRegion(cloud: JsonObject): string | undefined {
    const [first] = [cloud["region_name"] ?? cloud["region-name"] ?? cloud["regions"]].flat();
    return asString(isObject(first) ? first["name"] : first).split(",")[0] || undefined;
}

/** Settings for one of the cloud's regions. */
function readRegion(cloud: JsonObject, region: string | undefined): JsonObject {
    const found = objectsIn(cloud["regions"]).find(({ name }) => name === region);
    return asObject(found?.["values"]);
}

/**
 * The entry of a cloud with its profile, its secrets and the settings of the region.
 * @throws {UserError} when there is none; the message contains no secret
 */
export function readCloud(name: string, region: string | undefined, environment: Environment): JsonObject {
    const { env } = environment;
    const { path, clouds } = readCloudsFile(environment);
    const secure = readClouds("secure", env["OS_CLIENT_SECURE_FILE"], "clouds", environment);
    const names = Object.keys(clouds).filter(
        (key) => asObject(asObject(clouds[key])["auth"])["auth_url"] !== PLACEHOLDER_URL,
    );
    const cloud = clouds[name];
    if (!isObject(cloud) || !names.includes(name))
        throw new UserError(
            names.length === 0
                ? `no clouds.yaml has the cloud "${name}"`
                : `${path} has no cloud "${name}"; it has ${names.join(", ")}`,
        );
    const merged = [asObject(secure.clouds[name])].reduce(
        mergeObjects,
        mergeObjects(readProfile(cloud, environment), cloud),
    );
    return mergeObjects(merged, readRegion(merged, region ?? findDefaultRegion(merged)));
}
