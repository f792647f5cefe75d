/** Reads a stack file. */
import { homedir } from "node:os";
import { dirname, resolve } from "node:path";
import { stableText } from "../definitions/compare";
import { findPulumiProject, readProjectDefaults } from "../clients/pulumiProject";
import { type Issue, makeIssue } from "../common/issue";
import { asObject, isObject, type Json, type JsonObject } from "../common/json";
import { findNearest } from "../common/nearest";
import { type Key, locateIssues, type Position } from "../common/source/positions";
import { readSourceText } from "../common/source/sourceFile";
import { normalizeText } from "../common/source/text";
import { findStackPlaceholders } from "./checks/placeholders";
import { formatPath, parsePath } from "./fieldPath";
import { mergeSiteFiles } from "./siteSources";
import { checkConfigSize } from "./stackFile/configSize";
import { EngineReader, type Respelling } from "./stackFile/engineReader";
import { toIssue } from "./stackFile/faults";
import { checkRespelling, explainTime } from "./stackFile/respellings";

const PACKAGE = "pulumi-mesos";

/** Key of the site in a stack file's `config`, in any project. */
export const siteKey = `${PACKAGE}:site`;

/**
 * The keys under which a stack file may give a value, the first one first: `pulumi config set NAME` writes the project's own, which
 * may also be written without the project's name.
 */
export const listConfigKeys = (name: string, project: string): readonly string[] => [
    ...new Set([`${project}:${name}`, name, `${PACKAGE}:${name}`]),
];

/** Replaces a leading `~` in the paths of public keys. Those of other SSH files go into the state, which other users share. */
export function expandHome(config: unknown, home = homedir()): unknown {
    if (Array.isArray(config)) return config.map((item) => expandHome(item, home));
    if (typeof config !== "object" || config === null) return config;
    return Object.fromEntries(
        Object.entries(config).map(([key, value]) => [
            key,
            key === "publicKeyFile" && typeof value === "string"
                ? value.replace(/^~(?=\/)/, home)
                : expandHome(value, home),
        ]),
    );
}

export interface LoadedStack {
    /** The value of the site's key, with the hosts and the work from other files if they can be read; undefined if the stack file cannot. */
    readonly config: unknown;
    readonly issues: readonly Issue[];
    /** About values that the engine reads in another way than they were probably meant. */
    readonly warnings: readonly Issue[];
    /** Why Pulumi cannot run the stack's program. Verbs that only read the site still work. */
    readonly sizeError?: Issue;
    /** The texts of the files from which hosts and work were read, by path. */
    readonly hostFiles: ReadonlyMap<string, string>;
    /** Names and ranges of hosts by their groups in these files. */
    readonly hostGroups: ReadonlyMap<string, readonly string[]>;
    readonly values: StackValues;
    /** It imports an environment of Pulumi ESC, whose values only the engine reads. */
    readonly hasEnvironment: boolean;
    /** All of `config`, with the defaults of Pulumi.yaml. Secrets are encrypted. */
    readonly settings: JsonObject;
    /**
     * Adds file and line to the issues of the site.
     * @param file the stack file, as messages name it
     */
    locate(issues: readonly Issue[], file: string): Issue[];
    /** Warnings about example values in the site and in the stack's other values, with their lines. */
    findPlaceholders(): Issue[];
    /** Line of an issue's path, from 1. If the field itself is missing, the line of the nearest field around it. */
    lineOf(path: string): number | undefined;
}

/** Values of the stack that definitions can refer to, by their names without the project's. */
export interface StackValues {
    config(name: string): string | undefined;
    /**
     * What the stack file says, if YAML reads it as a number or a time that is written in another way: `1.10` is the number 1.1.
     * @default - such values are not recognised
     */
    readonly numberText?: (name: string) => string | undefined;
    hasSecret(name: string): boolean;
    /** What it lacks may come from an environment: it is made up, with a warning. For plans that are only shown. @default false */
    readonly isPartial?: boolean;
}

export function hasSecure(value: Json): boolean {
    if (Array.isArray(value)) return value.some(hasSecure);
    return isObject(value) && (typeof value["secure"] === "string" || Object.values(value).some(hasSecure));
}

/** A stack may also set the project's own keys without the project's name. */
function addDefaults(project: string, config: JsonObject, defaults: JsonObject): JsonObject {
    const own = new Set(Object.keys(config).map((key) => `${project}:${key}`));
    return { ...Object.fromEntries(Object.entries(defaults).filter(([key]) => !own.has(key))), ...config };
}

function readValues(project: string, config: JsonObject, respellings: readonly Respelling[]): StackValues {
    const keyOf = (name: string): string | undefined =>
        listConfigKeys(name, project).find((key) => Object.hasOwn(config, key));
    const writtenTexts = new Map(
        respellings
            .filter(({ path, value, isName }) => path.length === 2 && !isName && typeof value !== "boolean")
            .map(({ path, written }) => [path[1], written]),
    );
    return {
        numberText: (name) => writtenTexts.get(keyOf(name)),
        config(name) {
            const value = config[keyOf(name) ?? ""];
            if (value === undefined || hasSecure(value)) return undefined;
            if (value === null) return "";
            return typeof value === "string" ? value : stableText(value);
        },
        hasSecret: (name) => keyOf(name) !== undefined,
    };
}

