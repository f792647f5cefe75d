/** The user's Pulumi project: Pulumi.yaml, its stack files, and the stack that `pulumi stack select` has selected. */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, extname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { asObject, isObject, type JsonObject } from "../common/json";
import { parseYamlSettings, readSourceFile } from "../common/source/sourceFile";
import { PROJECT_FILES } from "./localPath";

export interface PulumiProject {
    readonly name: string;
    /** Path of Pulumi.yaml. */
    readonly file: string;
    /** Relative paths in stack files refer to it. */
    readonly folder: string;
    /** Where the stack files are. */
    readonly stackFolder: string;
    /** URL of the backend that the project itself names. */
    readonly backend?: string;
    /** The program, relative to `folder`. @default - as the language finds it */
    readonly main?: string;
}

/** @throws {UserError} when the file is too large, or is not valid YAML */
export const readProjectSettings = (file: string): JsonObject => parseYamlSettings(file, readSourceFile(file));

/** The values that a stack has unless it sets them itself, by `NAMESPACE:NAME` (`mergeConfig` in sdk/go/common/workspace/config.go). */
export function readProjectDefaults({ file, name }: PulumiProject): JsonObject {
    const entries = Object.entries(asObject(readProjectSettings(file)["config"])).flatMap(([key, entry]) => {
        const value = isObject(entry) ? (entry["default"] ?? entry["value"]) : entry;
        return value === undefined || value === null
            ? []
            : [[key.includes(":") ? key : `${name}:${key}`, value] as const];
    });
    return Object.fromEntries(entries);
}

function readProject(file: string): PulumiProject {
    const folder = dirname(file);
    const settings = readProjectSettings(file);
    const { name, main } = settings;
    const stackFolder = settings["stackConfigDir"] ?? settings["config"];
    const backend = asObject(settings["backend"])["url"];
    return {
        name: typeof name === "string" ? name : basename(folder),
        file,
        folder,
        stackFolder: typeof stackFolder === "string" ? resolve(folder, stackFolder) : folder,
        ...(typeof backend === "string" && backend !== "" ? { backend } : {}),
        main: typeof main === "string" ? main : undefined,
    };
}

/** @returns the project of the nearest folder, from `folder` upwards; undefined when there is none */
export function findPulumiProject(folder: string): PulumiProject | undefined {
    const file = PROJECT_FILES.map((name) => join(folder, name)).find((path) => existsSync(path));
    if (file !== undefined) return readProject(file);
    const parent = dirname(folder);
    return parent === folder ? undefined : findPulumiProject(parent);
}

/** @param stack `NAME`, `ORGANIZATION/NAME` or `ORGANIZATION/PROJECT/NAME` */
export const shortStackName = (stack: string): string => stack.slice(stack.lastIndexOf("/") + 1);

/** The path of a stack's file, which may not exist. */
export const stackFileOf = ({ file, stackFolder }: PulumiProject, stack: string): string =>
    join(stackFolder, `Pulumi.${shortStackName(stack)}${extname(file)}`);

/** Names of the stacks that have a file. */
export function listStackFiles({ file, stackFolder }: PulumiProject): string[] {
    const extension = extname(file);
    if (!existsSync(stackFolder)) return [];
    return readdirSync(stackFolder)
        .filter((name) => name.startsWith("Pulumi.") && name.endsWith(extension) && name !== basename(file))
        .map((name) => name.slice("Pulumi.".length, -extension.length))
        .sort();
}

/** The folder for data that must outlive a checkout, as in toolchain/places.mjs. */
export function findStateFolder(env = process.env): string {
    const xdgState = env["XDG_STATE_HOME"] || join(homedir(), ".local", "state");
    return env["PULUMI_MESOS_STATE"] || join(xdgState, "pulumi-mesos");
}

/** The backend of users who have not chosen one. */
export const localBackend = (env = process.env): string => pathToFileURL(join(findStateFolder(env), "stacks")).href;

/** In a process that the engine has started: whether the backend is the folder for users who have not chosen one. */
export const usesLocalBackend = (env = process.env): boolean => env["PULUMI_BACKEND_URL"] === localBackend(env);

interface PulumiFolders {
    /** Pulumi's home folders that this machine may have. */
    readonly homes: readonly string[];
    /** URL of the backend in use. */
    readonly backend: string;
}

/** The toolchain has its own home folder and backend for machines where Pulumi is not installed. */
function findPulumiFolders(env: NodeJS.ProcessEnv): PulumiFolders {
    const state = findStateFolder(env);
    const home = env["PULUMI_HOME"];
    return {
        homes: home ? [home] : [join(homedir(), ".pulumi"), join(state, "pulumi-home")],
        backend: env["PULUMI_BACKEND_URL"] || localBackend(env),
    };
}

/**
 * The stack that `pulumi stack select` has selected for a project: `PULUMI_STACK`, or what Pulumi has noted in its home folder for
 * the backend in use (`sdk/go/common/workspace/workspace.go`). Reading that file needs no engine.
 */
export function findSelectedStack({ name, file }: PulumiProject, env = process.env): string | undefined {
    if (env["PULUMI_STACK"]) return env["PULUMI_STACK"];
    const { homes, backend } = findPulumiFolders(env);
    const note = `${name}-${createHash("sha1").update(file).digest("hex")}-workspace.json`;
    const selected = homes
        .map((home) => join(home, "workspaces", note))
        .filter((path) => existsSync(path))
        .map((path) => JSON.parse(readFileSync(path, "utf8")) as { stack?: string; stacks?: Record<string, string> });
    const ofBackend = selected.map(({ stacks }) => stacks?.[backend]).find((stack) => stack !== undefined);
    if (ofBackend !== undefined) return ofBackend;
    const all = new Set(
        selected.flatMap(({ stack, stacks }) => [...Object.values(stacks ?? {}), ...(stack ? [stack] : [])]),
    );
    // With different stacks on different backends, only Pulumi knows which one is meant.
    return all.size === 1 ? [...all][0] : undefined;
}

/** Pulumi writes one of these into the file of a stack that it encrypts itself, when it creates the stack. */
export const hasOwnKey = (stackFileText: string): boolean =>
    /^(encryptionsalt|secretsprovider|encryptedkey):/m.test(stackFileText);