interface ReadFile {
    readonly text: string;
    readonly reader: EngineReader;
    readonly config: JsonObject;
    readonly hasEnvironment: boolean;
}

function checkKeys(
    { reader: { positions }, config, hasEnvironment }: ReadFile,
    project: string,
    keyOfSite: string,
): Issue[] {
    const lineOf = (key: string): number => positions.find(config, [key])?.line ?? 1;
    const keys = Object.keys(config);
    if (!keys.includes(keyOfSite)) {
        const similar = keys.find((key) => key.endsWith(":site")) ?? findNearest(siteKey, keys);
        const advice = hasEnvironment
            ? "move it here from the stack's `environment`, which only the engine reads"
            : "see README.md for a minimal site";
        const fix = similar === undefined ? advice : `rename ${similar} to ${siteKey}`;
        const issue = makeIssue("SITE_MISSING", `config["${siteKey}"]`, "the stack file declares no site", { fix });
        return [{ ...issue, line: similar === undefined ? undefined : lineOf(similar) }];
    }
    return keys
        .filter(
            (key) =>
                Object.hasOwn(config, `${project}:${key}`) &&
                stableText(config[key]) !== stableText(config[`${project}:${key}`]),
        )
        .map((key) =>
            toIssue({
                kind: "duplicate",
                line: lineOf(key),
                message: `"${key}" is also set as "${project}:${key}", and Pulumi takes either at random`,
                fix: "keep only one of them",
            }),
        );
}

/** @param path from the top of the file */
const formatFilePath = (path: readonly Key[], keyOfSite: string): string =>
    formatPath(path[0] === "config" && path[1] === keyOfSite && path.length > 2 ? path.slice(2) : path);

function listWarnings({ respellings, slips, ignoredLine: line }: EngineReader, keyOfSite: string): Issue[] {
    const warnings = respellings
        .filter(({ path }) => path[0] === "config" && path[1] === keyOfSite)
        .flatMap((respelling) => checkRespelling({ ...respelling, path: respelling.path.slice(2) }));
    for (const { path, message, fix, line: slipLine } of slips)
        warnings.push({ ...makeIssue("YAML_TEXT", formatFilePath(path, keyOfSite), message, { fix }), line: slipLine });
    if (line !== undefined)
        warnings.push(
            toIssue({
                kind: "syntax",
                line,
                message: "Pulumi ignores all but the first document",
                fix: "remove the --- before it",
            }),
        );
    return warnings;
}

let lastRead: ReadFile | undefined;

/** Several steps of a command load the same file. */
function readConfig(text: string): ReadFile {
    if (lastRead?.text === text) return lastRead;
    const reader = new EngineReader(normalizeText(text));
    const { config, environment } = asObject(reader.readFile());
    // A list of names, or a map with `imports` and `values`.
    const hasEnvironment = Object.keys(environment ?? {}).length > 0;
    return (lastRead = { text, reader, config: asObject(config), hasEnvironment });
}

/**
 * Reads the text of a stack file as the engine does.
 * @param home replaces `~`
 * @param project name of the Pulumi project
 * @param root the folder to which the paths of `hostFiles` refer
 * @param defaults the values in Pulumi.yaml
 */
export function parseStack(
    text: string,
    home = homedir(),
    project = PACKAGE,
    root = ".",
    defaults: JsonObject = {},
): LoadedStack {
    const read = readConfig(text);
    const { reader, config, hasEnvironment } = read;
    const keyOfSite = listConfigKeys("site", project).find((key) => Object.hasOwn(config, key)) ?? siteKey;
    const positionOf = (path: string): Position | undefined =>
        reader.positions.find(config, [keyOfSite, ...parsePath(path)]);
    const issues = reader.faults.length > 0 ? reader.faults.map(toIssue) : checkKeys(read, project, keyOfSite);
    const merged = mergeSiteFiles(issues.length > 0 ? undefined : config[keyOfSite], root);
    const size = checkConfigSize(config);
    const settings = addDefaults(project, config, defaults);
    return {
        config: expandHome(merged.config, home),
        issues: [...issues, ...merged.issues],
        warnings: [...listWarnings(reader, keyOfSite), ...merged.warnings, ...(size === undefined ? [] : [size.issue])],
        sizeError: size?.isFatal === true ? size.issue : undefined,
        hostFiles: merged.texts,
        hostGroups: merged.groups,
        settings,
        hasEnvironment,
        values: readValues(project, settings, reader.respellings),
        locate: (found, file) =>
            locateIssues(
                merged.locate(found).map((issue) => explainTime(issue, reader.respellings)),
                (path) => ({
                    file,
                    position: positionOf(path),
                    key: parsePath(path).at(-1),
                }),
            ),
        findPlaceholders: () =>
            findStackPlaceholders(config).map(({ keys, ...issue }) => ({
                ...issue,
                path: formatFilePath(["config", ...keys], keyOfSite),
                line: reader.positions.find(config, keys)?.line,
            })),
        lineOf: (path) => positionOf(path)?.line,
    };
}

export function loadStack(path: string): LoadedStack {
    const text = readSourceText(path);
    if (typeof text !== "string") return { ...parseStack(""), issues: [toIssue(text)] };
    const folder = dirname(resolve(path));
    const project = findPulumiProject(folder);
    return parseStack(
        text,
        homedir(),
        project?.name,
        project?.folder ?? folder,
        project && readProjectDefaults(project),
    );
}
